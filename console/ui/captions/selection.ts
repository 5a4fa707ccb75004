// Captions for a selected item: a change, a key, a column, a table or the keyboard help.
// Long content goes into a details sheet.
import { alignColumns } from '../../../runtime/text/columns.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { shellQuote } from '../../../runtime/shell/shell-quote.ts';
import type { SourcedLine } from '../../events.ts';
import {
  added,
  columnsPanel,
  dim,
  errorLine,
  formatYamlDiff,
  plain,
  type Caption,
  type PanelLine,
} from './detail-panel.ts';
import type { EventStore } from '../state/event-store.ts';
import { nameInKey, pluralize, shortKey } from './format.ts';
import { describeChange } from './actions.ts';
import type { Column, KeyState } from '../state/records.ts';
import type { HistoryEntry, KeyResponse, TableResponse } from '../../api-types.ts';
import { causeOf, userOf } from '../view-model/writers.ts';
import { formatRequestLine } from './requests.ts';
import type { Flight } from '../playback/raft-steps.ts';

export type SelectedItem =
  /** `isWhole` shows the change without shortening it. */
  | {
      readonly type: 'change';
      readonly key: string;
      readonly revision: number;
      readonly isWhole?: true;
    }
  /** The key at the displayed revision, or at `minRevision` if the timeline has not reached that. */
  | { readonly type: 'key'; readonly key: string; readonly minRevision?: number }
  | { readonly type: 'help' }
  /** The objects under a key prefix, at the revision that a key would have. */
  | { readonly type: 'table'; readonly prefix: string; readonly minRevision?: number }
  | { readonly type: 'member'; readonly name: string }
  | { readonly type: 'message'; readonly flight: Flight }
  | { readonly type: 'column'; readonly columnNumber: number }
  | { readonly type: 'request'; readonly id: string };

export interface SheetContent {
  readonly text?: string;
  /** Replaces `text` for a new object whose request is known. */
  readonly sourcedLines?: readonly SourcedLine[] | undefined;
  /** Uses the large font, for tables that an audience reads. */
  readonly isBig?: boolean;
  /** The key's history, newest first. Each entry can be selected. */
  readonly historyEntries?: readonly {
    readonly revision: number;
    readonly label: string;
    readonly lines: readonly PanelLine[];
  }[];
  readonly lists?: readonly { readonly title: string; readonly lines: readonly PanelLine[] }[];
}

export interface SelectionCaption extends Caption {
  readonly sheet?: SheetContent;
  /** Related items that can be selected next. */
  readonly relatedItems?: readonly RelatedItem[];
}

interface RelatedItem {
  readonly label: string;
  readonly selection: SelectedItem;
}

const requestLinkOf = (column: Column | undefined): RelatedItem[] =>
  column?.request === undefined
    ? []
    : [{ label: 'Show the request', selection: { type: 'request', id: column.request } }];

/** The maximum number of diff lines per change. */
const maxDiffLines = 10;

/**
 * Collapses managedFields and kubectl's last-applied annotation to one line each, because they are
 * often longer than the object.
 */
export const collapseVerboseFields = (yaml: string): string =>
  yaml
    .replace(/^( *)managedFields:\n(?:\1[- ].*\n?)+/m, (all, indent: string) => {
      const count = all.trimEnd().split('\n').length - 1;
      return `${indent}managedFields: … ${count} lines\n`;
    })
    .replace(/^( *kubectl\.kubernetes\.io\/last-applied-configuration: ).*(?:\n {6,}.*)*/m, '$1…');

const omissionTexts: Readonly<Record<NonNullable<HistoryEntry['omission']>, string>> = {
  compacted: 'The previous value has been compacted.',
  'too-large': 'The values are too large to compare.',
  'not-an-object': 'The values are not compared, because one is not a readable Kubernetes object.',
};

/** These fields change along with others, and are shown only if no other field has changed. */
const companionFields =
  /^metadata\.(?:generation|resourceVersion)$|kubectl\.kubernetes\.io\/last-applied-configuration/;

/** Returns the diff of an update, or the reason why there is none. */
function describeUpdate(
  { changes, omission }: HistoryEntry,
  maxLines = maxDiffLines,
): readonly PanelLine[] {
  if (omission !== undefined) return [dim(omissionTexts[omission])];
  if (changes.length === 0) return [dim('No field outside managedFields has changed.')];
  const own = changes.filter(({ path }) => !companionFields.test(path));
  const lines = formatYamlDiff(own.length > 0 ? own : changes);
  if (lines.length <= maxLines + 1) return lines;
  return [...lines.slice(0, maxLines), dim(`… ${lines.length - maxLines} more lines`)];
}

