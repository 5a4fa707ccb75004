// Compacts the store's history as kube-apiserver does: every five minutes by default, up to the
// revision of the previous round. Older watches and continue tokens then get 410 Gone. API servers
// that share a store coordinate through `compact_rev_key`: the one that increments the key's
// version performs the round.
import { encodeUtf8 } from '../runtime/text/utf8.ts';
import { StoreError, type KeyValueStore, type Revision } from '../store/index.ts';
import { isStoreFull } from '../apiserver/storage/store-errors.ts';
import { stopOnAbort } from './framework/leader-election.ts';
import type { ControllerContext } from './framework/types.ts';

export const defaultCompactionIntervalMs = 5 * 60_000;

/** The key that kube-apiserver uses, outside /registry. Its value is the revision to compact to. */
const compactRevKey = encodeUtf8('compact_rev_key');

interface Round {
  /** The key's version, which counts the rounds so far. */
  readonly number: number;
  /** The revision that the next round compacts to. */
  readonly revision: Revision;
}

/** Starts periodic compaction. An interval of 0 disables it. */
export function startCompactor(
  store: KeyValueStore,
  { clock, signal, report }: Pick<ControllerContext, 'clock' | 'signal' | 'report'>,
  intervalMs: number = defaultCompactionIntervalMs,
): void {
  if (intervalMs === 0) return;
  let last: Round = { number: 0, revision: 0 };
  let cancel = (): void => undefined;
  const round = async (): Promise<void> => {
    try {
      const { next, target } = await claimRound(store, last).catch((error: unknown) => {
        if (!isStoreFull(error)) throw error;
        return unclaimedRound(store, last);
      });
      // Saved before compacting, so that one failed compaction does not block all later ones.
      last = next;
      if (target > 0) await store.compact(target);
    } catch (error) {
      const isAlreadyCompacted = error instanceof StoreError && error.code === 'compacted';
      if (!isAlreadyCompacted) report(error);
    }
    if (!signal.aborted) schedule();
  };
  const schedule = (): void => {
    cancel = clock.after(intervalMs, () => void round());
  };
  stopOnAbort(signal, () => {
    cancel();
  });
  void round();
}

/**
 * Tries to claim the next round. `target` is the revision to compact to, or 0 in the first round or
 * if another server claimed it.
 */
async function claimRound(
  store: KeyValueStore,
  { number, revision: lastRoundRevision }: Round,
): Promise<{ next: Round; target: Revision }> {
  const key = compactRevKey;
  const { succeeded, revision, responses } = await store.txn({
    compare: [{ key, target: 'version', result: 'equal', number }],
    success: [{ type: 'put', key, value: encodeUtf8(String(lastRoundRevision)) }],
    failure: [{ type: 'range', key }],
  });
  if (succeeded) return { next: { number: number + 1, revision }, target: lastRoundRevision };
  const [current] = responses;
  const version = current?.type === 'range' ? (current.kvs[0]?.version ?? 0) : 0;
  return { next: { number: version, revision }, target: 0 };
}

/**
 * A full store rejects the claim, and only compaction frees its space. The target is still one
 * interval old, so it does no harm if several servers compact.
 */
async function unclaimedRound(
  store: KeyValueStore,
  last: Round,
): Promise<{ next: Round; target: Revision }> {
  const { revision } = await store.range({ key: compactRevKey });
  return { next: { number: last.number, revision }, target: last.revision };
}
