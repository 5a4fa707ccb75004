// The APF work estimator. A request takes one seat, a list takes one per 100 objects scanned, and a
// write takes one per 256 KiB of body. Seats therefore also bound the total memory of requests.
import type { RequestInfo, ResourceInfo } from '../filters/request-info.ts';
import type { RequestDigest } from './flow-schema.ts';

const objectsPerSeat = 100;
const bytesPerSeat = 256 * 1024;
const maxSeats = 10;
/** The maximum fraction of a level's nominal seats that one request can take. */
const maxLevelFraction = 0.15;

const watchersPerSeat = 10;
const eventMs = 5;

/** Object and watcher counts, as far as they are available synchronously. */
export interface WorkStats {
  /** Returns the number of objects that a list would scan, up to `max`, or 0 if it is unknown. */
  readonly objects: (info: ResourceInfo, max: number, query: string) => number;
  readonly watchers: (info: ResourceInfo) => number;
}

/** Returns the seats that a request needs. `nominal` is the nominal limit of its priority level. */
export function estimateSeats(
  { info, search, bodyBytes = Infinity }: Omit<RequestDigest, 'user'>,
  nominal: number,
  stats: WorkStats,
): number {
  if (info.type === 'path') return 1;
  const seatLimit = Math.max(1, Math.min(maxSeats, Math.floor(nominal * maxLevelFraction)));
  if (bodyBytes > bytesPerSeat) return Math.min(seatLimit, Math.ceil(bodyBytes / bytesPerSeat));
  const query = search.includes('%') ? normalizeQuery(search) : search;
  const isList = info.verb === 'list' || (info.verb === 'watch' && query.includes('sendInitial'));
  if (!isList || info.name !== '') return 1;
  // A list with a selector may scan all of its candidates regardless of its limit.
  const limit = query.includes('Selector=') ? Infinity : limitOf(query);
  const objects = stats.objects(info, Math.min(limit, seatLimit * objectsPerSeat), query);
  return Math.max(1, Math.ceil(objects / objectsPerSeat));
}

/** Decodes the query, so that `labelSelecto%72=` is recognized as a selector. */
const normalizeQuery = (search: string): string => new URLSearchParams(search).toString();

function limitOf(search: string): number {
  const limit = Number(/(?:^|&)limit=(\d+)/.exec(search)?.[1] ?? 0);
  return limit === 0 ? Infinity : limit;
}

const mutatingVerbs: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete']);

/**
 * Estimates the additional seat time for delivering a write to its watchers after the request ends.
 */
export function estimateWatchFanOutMs(info: RequestInfo, { watchers }: WorkStats): number {
  if (info.type === 'path' || !mutatingVerbs.has(info.verb)) return 0;
  const count = watchers(info);
  return count < watchersPerSeat ? 0 : Math.ceil(count / watchersPerSeat) * eventMs;
}
