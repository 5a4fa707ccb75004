// `frontdesk inspect --watch` prints one line per change: time, revision, verb, key and changed
// fields. On a terminal, the line is colored and truncated to the terminal's width.
import type { ApiClient } from '../../client/api-client.ts';
import { changedFields, type ChangedField } from '../../apiserver/apimachinery/json/diff.ts';
import type { ClientArguments } from '../client/flags.ts';
import { describeField } from '../output/field-diff.ts';
import {
  describeValue,
  documentFormat,
  formatDocument,
  inspectKeysPath,
  filterKeyFields,
  listValueNotes,
  type InspectedKey,
} from './inspect-format.ts';
import { colorize } from '../output/colors.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.ts';
import { watchLines, type ClientHost } from '../client/host.ts';
import { fitToLine, remainingColumns, type Screen } from '../output/screen.ts';
import type { KeySelection } from './inspect-selection.ts';

type Flags = ClientArguments['flags'];

interface Change {
  readonly type: 'put' | 'delete';
  readonly revision: number;
  readonly kv: InspectedKey;
  readonly before?: InspectedKey;
}

type Verb = 'create' | 'update' | 'delete';

const maxFields = 8;

export async function watchChanges(
  client: ApiClient,
  { prefix, isOneKey }: KeySelection,
  flags: Flags,
  host: ClientHost,
): Promise<void> {
  const query = new URLSearchParams({ prefix, watch: '1', before: '1' });
  const format = documentFormat(flags);
  let count = 0;
  const printedNotes = new Set<string>();
  const path = `${inspectKeysPath}?${query.toString()}`;
  for await (const line of watchLines(host, client, { path })) {
    // Safe because our own endpoint produces these lines.
    const change = parseTrustedJson(line) as Change | { message: string };
    if ('message' in change) throw new Error(change.message);
    if (isOneKey && change.kv.key !== prefix) continue;
    // The default format lists changed fields, and no whole value.
    for (const note of flags.output === undefined ? [] : listValueNotes([change.kv], flags)) {
      if (!printedNotes.has(note)) host.stderr(note);
      printedNotes.add(note);
    }
    const kv = filterKeyFields(change.kv, flags);
    if (format !== undefined && flags['keys-only'] !== true) {
      const { type, revision } = change;
      host.stdout(formatDocument({ type, revision, kv }, format));
    } else host.stdout(`${formatChange(change, kv, flags, new Date(), host.screen)}\n`);
    if (flags.output === 'pretty') host.stdout(describeValue(kv, flags, host.screen));
    if (++count === flags.limit) return;
  }
}

function formatChange(
  change: Change,
  kv: InspectedKey,
  flags: Flags,
  now: Date,
  screen: Screen,
): string {
  const verb = verbOf(change);
  const key = printable(kv.key);
  const prefix = [
    colorize('quiet', now.toTimeString().slice(0, 8), screen),
    String(change.revision).padStart(6),
    colorize(verb, verb, screen),
    key,
  ].join('  ');
  if (verb !== 'update' || flags['keys-only'] === true) return prefix;
  const before = change.before === undefined ? undefined : filterKeyFields(change.before, flags);
  // This adds up the four columns and their gaps, because `prefix.length` includes color codes.
  const prefixLength = 8 + 2 + Math.max(6, String(change.revision).length) + 2 + 6 + 2 + key.length;
  const usedColumns = prefixLength + 2;
  const fields = describeFields(before, kv, remainingColumns(usedColumns, screen));
  return `${prefix}  ${fitToLine(fields, usedColumns, screen)}`;
}

function verbOf({ type, kv }: Change): Verb {
  if (type === 'delete') return 'delete';
  return kv.version === 1 ? 'create' : 'update';
}

/**
 * Lists the changed fields. If they exceed `maxWidth`, paths are cut to their last segment, because
 * the old and new values matter more.
 */
export function describeFields(
  before: InspectedKey | undefined,
  kv: InspectedKey,
  maxWidth: number,
): string {
  if (before === undefined) return '(previous value is compacted)';
  if (kv.value === undefined || before.value === undefined) return '(not JSON)';
  const changed = changedFields(before.value, kv.value, maxFields + 2);
  // The annotation that apply maintains repeats the other changes.
  const others = changed.filter(({ path }) => !path.includes('/last-applied-configuration'));
  const fields = others.length > 0 ? others : changed;
  if (fields.length === 0) return '(no field changed)';
  // metadata.generation goes last, because it only reflects the other changes.
  const isGeneration = ({ path }: ChangedField): boolean => path === 'metadata.generation';
  const ordered = [
    ...fields.filter((field) => !isGeneration(field)),
    ...fields.filter(isGeneration),
  ];
  const ellipsis = fields.length > maxFields ? ', …' : '';
  const listed = ordered.slice(0, maxFields);
  const text = `${listed.map(describeField).join(', ')}${ellipsis}`;
  if (text.length <= maxWidth) return text;
  const summaries = listed.map((field) =>
    describeField({ ...field, path: abbreviatePath(field.path) }),
  );
  return `${summaries.join(', ')}${ellipsis}`;
}

/** Shortens `spec.containers[main].image` to `….image`. */
const abbreviatePath = (path: string): string => path.replace(/^.+?(\.[\w-]+|\[[^\]]*\])$/, '…$1');
