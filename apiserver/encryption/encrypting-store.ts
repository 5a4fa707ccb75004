// A store decorator that implements encryption at rest. Clients that read the underlying store,
// through the etcd API or /inspect, see ciphertext.
import {
  largeObjectBytes,
  yieldToEventLoop,
  yieldIfOverBudget,
} from '../../runtime/scheduler/yield.ts';
import { StoreDecorator } from '../storage/store-decorator.ts';
import type { DecryptingStore } from '../storage/decryption-state.ts';
import { decodeKey } from '../storage/keys.ts';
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
} from '../../store/index.ts';
import {
  decryptValue,
  encryptValue,
  type EncryptionKeyLookup,
  type EncryptedResource,
} from './value-transformer.ts';

export interface EncryptionDeps {
  /** Returns the current keys, which change when the configuration is reloaded. */
  readonly keys: () => EncryptionKeyLookup;
  /** Returns undefined for keys that do not hold API objects. */
  readonly resourceOf: (storeKey: string) => EncryptedResource | undefined;
  /** Throws if objects of the resource must not be written with the current keys. */
  readonly checkWrite?: (resource: EncryptedResource) => void;
  /** Returns true while there are no keys, so that values can pass without a lookup. */
  readonly isOff?: () => boolean;
}

export class EncryptingStore extends StoreDecorator implements DecryptingStore {
  readonly #encryption: EncryptionDeps;

  constructor(store: KeyValueStore, encryption: EncryptionDeps) {
    super(store);
    this.#encryption = encryption;
  }

  override async range(query: RangeQuery): Promise<RangeResult> {
    const result = await this.store.range(query);
    return this.#isOff ? result : this.#decryptRange(result);
  }

  /** Value comparisons are not translated, because encryption is not deterministic. */
  override async txn(txn: Txn): Promise<TxnResult> {
    const result = await this.store.txn(this.#isOff ? txn : this.#encryptTxn(txn));
    return this.#isOff ? result : this.#decryptTxn(result);
  }

  override async *watch(query: WatchQuery, signal: AbortSignal): AsyncGenerator<WatchBatch> {
    for await (const batch of this.store.watch(query, signal))
      yield this.#isOff ? batch : this.#decryptBatch(batch);
  }

  /** Returns the plaintext of a value, or the value itself if it cannot be decrypted. */
  decrypt({ key, value }: KeyValue): Uint8Array {
    const resource = this.#resourceOf(key);
    return resource === undefined
      ? value
      : decryptValue(this.#encryption.keys()(resource), value, key);
  }

  get #isOff(): boolean {
    return this.#encryption.isOff?.() === true;
  }

  #encryptTxn(txn: Txn): Txn {
    const success = txn.success.map((op) => this.#encryptOp(op));
    const failure = txn.failure.map((op) => this.#encryptOp(op));
    return { ...txn, success, failure };
  }

  #encryptOp(op: Op): Op {
    if (op.type === 'txn') return { ...op, txn: this.#encryptTxn(op.txn) };
    if (op.type !== 'put') return op;
    const resource = this.#resourceOf(op.key);
    if (resource === undefined) return op;
    this.#encryption.checkWrite?.(resource);
    return { ...op, value: encryptValue(this.#encryption.keys()(resource), op.value, op.key) };
  }

  async #decryptTxn(result: TxnResult): Promise<TxnResult> {
    const responses: OpResult[] = [];
    for (const response of result.responses) responses.push(await this.#decryptResult(response));
    return { ...result, responses };
  }

  async #decryptResult(result: OpResult): Promise<OpResult> {
    if (result.type === 'txn') return { type: 'txn', ...(await this.#decryptTxn(result)) };
    if (result.type === 'range') return { type: 'range', ...(await this.#decryptRange(result)) };
    return result;
  }

  async #decryptRange(result: RangeResult): Promise<RangeResult> {
    const kvs: KeyValue[] = [];
    for (const kv of result.kvs) kvs.push(await this.#decryptKv(kv));
    return { ...result, kvs };
  }

  async #decryptBatch(batch: WatchBatch): Promise<WatchBatch> {
    const events: WatchEvent[] = [];
    for (const event of batch.events) events.push(await this.#decryptEvent(event));
    return { ...batch, events };
  }

  async #decryptEvent(event: WatchEvent): Promise<WatchEvent> {
    const { kv, prevKv } = event;
    const decrypted = event.type === 'put' ? { ...event, kv: await this.#decryptKv(kv) } : event;
    return prevKv === undefined
      ? decrypted
      : { ...decrypted, prevKv: await this.#decryptKv(prevKv) };
  }

  /** Skips empty values, which keys-only reads return. */
  async #decryptKv(kv: KeyValue): Promise<KeyValue> {
    if (kv.value.length === 0) return kv;
    const resource = this.#resourceOf(kv.key);
    if (resource === undefined) return kv;
    // Yield so that decrypting a large range does not block the event loop.
    const { length } = kv.value;
    await (yieldIfOverBudget(length) ??
      (length > largeObjectBytes ? yieldToEventLoop() : undefined));
    const currentKeys = (): ReturnType<EncryptionKeyLookup> => this.#encryption.keys()(resource);
    return { ...kv, value: decryptValue(currentKeys(), kv.value, kv.key, currentKeys) };
  }

  #resourceOf(key: Uint8Array): EncryptedResource | undefined {
    return this.#encryption.resourceOf(decodeKey(key));
  }
}
