// Deletes Events an hour, by default, after their last write. kube-apiserver uses etcd leases for
// this. Here Events count against quotas while they exist, so they are deleted through the API like
// other objects.
import { getObjects, getString } from '../kinds/validation/field-accessors.js';
import { ApiError } from '../apimachinery/api-error.js';
import { parseTime } from '../apimachinery/time.js';
import { cacheOf } from '../rest/rest-deps.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import { sleep } from '../../runtime/clock.js';
import type { ControllerContext } from './framework/types.js';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.js';
import { inParallel } from '../../runtime/in-parallel.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';

export const eventCleanerName = 'event-cleaner';
export const eventTtlMs = 3600 * 1000;

/** The interval between scans, and so the longest that an Event can outlive its TTL. */
export const eventScanIntervalMs = 5 * 60_000;

export function startEventCleaner(context: ControllerContext): void {
  if (context.eventTtlMs !== 0) void scanPeriodically(context);
}

async function scanPeriodically(context: ControllerContext): Promise<void> {
  const { clock, signal, report } = context;
  for (;;) {
    await sleep(clock, eventScanIntervalMs, signal);
    if (signal.aborted) return;
    await deleteExpiredEvents(context).catch(report);
  }
}

async function deleteExpiredEvents(context: ControllerContext): Promise<void> {
  const { deps, clock, signal, eventTtlMs: ttlMs = eventTtlMs } = context;
  const events = deps.resources.find('', 'v1', 'events');
  if (events === undefined) return;
  const client = loopbackClient(deps, eventCleanerName);
  const cache = cacheOf(deps, events);
  await cache.ready({ type: 'any' });
  const now = clock.now();
  await inParallel(cache.all(), async (entry) => {
    await yieldBeforeItem(entry.sizeBytes);
    if (signal.aborted || lastWriteTime(entry, now, now - ttlMs) >= now - ttlMs) return;
    const { namespace, name = '', uid, resourceVersion } = entry.read().metadata;
    const options = { preconditions: { uid, resourceVersion } };
    try {
      await ignoreNotFoundOrConflict(client.delete(objectRef(events, namespace, name), options));
    } catch (error) {
      // A rejected deletion must not stop the others.
      if (!(error instanceof ApiError)) throw error;
    }
  });
}

/** The tolerated clock skew of the server that handled the last write. */
const maxClockSkewMs = 60_000;

/**
 * Returns the time of an Event's last write. A recent creationTimestamp avoids decoding the Event.
 * Client-supplied timestamps in the future are ignored.
 */
function lastWriteTime(entry: StoredEntry, now: number, cutoff: number): number {
  const created = parseTime(entry.metadata.creationTimestamp ?? '') ?? 0;
  if (created >= cutoff) return created;
  const event = entry.read();
  const times = [
    ...getObjects(event, 'metadata', 'managedFields').map((owner) => getString(owner, 'time')),
    getString(event, 'lastTimestamp'),
    getString(event, 'series', 'lastObservedTime'),
  ].map((time) => parseTime(time) ?? 0);
  return Math.max(created, ...times.filter((time) => time <= now + maxClockSkewMs));
}
