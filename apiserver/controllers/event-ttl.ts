// Deletes Events that nobody has written to for an hour. For kube-apiserver its etcd does that, by a lease on each; here they count for
// quotas as long as they are there, so they go as all objects do.
import { children, text } from '../kinds/validation/field-accessors.js';
import { ApiError } from '../apimachinery/api-error.js';
import { parseTime } from '../apimachinery/time.js';
import { cacheOf } from '../rest/rest-deps.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import { inParallel } from '../../runtime/scheduler/work-budget.js';
import { pause } from '../../store/index.js';
import type { ControllerContext } from './framework/types.js';
import { ownClient, refOf, unlessGone } from './framework/client.js';

export const eventCleanerName = 'event-cleaner';
export const eventTtlMs = 3600 * 1000;

/** So much longer than they should an Event may stay. */
export const lookEveryMs = 5 * 60_000;

export function startEventCleaner(context: ControllerContext): void {
  if (context.eventTtlMs !== 0) void lookAgainAndAgain(context);
}

async function lookAgainAndAgain(context: ControllerContext): Promise<void> {
  const { clock, signal, report } = context;
  for (;;) {
    await pause(clock, lookEveryMs, signal);
    if (signal.aborted) return;
    await clean(context).catch(report);
  }
}

async function clean(context: ControllerContext): Promise<void> {
  const { rest, clock, signal, eventTtlMs: ttlMs = eventTtlMs } = context;
  const events = rest.catalog.find('', 'v1', 'events');
  if (events === undefined) return;
  const client = ownClient(rest, eventCleanerName);
  const cache = cacheOf(rest, events);
  await cache.ready({ type: 'any' });
  const now = clock.now();
  await inParallel(cache.all(), async (entry) => {
    await cache.slices.step(entry.sizeBytes);
    if (signal.aborted || lastWritten(entry, now, now - ttlMs) >= now - ttlMs) return;
    const { namespace, name = '', uid, resourceVersion } = entry.read().metadata;
    const options = { preconditions: { uid, resourceVersion } };
    try {
      await unlessGone(client.delete(refOf(events, namespace, name), options));
    } catch (error) {
      // Whoever keeps one keeps no others.
      if (!(error instanceof ApiError)) throw error;
    }
  });
}

/** The clock of the server that took the last write may be so far ahead of this one. */
const aheadMsMax = 60_000;

/** Most are new, which their metadata tells. What clients say of the time to come is not so. */
function lastWritten(entry: StoredEntry, now: number, enough: number): number {
  const created = parseTime(entry.metadata.creationTimestamp ?? '') ?? 0;
  if (created >= enough) return created;
  const event = entry.read();
  const times = [
    ...children(event, 'metadata', 'managedFields').map((owner) => text(owner, 'time')),
    text(event, 'lastTimestamp'),
    text(event, 'series', 'lastObservedTime'),
  ].map((time) => parseTime(time) ?? 0);
  return Math.max(created, ...times.filter((time) => time <= now + aheadMsMax));
}
