// Copies the requests and writes of a cluster, so that a report can be made after it has stopped.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import type { Author } from '../../apiserver/storage/revision-timeline.js';
import { decodeUtf8, encodeUtf8 } from '../../runtime/utf8.js';
import { prefixEnd, type KeyValueStore, type WatchEvent } from '../../store/index.js';
import type { ResourceOfKey } from '../viewer-permissions.js';

export interface RecordedWrite {
  readonly key: string;
  readonly revision: number;
  readonly type: 'created' | 'updated' | 'deleted';
  readonly resource: NonNullable<ReturnType<ResourceOfKey>>;
  readonly author: Author | undefined;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

/** It holds the values of Secrets, and must reach a file or a page only through `buildReport`. */
export interface Recording {
  readonly requests: readonly RequestRecord[];
  readonly writes: readonly RecordedWrite[];
  /** Each version of each Secret that the store still has. */
  readonly secrets: readonly Uint8Array[];
  readonly isLogFull: boolean;
  readonly omissions: readonly string[];
}

export interface RecordingSource {
  readonly store: KeyValueStore;
  readonly keyRoot: string;
  readonly resourceOf: ResourceOfKey;
  readonly authorOf: (revision: number) => Author | undefined;
  readonly requests: readonly RequestRecord[];
  /** The revision and the ID of the last request before the recorded period. */
  readonly start: { readonly revision: number; readonly lastId: number };
}

const maxRevisions = 10_000;

export async function record(source: RecordingSource): Promise<Recording> {
  const { store, keyRoot, requests, start } = source;
  const { compactRevision, revision: last } = await store.status();
  const oldest = Math.max(compactRevision, 1);
  const first = Math.max(start.revision + 1, oldest, last - maxRevisions + 1);
  const writes: RecordedWrite[] = [];
  for await (const { type, kv, prevKv } of readEvents(store, `${keyRoot}/`, first, last)) {
    const key = decodeUtf8(kv.key);
    const resource = source.resourceOf(key);
    if (resource === undefined) continue;
    writes.push({
      key,
      revision: kv.modRevision,
      type: type === 'delete' ? 'deleted' : kv.version === 1 ? 'created' : 'updated',
      resource,
      author: source.authorOf(kv.modRevision),
      before: prevKv?.value,
      after: type === 'put' ? kv.value : undefined,
    });
  }
  const secretsPrefix = `${keyRoot}/secrets/`;
  const { kvs } = await store.range(rangeOf(secretsPrefix));
  const secrets = kvs.map(({ value }) => value);
  for await (const { prevKv } of readEvents(store, secretsPrefix, oldest, last))
    if (prevKv) secrets.push(prevKv.value);

  const received = (requests.at(-1)?.id ?? 0) - start.lastId;
  const dropped = received - requests.filter(({ id }) => id > start.lastId).length;
  const omissions = [
    ...(dropped > 0 ? [`The log is full, and lacks the first ${dropped} requests.`] : []),
    ...(first > start.revision + 1 ? [`Changes before revision ${first} are left out.`] : []),
  ];
  return { requests, writes, secrets, isLogFull: dropped > 0, omissions };
}

function rangeOf(prefix: string): { key: Uint8Array; end: Uint8Array } {
  const key = encodeUtf8(prefix);
  return { key, end: prefixEnd(key) };
}

async function* readEvents(
  store: KeyValueStore,
  prefix: string,
  first: number,
  last: number,
): AsyncGenerator<WatchEvent> {
  if (first > last) return;
  const stop = new AbortController();
  const query = { ...rangeOf(prefix), startRevision: first, prevKv: true, progress: true };
  try {
    for await (const { revision, events } of store.watch(query, stop.signal)) {
      if (revision <= last) yield* events;
      if (revision >= last) return;
    }
  } finally {
    stop.abort();
  }
}
