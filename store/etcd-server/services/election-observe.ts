// Who leads, over time: the leader there is, each value that he proclaims, then the next one. The line is read as it was when the leader
// before left, so nothing is missed however slowly somebody listens, unless it was compacted away.
import type { KeyRange, KeyValue, KeyValueStore, Revision } from '../../kv.js';
import { isForgotten, lineOf } from './lock-queue.js';

export interface Leader {
  readonly kv: KeyValue;
  /** At which this was so. */
  readonly revision: Revision;
}

/** `at`: as of this revision; 0: now. */
export async function leaderOf(
  store: KeyValueStore,
  line: KeyRange,
  at: Revision = 0,
): Promise<{ readonly kv: KeyValue | undefined; readonly revision: Revision }> {
  const sort = { target: 'create', order: 'ascend' } as const;
  const { kvs, revision } = await store.range({ ...line, revision: at, sort, limit: 1 });
  return { kv: kvs[0], revision: at === 0 ? revision : at };
}

/** Ends with the signal. */
export async function* leadersOf(
  store: KeyValueStore,
  name: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Leader, void> {
  const line = lineOf(name);
  /** When what was told last was written: it is met again where history is forgotten. */
  let told: Revision = 0;
  for (let at: Revision = 0; !signal.aborted;) {
    try {
      const { kv: leader, revision } = await leaderOf(store, line, at);
      if (leader !== undefined && leader.modRevision !== told) {
        yield { kv: leader, revision };
        told = leader.modRevision;
      }
      const watched = leader === undefined ? { ...line, noDelete: true } : { key: leader.key };
      for await (const batch of store.watch({ ...watched, startRevision: revision + 1 }, signal)) {
        const [event] = batch.events;
        if (event === undefined) continue;
        at = batch.revision;
        if (leader === undefined || event.type === 'delete') break;
        yield { kv: event.kv, revision: at };
        told = at;
      }
    } catch (error) {
      if (!isForgotten(error)) throw error;
      at = 0;
    }
  }
}