/** The timeline knows a change's version even while its details are loading, or are compacted. */
function describeWrite(
  change: HistoryEntry | undefined,
  state: KeyState | undefined,
): readonly PanelLine[] {
  if (change?.type === 'updated') return describeUpdate(change);
  const type = change?.type ?? (state && typeOfState(state));
  if (type === undefined) return [];
  return [plain(state?.summary ? `${type}: ${state.summary}` : type)];
}

const typeOfState = ({ isDeleted, version }: KeyState): HistoryEntry['type'] =>
  isDeleted ? 'deleted' : version === 1 ? 'created' : 'updated';

function describeRevision(eventStore: EventStore, revision: number): string {
  const { index, term = 0 } = eventStore.columnOfRevision(revision) ?? {};
  const user = eventStore.authors.get(revision)?.user;
  const cause = causeOf(eventStore, revision);
  if (user === undefined && index === undefined) return 'Written before the page was opened.';
  const by = user === undefined ? '' : ` by \`${user}\``;
  const entry = index === undefined ? '' : ` in Raft log entry ${index}, term ${term}`;
  return `Written${by}${entry}${cause ? `, because ${describeChange(eventStore, cause)}` : ''}.`;
}

export function changeCaption(
  eventStore: EventStore,
  key: string,
  revision: number,
  details: KeyResponse | undefined,
): SelectionCaption {
  const column = eventStore.columnOfRevision(revision);
  const change = details?.history.find((entry) => entry.revision === revision);
  const diffLines = describeWrite(change, eventStore.changeOf(key, revision));
  const panel = columnsPanel([
    ...diffLines,
    dim(' '),
    plain(`$ etcdctl get --rev=${revision} ${shellQuote(key)}`),
  ]);
  // Whether the panel cuts a line off depends on the width of the screen.
  const wholeChange: RelatedItem = {
    label: 'Show the whole change',
    selection: { type: 'change', key, revision, isWhole: true },
  };
  const hasDiff = change?.type === 'updated' && change.changes.length > 0;
  return {
    headline: `${nameInKey(key)} at revision ${revision}`,
    description: describeRevision(eventStore, revision),
    relatedItems: [
      { label: 'Show the key', selection: { type: 'key', key } },
      ...(hasDiff ? [wholeChange] : []),
      ...requestLinkOf(column),
    ],
    // A short diff uses one column, so that the command stays on one line.
    panel: diffLines.length > 5 ? panel : { ...panel, columns: [panel.columns.flat()] },
  };
}

export function wholeChangeCaption(
  eventStore: EventStore,
  key: string,
  revision: number,
  details: KeyResponse | undefined,
): SelectionCaption {
  const change = details?.history.find((entry) => entry.revision === revision);
  return {
    headline: `${nameInKey(key)} at revision ${revision}`,
    description: describeRevision(eventStore, revision),
    relatedItems: [{ label: 'Show the key', selection: { type: 'key', key } }],
    sheet: { lists: change ? [{ title: 'Change', lines: describeUpdate(change, Infinity) }] : [] },
  };
}

/** Playback lags behind the store, so a key can be opened before its last write is shown. */
export function findNewerWrite(
  eventStore: EventStore,
  key: string,
  revision: number,
): Pick<SelectionCaption, 'description' | 'relatedItems'> | undefined {
  const latest = eventStore.key(key)?.states.at(-1);
  if (latest === undefined || latest.revision <= revision) return undefined;
  const selection: SelectedItem = { type: 'key', key, minRevision: latest.revision };
  return {
    description: `This is not the latest state: the key was ${typeOfState(latest)} later, at revision ${latest.revision}.`,
    relatedItems: [{ label: 'Show the latest state', selection }],
  };
}

