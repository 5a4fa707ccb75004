// etcd's periodic and revision auto-compaction modes. Auto-compaction is off under a Kubernetes API
// server, which compacts the store itself.
import assert from 'node:assert/strict';
import { hourMs } from '../../../runtime/time/time-units.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../errors.ts';

export type AutoCompactionPolicy =
  /** Retains the history of the last `retentionMs`. */
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** Retains the last `retentionRevisions` revisions. */
  | { readonly mode: 'revision'; readonly retentionRevisions: number };

const revisionCheckEveryMs = 5 * 60_000;
/** The periodic mode samples the revision this many times per interval. */
const checksPerInterval = 10;

/** Decides when to compact, without any I/O. Call `check` every `checkEveryMs`. */
export class AutoCompaction {
  readonly checkEveryMs: number;
  readonly #policy: AutoCompactionPolicy;
  /** Periodic mode: the revisions sampled within the retention period, oldest first. */
  #samples: number[] = [];
  #lastRevision = 0;
  /**
   * Periodic mode: the earliest time of the next compaction. The first waits for the whole
   * retention period, and later ones for at most an hour.
   */
  #notBeforeMs: number;

  constructor(policy: AutoCompactionPolicy, nowMs: number) {
    this.#policy = policy;
    if (policy.mode === 'revision') {
      assert(policy.retentionRevisions > 0, 'retention');
      this.checkEveryMs = revisionCheckEveryMs;
      this.#notBeforeMs = nowMs;
    } else {
      assert(policy.retentionMs > 0, 'retention');
      this.checkEveryMs = intervalOf(policy.retentionMs) / checksPerInterval;
      this.#notBeforeMs = nowMs + policy.retentionMs;
    }
  }

  /** Returns the revision to compact to now, if any. */
  check(nowMs: number, revision: number): number | undefined {
    const target =
      this.#policy.mode === 'revision'
        ? revision - this.#policy.retentionRevisions
        : this.#oldestSample(this.#policy.retentionMs, revision);
    if (nowMs < this.#notBeforeMs || target <= this.#lastRevision) return undefined;
    return target;
  }

  /** Records that the store is compacted to `revision`, by this member or by a client. */
  onCompacted(nowMs: number, revision: number): void {
    this.#lastRevision = revision;
    if (this.#policy.mode === 'periodic')
      this.#notBeforeMs = nowMs + intervalOf(this.#policy.retentionMs);
  }

  #oldestSample(retentionMs: number, revision: number): number {
    this.#samples.push(revision);
    // Keep the sample from `retentionMs` ago and all later ones, hence the extra one.
    const maxSamples = Math.round(retentionMs / this.checkEveryMs) + 1;
    if (this.#samples.length > maxSamples) this.#samples = this.#samples.slice(-maxSamples);
    return this.#samples[0] ?? 0;
  }
}

function intervalOf(retentionMs: number): number {
  return Math.min(retentionMs, hourMs);
}

export interface CompactableStore {
  readonly isLeading: boolean;
  readonly revision: number;
  compact(revision: number): Promise<unknown>;
}

/**
 * Starts auto-compaction and returns a function that stops it. Every member samples revisions, but
 * only the leader compacts.
 */
export function startAutoCompaction(
  policy: AutoCompactionPolicy,
  clock: Clock,
  store: CompactableStore,
  onError: (error: unknown) => void,
): () => void {
  const state = new AutoCompaction(policy, clock.monotonic());
  const compact = async (target: number): Promise<void> => {
    try {
      await store.compact(target);
    } catch (error) {
      // 'compacted' counts as success. Any other error is retried at the next check.
      if (!(error instanceof StoreError) || error.code !== 'compacted') {
        onError(error);
        return;
      }
    }
    state.onCompacted(clock.monotonic(), target);
  };
  let cancel: () => void = () => undefined;
  const round = (): void => {
    const target = state.check(clock.monotonic(), store.revision);
    if (target !== undefined && store.isLeading) void compact(target);
    cancel = clock.after(state.checkEveryMs, round);
  };
  cancel = clock.after(state.checkEveryMs, round);
  return () => {
    cancel();
  };
}
