// Builds the result of a write, with the bytes of its response.
import assert from 'node:assert/strict';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { WatchCache } from './cache/watch-cache-manager.ts';
import type { Mutation, StoredObject, WriteResult } from './storage-types.ts';
import type { StorageVersion } from './storage-version.ts';

interface ResultDeps {
  readonly cache: WatchCache;
  readonly storageVersion: StorageVersion;
}

interface StoredValue {
  readonly key: string;
  readonly value: Uint8Array;
}

/** Serializes lazily, because controllers often ignore the response. */
export class CommittedResult implements WriteResult {
  readonly type: WriteResult['type'];
  readonly object: KubeObject;
  readonly revision: number;
  readonly #cache: WatchCache;
  readonly #stored: StoredValue | undefined;
  #bytes: Uint8Array | undefined;

  /** Pass `stored` if the response is the stored value with a resourceVersion. */
  constructor(
    cache: WatchCache,
    type: WriteResult['type'],
    object: KubeObject,
    revision: number,
    stored?: StoredValue,
  ) {
    this.type = type;
    this.object = object;
    this.revision = revision;
    this.#cache = cache;
    this.#stored = stored;
  }

  get bytes(): Uint8Array {
    return (this.#bytes ??= this.#serialize());
  }

  /** The object that `bytes` encodes, if it is available without parsing. */
  get decoded(): KubeObject | undefined {
    return this.#stored && this.#cache.kind.codec.toServedObject(this.object, this.revision);
  }

  #serialize(): Uint8Array {
    const { codec, prefix } = this.#cache.kind;
    if (this.#stored === undefined) return codec.print(this.object, this.revision);
    const entry = this.#cache.at(this.#stored.key.slice(prefix.length));
    if (entry?.revision === this.revision) {
      if (entry.computedBytes !== undefined) return entry.computedBytes;
      // A watcher that is behind will need the entry's bytes, and then shares their encoding.
      if (this.#cache.watcherCount > 0 && this.decoded !== undefined) return entry.bytes;
    }
    return codec.spliceResourceVersion(this.#stored.value, this.revision);
  }
}

export function unchangedResult(
  { cache, storageVersion }: ResultDeps,
  current: StoredObject | undefined,
): WriteResult {
  assert(current !== undefined, 'only an existing object can stay unchanged');
  const { codec } = cache.kind;
  const { object, revision, value } = current;
  const bytes = storageVersion.usesWebhook
    ? codec.print(object, revision)
    : codec.toServedBytes(value, revision);
  return { type: 'unchanged', bytes, object, revision };
}

/** Returns what a read would show if the mutation were committed, with the old resourceVersion. */
export function dryRunResult(
  { cache, storageVersion }: ResultDeps,
  current: StoredObject | undefined,
  mutation: Mutation,
): WriteResult {
  const { codec } = cache.kind;
  const object = storageVersion.usesWebhook ? mutation.object : codec.roundTrip(mutation.object);
  codec.form.pruneOtherVersions?.(object);
  if (current === undefined) codec.completeNew(object, 0);
  const revision = current?.revision;
  const bytes = codec.print(object, revision);
  if (mutation.type === 'delete') return { type: 'deleted', bytes, object, revision };
  return { type: current === undefined ? 'created' : 'updated', bytes, object, revision };
}