export function keyCaption(
  eventStore: EventStore,
  key: string,
  details: KeyResponse | undefined,
): SelectionCaption {
  const headline = shortKey(key);
  if (details === undefined) return { headline, description: 'Loading…' };
  const { stored, etcdctl, value, isHidden, history } = details;
  const historyEntries = history.toReversed().map((entry) => {
    const { revision, type } = entry;
    const writer = userOf(eventStore, revision);
    const label = writer === undefined ? type : `${type} by ${writer}`;
    return { revision, label, lines: type === 'updated' ? describeUpdate(entry) : [] };
  });
  const column = stored?.version === 1 ? eventStore.columnOfRevision(stored.create) : undefined;
  const creation = eventStore.requests.get(column?.request ?? '');
  const valueHeading = stored ? [dim('The stored value, with JSON shown as YAML:')] : [];
  return {
    headline,
    description: describeKey(details),
    panel: {
      size: 'commands',
      columns: [[plain(`$ ${etcdctl}`), ...valueHeading]],
    },
    sheet: {
      sourcedLines: creation?.txn?.key === key ? creation.lines : undefined,
      text:
        isHidden === true
          ? 'The value of a Secret is hidden until you ask for it.'
          : collapseVerboseFields(value ?? 'The key has no value.'),
      historyEntries,
    },
  };
}

function describeKey({ stored, history }: KeyResponse): string {
  if (stored === undefined) {
    const deletion = history.findLast(({ type }) => type === 'deleted');
    return deletion ? `Deleted at revision ${deletion.revision}.` : 'The key does not exist.';
  }
  const { version, create, mod, bytes, lease } = stored;
  const modification = mod === create ? '' : `, last modified at ${mod}`;
  const leaseNote = lease === undefined ? '' : ` It is attached to lease ${lease}.`;
  return `Version ${version}, created at revision ${create}${modification}, ${formatBytes(bytes)}.${leaseNote}`;
}

export function columnCaption(eventStore: EventStore, columnNumber: number): SelectionCaption {
  const column = eventStore.column(columnNumber);
  const revision = column?.revision;
  const record = eventStore.revisions.get(revision ?? -1);
  const request = eventStore.requests.get(column?.request ?? '');
  const command = request ? [plain(formatRequestLine(request))] : [];
  const lineByType = { put: added, delete: errorLine };
  const keys = (record?.changes ?? []).map(({ key, type, version }) =>
    lineByType[type](`${type === 'delete' ? '-' : version === 1 ? '+' : '~'} ${shortKey(key)}`),
  );
  const rest = record && record.more > 0 ? [dim(`… ${record.more} more`)] : [];
  const panel = columnsPanel([...command, ...keys, ...rest]);
  if (revision === undefined) {
    return {
      headline: `Entry ${column?.index ?? ''} changes no key.`,
      description: `It belongs to term ${column?.term ?? 0}. Some entries create no revision, such as a new leader’s first entry, a compaction or a member’s announcement of its address.`,
    };
  }
  return {
    headline: `Revision ${revision}`,
    description: describeRevision(eventStore, revision),
    panel,
    relatedItems: requestLinkOf(column),
  };
}

const columnGap = 3;

export function tableCaption(
  prefix: string,
  revision: number,
  table: TableResponse | undefined,
): SelectionCaption {
  const headline = `${shortKey(prefix)} at revision ${revision}`;
  if (table === undefined) return { headline, description: 'Loading…' };
  const { columns, rows, count } = table;
  // The keys of a custom resource start with its API group, which contains a dot.
  const [first = '', second = ''] = shortKey(prefix).split('/');
  const plural = first.includes('.') ? `${second}.${first}` : first;
  if (count === 0)
    return { headline, description: 'No objects at this revision.', sheet: { text: '' } };
  const rest = count > rows.length ? ` The first ${rows.length} are shown.` : '';
  return {
    headline,
    description: `${pluralize(count, 'object')}, as \`kubectl get ${plural}\` would show.${rest} Move the time slider for other revisions.`,
    sheet: { text: alignColumns([columns, ...rows], columnGap).join('\n'), isBig: true },
  };
}

const shortcuts: readonly (readonly [string, string])[] = [
  ['space', 'play, pause'],
  ['← →', 'previous, next step'],
  ['Home End', 'oldest, live'],
  ['↑ ↓', 'previous, next key or message'],
  ['Enter', 'open the selection'],
  ['/', 'browse all keys'],
  ['f', 'follow one request'],
  ['l', 'open the lessons'],
  ['1 2 3', 'select a member'],
  ['Tab', 'next control'],
  ['Esc', 'close'],
];

export const helpCaption: SelectionCaption = {
  headline: 'Keyboard shortcuts',
  description: 'Click any item for details. Drag the timeline to the right to go back in time.',
  panel: columnsPanel(
    shortcuts.map(([key, description]) => plain(`${key.padEnd(9)} ${description}`)),
  ),
};
