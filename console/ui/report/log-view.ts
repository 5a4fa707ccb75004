// Filters the rows of a run, and folds repetitions such as a retry loop.
import type { LogRow, RunLog } from '../../report/report-types.ts';
import { formatDuration } from '../captions/format.ts';
import { clientNameOf } from '../captions/requests.ts';

/** The values of the status filter, apart from status codes. */
export const statusFilters = {
  rejected: 'Rejected',
  fault: 'Injected fault',
  changed: 'Changed an object',
  open: 'Open',
} as const;

/** An empty filter matches all rows. */
export interface RowFilter {
  /** Words that must all occur in the request or in its diff. */
  readonly search: string;
  readonly user: string;
  readonly client: string;
  readonly resource: string;
  /** A status code, or a key of `statusFilters`. */
  readonly status: string;
}

export const noFilter: RowFilter = { search: '', user: '', client: '', resource: '', status: '' };

/** Equal requests, oldest first. */
export type RowGroup = readonly [LogRow, ...LogRow[]];

/** The writes of in-process clients are known from the store, without a request. */
export const isRequest = ({ id }: LogRow): boolean => id > 0;

export const formatStatus = (row: LogRow): string =>
  isRequest(row) ? String(row.code ?? (row.open ? 'open' : 'closed')) : '';

const joinWords = (...words: readonly (string | undefined)[]): string =>
  words.filter(Boolean).join(' ');

export const describeTarget = ({ verb, kind, resource, subresource }: LogRow): string =>
  joinWords(verb, `${kind || resource}${subresource && `/${subresource}`}`);

/** A request without a resource, such as one for `/version`, is named by its path. */
export function headingOf(row: LogRow): string {
  const { resource, name, path, reason, durationMs } = row;
  const request = joinWords(describeTarget(row), resource === '' ? path.split('?')[0] : name);
  if (!isRequest(row)) return request;
  return `${request}: ${joinWords(formatStatus(row), reason, 'after', formatDuration(durationMs))}`;
}

export const clientOf = ({ userAgent }: LogRow): string =>
  clientNameOf(userAgent).replace(/^kubernetes-client-/, '');

/** A failure is never hidden. On a Lease, it stops a controller from leading. */
export const isBackground = ({ resource, code = 0, fault }: LogRow): boolean =>
  ['leases', 'events', ''].includes(resource) && code < 400 && fault === undefined;

const statusTests: Record<keyof typeof statusFilters, (row: LogRow) => boolean> = {
  rejected: ({ code = 0 }) => code >= 400,
  fault: ({ fault }) => fault !== undefined,
  changed: ({ changed }) => changed === true,
  open: ({ open }) => open,
};

function textOf(row: LogRow): string {
  const { user, userAgent, verb, kind, resource, namespace, name, path, code, reason } = row;
  const diffs = row.changes?.map(({ diff }) => diff);
  const words = [user, userAgent, verb, kind, resource, `${namespace}/${name}`, path, code, reason];
  return [...words, row.message, row.fault?.type, row.command, diffs].join(' ').toLowerCase();
}

export function filterRows(rows: readonly LogRow[], filter: RowFilter): readonly LogRow[] {
  const { search, user, client, resource, status } = filter;
  const words = search.toLowerCase().split(' ').filter(Boolean);
  const hasStatus =
    new Map(Object.entries(statusTests)).get(status) ??
    (({ code }: LogRow) => status === '' || String(code) === status);
  return rows.filter(
    (row) =>
      (user === '' || row.user === user) &&
      (client === '' || clientOf(row) === client) &&
      (resource === '' || row.resource === resource) &&
      hasStatus(row) &&
      words.every((word) => textOf(row).includes(word)),
  );
}

const keyOf = ({ user, verb, resource, subresource, name, generateName }: LogRow): string =>
  [user, verb, resource, subresource, generateName ?? name].join('\n');

/** Returns the requests of `run` that `other` never made, with any result. */
export function requestsOnlyIn(run: RunLog, other: RunLog): ReadonlySet<LogRow> {
  const keys = new Set(other.rows.map(keyOf));
  return new Set(run.rows.filter((row) => isRequest(row) && !keys.has(keyOf(row))));
}

/** Returns the request of `other` that corresponds to the focus of `run`: the same, and as often. */
export function counterpartOf(run: RunLog, other: RunLog): number | undefined {
  const focus = run.rows.find(({ id }) => id === run.focusId);
  if (focus === undefined) return other.focusId;
  const isSame = (row: LogRow): boolean => keyOf(row) === keyOf(focus);
  const candidates = other.rows.filter(isSame);
  const match = candidates[run.rows.filter(isSame).indexOf(focus)] ?? candidates.at(-1);
  return match?.id ?? other.focusId;
}

/** The longest loop that is recognized, in requests. */
const maxLoopLength = 8;
/** A loop with fewer rounds stays unfolded, because the order of its requests may matter. */
const minRounds = 4;

/** Folds each loop into one group for each of its requests. No group spans `failedAt`. */
export function groupRepeats(rows: readonly LogRow[], failedAt = ''): RowGroup[] {
  const keys = rows.map((row) => {
    const { user, userAgent, verb, resource, subresource, namespace, code, changed, fault } = row;
    const target = [resource || row.path, subresource, namespace, row.generateName ?? row.name];
    const result = [code, row.reason, changed, fault?.id, row.time > failedAt];
    return [user, userAgent, verb, ...target, ...result].join('\n');
  });
  const groups: RowGroup[] = [];
  for (let start = 0; start < rows.length;) {
    const end = endOfLoop(keys, start);
    const loop = new Map<string | undefined, [LogRow, ...LogRow[]]>();
    for (const [offset, row] of rows.slice(start, end).entries()) {
      const group = loop.get(keys[start + offset]);
      if (group) group.push(row);
      else loop.set(keys[start + offset], [row]);
    }
    groups.push(...loop.values());
    start = end;
  }
  return groups;
}

/** Returns the index after the loop that begins at `start`, or `start + 1` if none does. */
function endOfLoop(keys: readonly string[], start: number): number {
  for (let length = 1; length <= maxLoopLength; length++) {
    const counts = new Map(keys.slice(start, start + length).map((key) => [key, 0]));
    let end = start;
    for (let key = keys[end]; key !== undefined && counts.has(key); key = keys[++end])
      counts.set(key, (counts.get(key) ?? 0) + 1);
    if (Math.min(...counts.values()) >= minRounds) return end;
  }
  return start + 1;
}
