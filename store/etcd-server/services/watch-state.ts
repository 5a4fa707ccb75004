// One watch of a Watch call, as watch-stream.ts follows it in the store.
import type { WatchBatch } from '../../kv.js';
import type { NodeWatch } from '../../member-api.js';

export interface Followed {
  readonly id: bigint;
  readonly watch: NodeWatch;
  readonly stop: AbortController;
  readonly startRevision: number;
  readonly wantsProgress: boolean;
  readonly mayFragment: boolean;
  /** Since the last tick of the progress timer. */
  hasSent: boolean;
  /** What is left of an answer too long for one turn; nothing else of this watch may go out before it. */
  rest?: Iterator<Buffer | undefined, undefined> | undefined;
  /** The store has ended the watch; the client is told once the events before that are out. */
  end?: { readonly error: unknown } | undefined;
}

/** Revisions of one watch that wait together go out together, up to this much. */
const answerBytesMax = 2 ** 20;
const answerRevisionsMax = 1_000;

/** Revisions that wait together, up to a limit, and what ended the watch behind them. */
export function takeFrom({ watch, mayFragment }: Followed): {
  readonly batches: readonly WatchBatch[];
  readonly end?: Followed['end'];
} {
  const batches: WatchBatch[] = [];
  let bytes = 0;
  try {
    while (batches.length < answerRevisionsMax && bytes < answerBytesMax) {
      const batch = watch.take();
      if (!batch) break;
      batches.push(batch);
      bytes += bytesOf(batch);
      if (mayFragment) break;
    }
  } catch (error) {
    return { batches, end: { error } };
  }
  return { batches };
}

/** Everything up to `revision` has been written. */
export function isCaughtUp({ watch, startRevision, rest }: Followed, revision: number): boolean {
  return rest === undefined && startRevision <= revision && (watch.takenTo ?? -1) >= revision;
}

function bytesOf({ events }: WatchBatch): number {
  let bytes = 0;
  for (const { kv, prevKv } of events) bytes += kv.value.length + (prevKv?.value.length ?? 0) + 100;
  return bytes;
}
