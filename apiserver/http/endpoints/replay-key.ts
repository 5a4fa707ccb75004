// Reads the past changes of one key, for the endpoints that serve a history.
import type { KeyValueStore, WatchBatch } from '../../../store/index.ts';

/** Yields the changes after revision `after`, up to and including revision `until`. */
export async function* replayKey(
  store: Pick<KeyValueStore, 'watch'>,
  key: Uint8Array,
  { after, until }: Record<'after' | 'until', number>,
  signal: AbortSignal,
): AsyncGenerator<WatchBatch> {
  // With everything compacted, a watch would report nothing until the next write.
  if (after >= until) return;
  const stop = new AbortController();
  const query = { key, startRevision: after + 1, progress: true };
  try {
    for await (const batch of store.watch(query, AbortSignal.any([signal, stop.signal]))) {
      if (batch.revision <= until) yield batch;
      if (batch.revision >= until) return;
    }
  } finally {
    stop.abort();
  }
}
