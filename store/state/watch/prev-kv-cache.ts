// Looks up an event's prevKv for the first watcher that needs it, and shares it with the other
// watchers in the same synchronous run. It is then released, because recent events are retained for
// a long time and their size limit does not count it.
import type { WatchEvent } from '../../kv.ts';
import { recordAt } from '../mvcc/key-index.ts';
import type { Keyspace } from '../mvcc/keyspace.ts';
import type { KeyChange } from '../mvcc/recent-revisions.ts';
import { entryWork } from '../work-meter.ts';

export interface ReadableState {
  readonly keyspace: Keyspace;
  readonly compaction: { readonly revision: number };
}

const largeBytes = 16 * 1024;

export class PrevKvCache {
  #populated: KeyChange[] = [];
  /**
   * Large events stay shared while any watcher holds them, because many may replay the same
   * history.
   */
  readonly #large = new WeakMap<KeyChange, WeakRef<WatchEvent>>();
  #work = 0;

  withPrevKv(change: KeyChange, state: ReadableState): WatchEvent {
    if (change.eventWithPrevious) return change.eventWithPrevious;
    const known = this.#large.get(change)?.deref();
    if (known !== undefined) return known;
    // The first lookup of a synchronous run schedules the release of all of them.
    if (this.#populated.push(change) === 1)
      void Promise.resolve().then(() => {
        this.#release();
      });
    const event = this.#find(change, state);
    const previousBytes = event.prevKv?.value.length ?? 0;
    if (previousBytes >= largeBytes) this.#large.set(change, new WeakRef(event));
    return (change.eventWithPrevious = event);
  }

  /** Returns and resets the work units spent on lookups. */
  takeWork(): number {
    const work = this.#work;
    this.#work = 0;
    return work;
  }

  #release(): void {
    for (const change of this.#populated) change.eventWithPrevious = undefined;
    this.#populated = [];
  }

  #find({ key, event }: KeyChange, { keyspace, compaction }: ReadableState): WatchEvent {
    const { modRevision, version } = event.kv;
    const before = modRevision - 1;
    // A newly created key has no previous value, and a compacted one can no longer be read.
    if ((event.type === 'put' && version === 1) || before < compaction.revision) return event;
    const entry = keyspace.index.get(key);
    const record = entry && recordAt(entry, before);
    if (record === undefined || record.version === 0) return event;
    const prevKv = keyspace.read(record);
    this.#work += entryWork(prevKv.value.length);
    return { ...event, prevKv };
  }
}
