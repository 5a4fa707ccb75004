// Merges a recording's requests and writes into one list, in which each write is under its request.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.ts';
import { nameOf, type RecordedWrite, type Recording } from './recording.ts';

export interface RequestWithWrites {
  readonly request: RequestRecord;
  readonly writes: readonly RecordedWrite[];
}

/** The writes that belong to no request so far, by revision. */
type UnclaimedWrites = Map<number, RecordedWrite[]>;

/** How far back the writes of a deletion are sought if their times are unknown. */
const maxSearchedRevisions = 1000;

/** Returns the rows in the order of time. */
export function mergeWrites(recording: Recording): RequestWithWrites[] {
  const unclaimed: UnclaimedWrites = Map.groupBy(recording.writes, (write) => write.revision);
  const requestRows = recording.requests.map((request) => ({
    request,
    writes: claimWrites(request, unclaimed),
  }));
  const inProcessRows = toInProcessRows([...unclaimed.values()].flat(), recording);
  // A write precedes the requests of the same millisecond, which may be reactions to it.
  return [...inProcessRows, ...requestRows].sort(
    (a, b) => Date.parse(a.request.time) - Date.parse(b.request.time),
  );
}

/** Removes the writes of a request from `unclaimed`, and returns them. */
function claimWrites(request: RequestRecord, unclaimed: UnclaimedWrites): RecordedWrite[] {
  const { changed, revision: last, verb, subresource } = request;
  if (changed !== true || last === undefined) return [];
  // These requests get a Status instead of the object, so their revision is only an upper bound.
  const isUpperBound = verb.startsWith('delete') || ['binding', 'eviction'].includes(subresource);
  const claimed: RecordedWrite[] = [];
  for (let revision = last; revision > last - maxSearchedRevisions; revision--) {
    const writes = unclaimed.get(revision) ?? [];
    if (writes.some((write) => precedes(write, request))) break;
    if (isUpperBound && !writes.some((write) => matchesRequest(write, request))) continue;
    unclaimed.delete(revision);
    claimed.unshift(...writes);
    // The deletion of a Pod can take two revisions, and that of a collection any number.
    const mayHaveEarlierWrite =
      verb === 'deletecollection' ||
      writes.some(({ type, resource }) => type === 'deleted' && resource.kind === 'Pod');
    if (!isUpperBound || !mayHaveEarlierWrite) break;
  }
  return claimed;
}

const precedes = ({ author }: RecordedWrite, request: RequestRecord): boolean =>
  author !== undefined && author.atMs < Date.parse(request.time);

/** A request for a collection has no name, and one for all namespaces no namespace. */
function matchesRequest(write: RecordedWrite, request: RequestRecord): boolean {
  const { resource, namespace, name, user } = request;
  return (
    write.resource.plural === resource &&
    (namespace === '' || write.resource.namespace === namespace) &&
    (name === '' || nameOf(write) === name) &&
    (write.author === undefined || write.author.user === user)
  );
}

/** Gives each write without a request a row of its own, because in-process clients send none. */
function toInProcessRows(
  writes: readonly RecordedWrite[],
  { requests, isLogFull }: Recording,
): RequestWithWrites[] {
  const rows = writes
    .filter(({ author }) => author !== undefined)
    .map((write, index) => ({ request: toRequest(write, inProcessIdOf(index)), writes: [write] }));
  // A full log has dropped its oldest requests, apart from open watches. An older write may belong
  // to one of those requests.
  const oldest = requests.find(({ verb }) => verb !== 'watch');
  if (!isLogFull || oldest === undefined) return rows;
  return rows.filter(({ request }) => request.time >= oldest.time);
}

/** The request log counts up from 1, so these IDs never collide with its own. */
const inProcessIdOf = (index: number): number => -1 - index;

function toRequest(write: RecordedWrite, id: number): RequestRecord {
  const { author, resource, type, revision } = write;
  return {
    id,
    time: new Date(author?.atMs ?? 0).toISOString(),
    user: author?.user ?? '',
    userAgent: 'in-process',
    verb: { created: 'create', updated: 'update', deleted: 'delete' }[type],
    group: resource.group,
    resource: resource.plural,
    kind: resource.kind,
    subresource: '',
    namespace: resource.namespace,
    name: nameOf(write),
    path: '',
    open: false,
    durationMs: 0,
    changed: true,
    revision,
  };
}
