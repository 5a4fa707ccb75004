// Builds the detail panel below a caption as columns of text lines: a request, a YAML diff, a
// transaction or disk timings.
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import type { FieldChange } from '../../events.ts';
import { formatDuration, shortKey } from './format.ts';
import type { RequestRecord } from '../state/records.ts';
import { formatRequestLine } from './requests.ts';
import type { EventStore } from '../state/event-store.ts';
import type { CaptionCue } from '../playback/schedule.ts';
import type { Frame } from '../view-model/frame.ts';

export interface RequestContext {
  readonly eventStore: EventStore;
  readonly cue: CaptionCue;
  readonly frame: Frame;
  readonly request: RequestRecord;
}

export type Tone = 'plain' | 'new' | 'error' | 'dim';

export interface PanelLine {
  readonly text: string;
  readonly tone: Tone;
}

export interface DetailPanel {
  /** `commands` is small too, but wraps long lines instead of truncating them. */
  readonly size: 'small' | 'big' | 'commands';
  readonly columns: readonly (readonly PanelLine[])[];
}

export interface Caption {
  readonly headline: string;
  readonly description: string;
  readonly panel?: DetailPanel | undefined;
}

export const plain = (text: string): PanelLine => ({ text, tone: 'plain' });
export const dim = (text: string): PanelLine => ({ text, tone: 'dim' });
export const added = (text: string): PanelLine => ({ text, tone: 'new' });
export const errorLine = (text: string): PanelLine => ({ text, tone: 'error' });

export const largePanel = (...lines: readonly PanelLine[]): DetailPanel => ({
  size: 'big',
  columns: [lines],
});

export const httpPanel = (request: RequestRecord, ...response: readonly PanelLine[]): DetailPanel =>
  largePanel(plain(formatRequestLine(request)), ...response);

const columnLines = 7;

/** Lays lines out in up to two columns, and replaces the overflow with a count. */
export function columnsPanel(lines: readonly PanelLine[]): DetailPanel {
  const max = 2 * columnLines;
  const fitting = lines.length <= max ? lines : lines.slice(0, max - 1);
  const rest = lines.length - fitting.length;
  const all = rest === 0 ? fitting : [...fitting, dim(`… ${rest} more`)];
  const half = all.length <= columnLines ? all.length : Math.ceil(all.length / 2);
  return { size: 'small', columns: [all.slice(0, half), all.slice(half)].filter((c) => c.length) };
}

const dotOutsideBrackets = /\.(?![^[]*\])/g;

/**
 * Splits a field path such as `spec.template.spec.dnsPolicy` into its parent path and field name.
 */
function splitPath(path: string): readonly [string, string] {
  const dots = [...path.matchAll(dotOutsideBrackets)];
  const dotIndex = dots.at(-1)?.index ?? -1;
  return dotIndex < 0 ? ['', path] : [path.slice(0, dotIndex), path.slice(dotIndex + 1)];
}

const maxPathLength = 26;

/** Shortens `spec.template.spec.containers[web]` to `…spec.containers[web]`. */
function shortPath(path: string): string {
  const [parentPath, name] = splitPath(path);
  return path.length <= maxPathLength ? path : `…${splitPath(parentPath)[1]}.${name}`;
}

/** The server sets these fields in every object, so they would only clutter the list of defaults. */
const serverFields =
  /^metadata\.(?:uid|creationTimestamp|generation|resourceVersion|annotations|managedFields)|^status\b/;

export const formatDefaults = (changes: readonly FieldChange[]): readonly PanelLine[] =>
  formatYamlDiff(changes.filter(({ path }) => !serverFields.test(path)));

export function formatYamlDiff(changes: readonly FieldChange[]): readonly PanelLine[] {
  const lines: PanelLine[] = [];
  let parent = '';
  for (const { path, old, new: newValue } of changes) {
    const [parentPath, name] = splitPath(path);
    if (parentPath !== parent && parentPath !== '') lines.push(dim(`  ${shortPath(parentPath)}:`));
    parent = parentPath;
    const indent = parentPath === '' ? '' : '  ';
    if (old !== undefined) lines.push(errorLine(`- ${indent}${name}: ${old}`));
    if (newValue !== undefined) lines.push(added(`+ ${indent}${name}: ${newValue}`));
  }
  return lines;
}

export function transactionPanel(request: RequestRecord): DetailPanel {
  const { txn, response, plural, namespace, name } = request;
  // A stale resourceVersion is rejected before any transaction is sent, so fall back to the
  // response.
  const expected = txn?.expected ?? response?.expected ?? 0;
  const key = shortKey(txn?.key ?? `${plural}/${namespace}/${name}`);
  const condition = expected === 0 ? 'does not exist' : `is still at revision ${expected}`;
  const operation =
    txn?.deletes === true ? 'delete it' : `put it${txn ? `, ${formatBytes(txn.bytes)}` : ''}`;
  const others = txn && txn.others > 0 ? `, and ${txn.others} more` : '';
  const otherwise = expected === 0 ? 'else 409 AlreadyExists' : 'else 409 Conflict';
  return largePanel(
    plain(`if   ${key}  ${condition}`),
    plain(`then ${operation}${others}`),
    dim(otherwise),
  );
}

/** Lists the time from appending the entry until each member persisted it. */
export function diskTimingPanel({ eventStore, request, frame }: RequestContext): DetailPanel {
  const column = eventStore.column(request.columnNumber);
  const index = column?.index;
  if (column?.term === undefined || index === undefined) return largePanel();
  const lines = [...eventStore.members.values()]
    .map(({ name, saved }) => ({ name, at: saved.whenReached(index) ?? Infinity }))
    .filter(({ at }) => at <= frame.realTime)
    .sort((a, b) => a.at - b.at)
    .map(({ name, at }) => plain(`${name}: on disk after ${formatDuration(at - column.at)}`));
  return largePanel(dim(`log entry ${index}, term ${column.term}`), ...lines);
}
