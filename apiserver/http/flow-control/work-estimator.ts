// How many seats a request takes while it is worked on: one, for a list one for each hundred objects that it goes through, and for a
// write one for each 256 KiB that is sent. So seats limit the memory of all requests together, too.
import type { RequestInfo, ResourceInfo } from '../filters/request-info.js';
import type { Asked } from './flow-schema.js';

const objectsPerSeat = 100;
const bytesPerSeat = 256 * 1024;
const seatsMax = 10;
/** Of a level's own seats. */
const partMax = 0.15;

const watchersPerSeat = 10;
const eventMs = 5;

/** What the cluster has and who watches it, as far as it is known without waiting. */
export interface Known {
  /** Objects that a list looks at, counted no further than `max`; 0: not known. */
  readonly objects: (info: ResourceInfo, max: number) => number;
  readonly watchers: (info: ResourceInfo) => number;
}

/** `nominal`: the level's own seats. */
export function seatsOf(
  { info, search, bodyBytes = Infinity }: Omit<Asked, 'user'>,
  nominal: number,
  known: Known,
): number {
  if (info.type === 'path') return 1;
  const most = Math.max(1, Math.min(seatsMax, Math.floor(nominal * partMax)));
  if (bodyBytes > bytesPerSeat) return Math.min(most, Math.ceil(bodyBytes / bytesPerSeat));
  const asked = search.includes('%') ? withPlainNames(search) : search;
  const lists = info.verb === 'list' || (info.verb === 'watch' && asked.includes('sendInitial'));
  if (!lists || info.name !== '') return 1;
  // With a selector all are looked at, however few are wanted.
  const limit = asked.includes('Selector=') ? Infinity : limitOf(asked);
  const objects = known.objects(info, Math.min(limit, most * objectsPerSeat));
  return Math.max(1, Math.ceil(objects / objectsPerSeat));
}

/** `labelSelecto%72=` is a selector, too. */
const withPlainNames = (search: string): string => new URLSearchParams(search).toString();

function limitOf(search: string): number {
  const limit = Number(/(?:^|&)limit=(\d+)/.exec(search)?.[1] ?? 0);
  return limit === 0 ? Infinity : limit;
}

const changes: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete']);

/** Seat time that telling a change to its watchers takes, after the request. */
export function tellingMs(info: RequestInfo, { watchers }: Known): number {
  if (info.type === 'path' || !changes.has(info.verb)) return 0;
  const count = watchers(info);
  return count < watchersPerSeat ? 0 : Math.ceil(count / watchersPerSeat) * eventMs;
}
