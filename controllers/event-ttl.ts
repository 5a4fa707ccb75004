// Deletes Events an hour, by default, after their last write. kube-apiserver uses etcd leases for
// this. Here Events count against quotas while they exist, so they are deleted through the API like
// other objects.
import { getObjects, getString } from '../apiserver/apimachinery/field-accessors.ts';
import { ApiError } from '../apiserver/apimachinery/api-error.ts';
import { parseTime } from '../apiserver/apimachinery/time.ts';
import type { StoredEntry } from '../apiserver/storage/cache/entry.ts';
import type { ControllerContext } from './framework/types.ts';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.ts';
import { inParallel } from '../runtime/concurrency/in-parallel.ts';
import { yieldBeforeItem } from '../runtime/scheduler/yield.ts';
import { anyVersion } from './framework/controller-api.ts';
import { resourceFor } from './framework/listed-kinds.ts';
import { runPeriodically } from './framework/periodic.ts';

export const eventCleanerName = 'event-cleaner';
export const eventTtlMs = 3600 * 1000;

/** The interval between scans, and so the longest that an Event can outlive its TTL. */
export const eventScanIntervalMs = 5 * 60_000;

export function startEventCleaner(context: ControllerContext): void {
  if (context.eventTtlMs !== 0)
    runPeriodically(context, eventScanIntervalMs, () => deleteExpiredEvents(context));
}

async function deleteExpiredEvents(context: ControllerContext): Promise<void> {
  const { api, clock, signal, eventTtlMs: ttlMs = eventTtlMs } = context;
  const events = resourceFor(api, 'Event');
  const client = loopbackClient(api, eventCleanerName);
  const entries = await api.lister(events).list(undefined, anyVersion);
  const nowMs = clock.now();
  let firstRejection: ApiError | undefined;
  await inParallel(entries, async (entry) => {
    await yieldBeforeItem(entry.sizeBytes);
    if (signal.aborted || lastWriteTime(entry, nowMs, nowMs - ttlMs) >= nowMs - ttlMs) return;
    const { namespace, name = '', uid, resourceVersion } = entry.read().metadata;
    const options = { preconditions: { uid, resourceVersion } };
    try {
      await ignoreNotFoundOrConflict(client.delete(objectRef(events, namespace, name), options));
    } catch (error) {
      // A rejected deletion must not stop the others.
      if (!(error instanceof ApiError)) throw error;
      firstRejection ??= error;
    }
  });
  if (firstRejection) throw firstRejection;
}

/** The tolerated clock skew of the server that handled the last write. */
const maxClockSkewMs = 60_000;

/**
 * Returns the time of an Event's last write. A recent creationTimestamp avoids decoding the Event.
 * Client-supplied timestamps in the future are ignored.
 */
function lastWriteTime(entry: StoredEntry, nowMs: number, cutoffMs: number): number {
  const created = parseTime(entry.metadata.creationTimestamp ?? '') ?? 0;
  if (created >= cutoffMs) return created;
  const event = entry.read();
  const times = [
    ...getObjects(event, 'metadata', 'managedFields').map((owner) => getString(owner, 'time')),
    getString(event, 'lastTimestamp'),
    getString(event, 'series', 'lastObservedTime'),
  ].map((time) => parseTime(time) ?? 0);
  return Math.max(created, ...times.filter((time) => time <= nowMs + maxClockSkewMs));
}
