// Deletes Events an hour, by default, after their last write. kube-apiserver uses etcd leases for
// this. Here Events count against quotas while they exist, so they are deleted through the API like
// other objects.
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

/** The interval between scans, and so the longest that an Event can outlive its TTL. */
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
      // A rejected deletion must not stop the others.
      if (!(error instanceof ApiError)) throw error;
    }
  });
}

/** The tolerated clock skew of the server that handled the last write. */
const aheadMsMax = 60_000;

/**
 * Returns the time of an Event's last write. A recent creationTimestamp avoids decoding the Event.
 * Client-supplied timestamps in the future are ignored.
 */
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
