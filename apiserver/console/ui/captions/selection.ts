// Captions for a selected item: the diff of a change, the value of a key, or the entry of a column.
// Long content goes into a details sheet.
import { shellWord } from '../../../apimachinery/shell-quote.js';
import type { Chosen } from '../state/selection.js';
import type { KeyAnswer } from '../state/api-types.js';
import { commandOf } from './kubectl-commands.js';
import { added, big, dim, inColumns, plain, refused, yamlOf, type Line } from './detail-panel.js';
import type { Memory } from '../state/event-store.js';
import { plus, shortKey, size, whoOf } from './format.js';
import type { Column } from '../state/records.js';
import type { Words } from './types.js';

export interface Sheet {
  readonly text?: string;
  /** Uses the large font, for tables that an audience reads. */
  readonly isBig?: boolean;
  /** The key's history, newest first. Each entry can be selected. */
  readonly past?: readonly {
    readonly revision: number;
    readonly what: string;
    readonly lines: readonly Line[];
  }[];
  readonly lists: readonly { readonly title: string; readonly lines: readonly Line[] }[];
}

export interface ChosenWords extends Words {
  readonly sheet?: Sheet;
  /** Related items that can be selected next. */
  readonly next?: readonly { readonly label: string; readonly chosen: Chosen }[];
}

const requestOf = (column: Column | undefined): NonNullable<ChosenWords['next']> =>
  column?.request === undefined
    ? []
    : [{ label: 'Its request', chosen: { type: 'request', id: column.request } }];

/** The maximum number of diff lines per change. */
const linesMax = 10;

/**
 * Collapses managedFields and kubectl's last-applied annotation to one line each, because they are
 * often longer than the object.
 */
export const folded = (yaml: string): string =>
  yaml
    .replace(/^( *)managedFields:\n(?:\1[- ].*\n?)+/m, (all, indent: string) => {
      const count = all.trimEnd().split('\n').length - 1;
      return `${indent}managedFields: … ${count} lines\n`;
    })
    .replace(/^( *kubectl\.kubernetes\.io\/last-applied-configuration: ).*(?:\n {6,}.*)*/m, '$1…');

const nameOf = (key: string): string => key.slice(key.lastIndexOf('/') + 1);

type Change = Pick<KeyAnswer['history'][number], 'type' | 'changes'>;

/** Returns true if the change creates the object, in which case there is no diff to show. */
const isCreation = ({ type, changes }: Change): boolean =>
  type === 'put' && changes.some(({ path, old }) => path === 'kind' && old === undefined);

function entryOf(memory: Memory, column: Column | undefined): string {
  if (column === undefined) return 'This was before the page was opened.';
  const request = memory.requests.get(column.request ?? '');
  const by = request ? `Changed by ${whoOf(request)}` : 'Changed by frontdesk itself';
  return column.index === undefined
    ? 'Written before the page was opened.'
    : `${by}, in entry ${column.index} of the log, term ${column.term}.`;
}

export function changeWords(
  memory: Memory,
  key: string,
  revision: number,
  answer: KeyAnswer | undefined,
): ChosenWords {
  const column = memory.column(memory.placeOfRevision(revision) ?? Infinity);
  const change = answer?.history.find((past) => past.revision === revision);
  const state = memory.key(key)?.states.find((past) => past.revision === revision);
  const lines = change && !isCreation(change) ? yamlOf(change.changes) : [];
  const known =
    lines.length > 0
      ? lines
      : [plain(state?.isDeleted === true ? 'deleted' : `made: ${state?.summary ?? ''}`)];
  const evidence = inColumns([
    ...known.slice(0, 11),
    dim(' '),
    plain(`$ etcdctl get --rev=${revision} ${shellWord(key)}`),
  ]);
  return {
    say: `${nameOf(key)} at revision ${revision}`,
    more: entryOf(memory, column),
    next: [{ label: 'The whole key', chosen: { type: 'key', key } }, ...requestOf(column)],
    // A short diff uses one column, so that the command stays on one line.
    evidence: known.length > 5 ? evidence : { ...evidence, columns: [evidence.columns.flat()] },
  };
}

export function keyWords(memory: Memory, key: string, answer: KeyAnswer | undefined): ChosenWords {
  const say = shortKey(key);
  if (answer === undefined) return { say, more: 'It is being read.' };
  const { version, create, mod, bytes, lease, etcdctl, value, isHidden, history } = answer;
  const leased = lease === undefined ? '' : ` It goes with lease ${lease}.`;
  const byWhom = (revision: number): string => {
    const column = memory.column(memory.placeOfRevision(revision) ?? Infinity);
    const request = memory.requests.get(column?.request ?? '');
    return request ? ` by ${whoOf(request)}` : '';
  };
  const past = [...history].reverse().map(({ revision, type, changes }) => {
    const isMade = revision === create || isCreation({ type, changes });
    const what = type === 'delete' ? 'deleted' : isMade ? 'made' : 'changed';
    const lines = what === 'changed' ? yamlOf(changes).slice(0, linesMax) : [];
    return { revision, what: `${what}${byWhom(revision)}`, lines };
  });
  return {
    say,
    more: `${plus(version, 'change')}, made at revision ${create}${mod === create ? '' : `, last changed at ${mod}`}, ${size(bytes)}.${leased}`,
    evidence: big(plain(`$ ${etcdctl}`)),
    sheet: {
      text:
        isHidden === true
          ? 'The value of a Secret is hidden until you ask for it.'
          : folded(value ?? 'It is deleted.'),
      past,
      lists: [],
    },
  };
}

export function columnWords(memory: Memory, place: number): ChosenWords {
  const column = memory.column(place);
  const revision = column?.revision;
  const made = memory.revisions.get(revision ?? -1);
  const request = memory.requests.get(column?.request ?? '');
  const command = request ? [plain(`$ ${commandOf(request)}`)] : [];
  const signs = { put: added, delete: refused };
  const keys = (made?.changes ?? []).map(({ key, type, version }) =>
    signs[type](`${type === 'delete' ? '-' : version === 1 ? '+' : '~'} ${shortKey(key)}`),
  );
  const rest = made && made.more > 0 ? [dim(`… ${made.more} more`)] : [];
  const evidence = inColumns([...command, ...keys, ...rest]);
  if (revision === undefined) {
    return {
      say: `Entry ${column?.index ?? ''} changes no key.`,
      more: `Term ${column?.term ?? 0} begins with it: a new leader writes one entry of its own first.`,
    };
  }
  return {
    say: `Revision ${revision}`,
    more: entryOf(memory, column),
    evidence,
    next: requestOf(column),
  };
}
