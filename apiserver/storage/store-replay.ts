// Replays a kind's changes from the store's MVCC history once the in-memory history has evicted
// them. Throws StoreError 'compacted' if the store has compacted them too.
import { StoredEntry, type EntryReader } from './cache/entry.ts';
import { Change } from './cache/event-history.ts';
import { decodeKey, encodeKey } from './keys.ts';
import { prefixEnd, StoreError, type KeyValueStore, type WatchEvent } from '../../store/index.ts';

export interface ReplaySource {
  readonly store: KeyValueStore;
  readonly prefix: string;
  readonly reader: EntryReader;
  /** Lets pages with the same events share the resulting changes, and their encodings. */
  readonly shared: WeakMap<WatchEvent, Change>;
}

/** Every change up to `revision` has been delivered with this batch. */
interface ReplayedBatch {
  readonly changes: readonly Change[];
  readonly revision: number;
}

export async function* replayFromStore(
  source: ReplaySource,
  after: number,
  signal: AbortSignal,
): AsyncGenerator<ReplayedBatch> {
  const key = encodeKey(source.prefix);
  // Some versions of etcd drop a delete at the revision of a compaction, without an error
  // (etcd-io/etcd#18089). A watch that starts one revision earlier is told of that compaction.
  const startRevision = source.store.isRemote ? Math.max(1, after) : after + 1;
  const query = { key, end: prefixEnd(key), startRevision, prevKv: true, progress: true };
  const own = new AbortController();
  const all = AbortSignal.any([signal, own.signal]);
  try {
    for await (const batch of source.store.watch(query, all)) {
      if (batch.revision <= after) continue;
      const changes = batch.events.map((event) => sharedChange(source, event));
      yield { changes, revision: batch.revision };
    }
  } finally {
    own.abort();
  }
}

function sharedChange(source: ReplaySource, event: WatchEvent): Change {
  const known = source.shared.get(event);
  if (known !== undefined) return known;
  const change = toChange(source, event);
  source.shared.set(event, change);
  return change;
}

function toChange({ prefix, reader }: ReplaySource, { type, kv, prevKv }: WatchEvent): Change {
  // A compaction at the event's revision keeps the event, but not the state before it. That state
  // decides what a selector sees, and is the object of a DELETED event.
  const existedBefore = type === 'delete' || kv.version > 1;
  if (existedBefore && prevKv === undefined)
    throw new StoreError('compacted', { compactRevision: kv.modRevision });
  const key = decodeKey(kv.key);
  const before =
    prevKv === undefined
      ? undefined
      : new StoredEntry(reader, key, prevKv.modRevision, prevKv.value);
  const after = type === 'put' ? new StoredEntry(reader, key, kv.modRevision, kv.value) : undefined;
  const at = { revision: kv.modRevision, path: key.slice(prefix.length) };
  return new Change(reader.codec, at, before, after);
}
