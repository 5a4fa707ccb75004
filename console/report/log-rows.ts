// Merges a recording's requests and writes into one list, in which each write is under its request.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import type { RecordedWrite, Recording } from './recording.js';

export interface RequestWithWrites {
  readonly request: RequestRecord;
  readonly writes: readonly RecordedWrite[];
}

/** How far back the writes of a deletion are sought if their times are unknown. */
const maxSearchedRevisions = 1000;

const nameOf = ({ key }: RecordedWrite): string => key.slice(key.lastIndexOf('/') + 1);

/** Returns the rows in the order of time. */
export function mergeWrites({ requests, writes, isLogFull }: Recording): RequestWithWrites[] {
  const unclaimed = new Map<number, RecordedWrite[]>();
  for (const write of writes) {
    const ofRevision = unclaimed.get(write.revision) ?? [];
    unclaimed.set(write.revision, ofRevision);
    ofRevision.push(write);
  }
  const rows = requests.map((request) => ({ request, writes: claimWrites(request, unclaimed) }));
  // Writes that are older than a full log may belong to the requests that it has dropped.
  const oldestKnown = isLogFull ? requests.find(({ verb }) => verb !== 'watch')?.time : '';
  const others = [...unclaimed.values()]
    .flat()
    .filter(({ author }) => author !== undefined)
    .map((write, index) => ({ request: toRequest(write, -1 - index), writes: [write] }))
    .filter(({ request }) => request.time >= (oldestKnown ?? ''));
  // A write precedes the requests of the same millisecond, which may be reactions to it.
  return [...others, ...rows].sort(
    (a, b) => Date.parse(a.request.time) - Date.parse(b.request.time),
  );
}

/** Removes the writes of a request from `unclaimed`, and returns them. */
function claimWrites(
  request: RequestRecord,
  unclaimed: Map<number, RecordedWrite[]>,
): RecordedWrite[] {
  const { changed, revision: last, verb, subresource, resource, namespace, name, user } = request;
  if (changed !== true || last === undefined) return [];
  // These requests get a Status instead of the object, so their revision is only an upper bound.
  const isInexact = verb.startsWith('delete') || ['binding', 'eviction'].includes(subresource);
  const isOwn = (write: RecordedWrite): boolean =>
    write.resource.plural === resource &&
    (namespace === '' || write.resource.namespace === namespace) &&
    (name === '' || nameOf(write) === name) &&
    (write.author?.user ?? user) === user;
  const claimed: RecordedWrite[] = [];
  for (let revision = last; revision > last - maxSearchedRevisions; revision--) {
    const writes = unclaimed.get(revision) ?? [];
    if ((writes[0]?.author?.atMs ?? Infinity) < Date.parse(request.time)) break;
    if (!isInexact || writes.some(isOwn)) {
      unclaimed.delete(revision);
      claimed.unshift(...writes);
      if (verb !== 'deletecollection') break;
    }
  }
  return claimed;
}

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
