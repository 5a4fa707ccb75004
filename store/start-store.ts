// The `frontdesk/store` entry point: the embedded etcd-compatible store without the API server.
import { setImmediate } from 'node:timers';
import { checkedKv } from './kv-argument-checks.ts';
import type { Clock } from '../runtime/time/clock.ts';
import type { EtcdApi } from './etcd-api.ts';
import {
  aClock,
  aFunction,
  aString,
  strings,
  findInvalidOption,
} from '../runtime/options/option-validation.ts';
import type { KeyValueStore } from './kv.ts';
import { openMember } from './member/open-member.ts';
import { startEtcdApi } from './lazy-imports.ts';

export { StoreError, type StoreErrorCode } from './errors.ts';
export type {
  AlarmType,
  Compare,
  CompareResult,
  DeleteOp,
  GrantedLease,
  isLeaseId,
  KeyRange,
  KeyValue,
  KeyValueStore,
  Lease,
  Op,
  OpResult,
  prefixEnd,
  PutOp,
  RangeOp,
  RangeQuery,
  RangeResult,
  requestIdKey,
  Revision,
  SortTarget,
  StoreStatus,
  Txn,
  TxnOp,
  TxnResult,
  unbounded,
  WatchBatch,
  WatchEvent,
  WatchQuery,
} from './kv.ts';
export type { Clock };

/** Options for {@link startStore}. */
export interface StoreOptions {
  /** The directory for the WAL and the database. By default, the store is in memory. */
  readonly dataDir?: string | undefined;
  /**
   * The URLs on which to serve the etcd 3.6 API (gRPC and JSON). The default, `http://127.0.0.1:0`,
   * selects a free port. An empty array disables the API.
   */
  readonly listenClientUrls?: readonly string[] | undefined;
  /** The clock that drives lease expiry. The default is the system clock. */
  readonly clock?: Clock | undefined;
  /** Returns a uniform number in [0, 1), used for lease IDs. The default is `Math.random`. */
  readonly random?: (() => number) | undefined;
  /**
   * Called when a store with a `dataDir` fails permanently, for example on a disk error or a
   * corrupt WAL. All later calls fail.
   */
  readonly onFatal?: ((error: unknown) => void) | undefined;
}

/** A running store. Stop it with `stop` or `await using`. */
export interface Store {
  /** The first client URL, with its bound port. Empty if the API is disabled. */
  readonly url: string;
  /** In-process access to the same keys that are served at `url`. */
  readonly kv: KeyValueStore;
  /**
   * Deletes all keys and leases. The revision keeps increasing, and open watches see the deletes.
   */
  reset(): Promise<void>;
  /** Stops the listeners and closes the store. It is safe to call more than once. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a single-member etcd-compatible store in this process.
 *
 * @throws TypeError if an option is unknown or has the wrong type.
 * @throws DataDirError if `dataDir` is in use or is not writable.
 * @throws A system error such as EADDRINUSE if a URL cannot be bound.
 * @example
 *   import { startStore } from 'frontdesk/store';
 *   await using store = await startStore();
 *   console.log(store.url); // The endpoint for etcd clients.
 *   const { kvs } = await store.kv.range({ key: new TextEncoder().encode('a') });
 */
export async function startStore(options: StoreOptions = {}): Promise<Store> {
  const { dataDir, clock, onFatal = () => undefined, ...others } = options;
  // oxlint-disable-next-line frontdesk/deterministic -- composition of the store
  const { listenClientUrls = ['http://127.0.0.1:0'], random = Math.random, ...unknown } = others;
  // A typo such as `datadir` would otherwise silently create an in-memory store.
  for (const name of Object.keys(unknown)) throw new TypeError(`unknown option: ${name}`);
  const invalid = findInvalidOption(options, optionTypes);
  if (invalid !== undefined) throw new TypeError(invalid.message);
  const member = await openMember({
    ...(dataDir !== undefined && { dataDir }),
    ...(clock && { clock }),
    clientUrls: [],
    random,
    onFatal,
  });
  let api: EtcdApi | undefined;
  const close = async (): Promise<void> => {
    await api?.close(graceMs);
    await member.close();
    // Node releases closed handles at the end of an event-loop iteration.
    await new Promise(setImmediate);
  };
  try {
    if (listenClientUrls.length > 0) {
      api = await startEtcdApi(member, { listenClientUrls, random, ...(clock && { clock }) });
      await member.publishClientUrls(api.urls);
    }
  } catch (error) {
    await close();
    throw error;
  }
  let closed: Promise<void> | undefined;
  const stop = (): Promise<void> => (closed ??= close());
  return {
    url: api?.urls[0] ?? '',
    kv: checkedKv(member.store),
    reset: async () => {
      await member.reset();
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

const graceMs = 100;

const optionTypes = {
  dataDir: aString,
  listenClientUrls: strings,
  clock: aClock,
  random: aFunction,
  onFatal: aFunction,
};
