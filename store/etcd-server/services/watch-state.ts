// The state of one watch on a Watch stream.
import type { WatchBatch } from '../../kv.ts';
import type { PollableWatch } from '../../member-api.ts';

export interface WatchState {
  readonly id: bigint;
  readonly watch: PollableWatch;
  readonly stop: AbortController;
  readonly startRevision: number;
  readonly wantsProgress: boolean;
  readonly mayFragment: boolean;
  /** Whether anything was sent since the last tick of the progress timer. */
  hasSent: boolean;
  /**
   * The remaining steps of a large response. Nothing else may be sent for this watch before them.
   */
  remainingSteps?: Iterator<Buffer | undefined, undefined> | undefined;
  /**
   * Set when the store ends the watch. The client is notified after the earlier events are sent.
   */
  end?: { readonly error: unknown } | undefined;
}

/** Pending revisions of a watch are combined into one response, up to these limits. */
const maxResponseBytes = 2 ** 20;
const maxResponseRevisions = 1_000;

/**
 * Takes pending revisions up to the limits, and the error that ended the watch after them, if any.
 */
export function takePending({ watch, mayFragment }: WatchState): {
  readonly batches: readonly WatchBatch[];
  readonly bytes: number;
  readonly end?: WatchState['end'];
} {
  const batches: WatchBatch[] = [];
  let bytes = 0;
  try {
    while (batches.length < maxResponseRevisions && bytes < maxResponseBytes) {
      const batch = watch.take();
      if (!batch) break;
      batches.push(batch);
      bytes += bytesOf(batch);
      if (mayFragment) break;
    }
  } catch (error) {
    return { batches, bytes, end: { error } };
  }
  return { batches, bytes };
}

/** Reports whether all events up to `revision` have been sent. */
export function isCaughtUp(
  { watch, startRevision, remainingSteps }: WatchState,
  revision: number,
): boolean {
  return (
    remainingSteps === undefined &&
    startRevision <= revision &&
    (watch.takenRevision ?? -1) >= revision
  );
}

function bytesOf({ events }: WatchBatch): number {
  let bytes = 0;
  for (const { kv, prevKv } of events) bytes += kv.value.length + (prevKv?.value.length ?? 0) + 100;
  return bytes;
}
