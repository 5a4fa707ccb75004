// Streams an election's history: the current leader, each value that it proclaims, then the next
// leader. Candidates are read at the revision where the previous leader left, so a slow observer
// misses nothing unless that revision has been compacted.
import type { KeyRange, KeyValue, KeyValueStore, Revision } from '../../kv.ts';
import { isCompactedError, queueRange } from './lock-queue.ts';

export interface Leader {
  readonly kv: KeyValue;
  /** The revision at which this was the leader's value. */
  readonly revision: Revision;
}

/** Reads the leader at revision `at`, or at the latest revision if `at` is 0. */
export async function readElectionLeader(
  store: KeyValueStore,
  candidates: KeyRange,
  at: Revision = 0,
): Promise<{ readonly kv: KeyValue | undefined; readonly revision: Revision }> {
  const sort = { target: 'create', order: 'ascend' } as const;
  const { kvs, revision } = await store.range({ ...candidates, revision: at, sort, limit: 1 });
  return { kv: kvs[0], revision: at === 0 ? revision : at };
}

/** Yields each change of the leader or its value until `signal` aborts. */
export async function* observeLeaders(
  store: KeyValueStore,
  name: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Leader, void> {
  const candidates = queueRange(name);
  /** The modRevision of the last value yielded. Prevents a duplicate after a compaction. */
  let lastYielded: Revision = 0;
  for (let at: Revision = 0; !signal.aborted;) {
    try {
      const { kv: leader, revision } = await readElectionLeader(store, candidates, at);
      if (leader !== undefined && leader.modRevision !== lastYielded) {
        yield { kv: leader, revision };
        lastYielded = leader.modRevision;
      }
      // Without a leader, wait for a first candidate. Otherwise follow the leader until its key is
      // deleted. In both cases, the outer loop then reads the leader at that revision.
      const watched =
        leader === undefined ? { ...candidates, noDelete: true } : { key: leader.key };
      for await (const batch of store.watch({ ...watched, startRevision: revision + 1 }, signal)) {
        const [event] = batch.events;
        if (event === undefined) continue;
        at = batch.revision;
        if (leader === undefined || event.type === 'delete') break;
        yield { kv: event.kv, revision: at };
        lastYielded = at;
      }
    } catch (error) {
      if (!isCompactedError(error)) throw error;
      at = 0;
    }
  }
}
