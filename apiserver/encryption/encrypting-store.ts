// A store decorator that implements encryption at rest. Clients that read the underlying store,
// through the etcd API or /inspect, see ciphertext.
import { largeBytes, laterTurn, shareTurn } from '../../runtime/scheduler/yield.js';
import { StoreAround } from '../storage/store-decorator.js';
import type { DecryptingStore } from '../storage/decryption-state.js';
import { decodeKey } from '../storage/store-keys.js';
import type {
  KeyValue,
  KeyValueStore,
  Op,
  OpResult,
  RangeQuery,
  RangeResult,
  Txn,
  TxnResult,
  WatchBatch,
  WatchEvent,
  WatchQuery,
} from '../../store/index.js';
import {
  openValue,
  sealValue,
  type KeysOfResource,
  type SealedResource,
} from './value-transformer.js';

export interface Sealing {
  /** Returns the current keys, which change when the configuration is reloaded. */
  readonly keys: () => KeysOfResource;
  /** Returns undefined for keys that do not hold API objects. */
  readonly resourceOf: (storeKey: string) => SealedResource | undefined;
}

export class SealedStore extends StoreAround implements DecryptingStore {
  readonly #sealing: Sealing;

  constructor(store: KeyValueStore, sealing: Sealing) {
    super(store);
    this.#sealing = sealing;
  }

  override async range(query: RangeQuery): Promise<RangeResult> {
    return this.#openRange(await this.store.range(query));
  }

  /** Value comparisons are not translated, because encryption is not deterministic. */
  override async txn(txn: Txn): Promise<TxnResult> {
    const success = txn.success.map((op) => this.#seal(op));
    const failure = txn.failure.map((op) => this.#seal(op));
    return this.#openTxn(await this.store.txn({ ...txn, success, failure }));
  }

  override async *watch(query: WatchQuery, signal: AbortSignal): AsyncGenerator<WatchBatch> {
    for await (const batch of this.store.watch(query, signal)) {
      const events: WatchEvent[] = [];
      for (const event of batch.events) events.push(await this.#openEvent(event));
      yield { ...batch, events };
    }
  }

  /** Returns the plaintext of a value, or the value itself if it cannot be decrypted. */
  decrypt({ key, value }: KeyValue): Uint8Array {
    const resource = this.#resourceOf(key);
    return resource === undefined ? value : openValue(this.#sealing.keys()(resource), value, key);
  }

  #seal(op: Op): Op {
    if (op.type !== 'put') return op;
    const resource = this.#resourceOf(op.key);
    if (resource === undefined) return op;
    return { ...op, value: sealValue(this.#sealing.keys()(resource), op.value, op.key) };
  }

  async #openTxn(result: TxnResult): Promise<TxnResult> {
    const responses: OpResult[] = [];
    for (const response of result.responses)
      responses.push(
        response.type === 'range'
          ? { ...response, kvs: await this.#openAll(response.kvs) }
          : response,
      );
    return { ...result, responses };
  }

  async #openRange(result: RangeResult): Promise<RangeResult> {
    return { ...result, kvs: await this.#openAll(result.kvs) };
  }

  async #openAll(kvs: readonly KeyValue[]): Promise<KeyValue[]> {
    const opened: KeyValue[] = [];
    for (const kv of kvs) opened.push(await this.#open(kv));
    return opened;
  }

  async #openEvent(event: WatchEvent): Promise<WatchEvent> {
    const { kv, prevKv } = event;
    const opened = event.type === 'put' ? { ...event, kv: await this.#open(kv) } : event;
    return prevKv === undefined ? opened : { ...opened, prevKv: await this.#open(prevKv) };
  }

  /** Skips empty values, which keys-only reads return. */
  async #open(kv: KeyValue): Promise<KeyValue> {
    if (kv.value.length === 0) return kv;
    const resource = this.#resourceOf(kv.key);
    if (resource === undefined) return kv;
    // Yield so that decrypting a large range does not block the event loop.
    const { length } = kv.value;
    await (shareTurn(length) ?? (length > largeBytes ? laterTurn() : undefined));
    const keysNow = (): ReturnType<KeysOfResource> => this.#sealing.keys()(resource);
    return { ...kv, value: openValue(keysNow(), kv.value, kv.key, keysNow) };
  }

  #resourceOf(key: Uint8Array): SealedResource | undefined {
    return this.#sealing.resourceOf(decodeKey(key));
  }
}
