// frontdesk/store: the embedded etcd alone, for programs. What clients of etcd need is at `url`; the program itself needs no
// client. Read next: kv.ts, what the store does; member/open-member.ts.
import { setImmediate } from 'node:timers';
import { checkedKv } from './kv-argument-checks.js';
import type { Clock } from '../runtime/clock.js';
import type { EtcdApi } from './etcd-api.js';
import { aClock, aFunction, aString, strings, wrongOption } from '../runtime/option-validation.js';
import type { KeyValueStore } from './kv.js';
import { openMember } from './member/open-member.js';
import { startEtcdApi } from './lazy-imports.js';

export { StoreError, type StoreErrorCode } from './errors.js';
export type * from './kv.js';
export type { Clock };

export interface StoreOptions {
  /** Where the log and the tables are kept. Default: nowhere, the store is in memory. */
  readonly dataDir?: string | undefined;
  /** Where etcd's API (3.6, gRPC and JSON) is served. Default: `http://127.0.0.1:0`, any free port. Empty: nowhere. */
  readonly listenClientUrls?: readonly string[] | undefined;
  /** The time that leases go by. */
  readonly clock?: Clock | undefined;
  /** Uniform in [0, 1): ids of leases. */
  readonly random?: (() => number) | undefined;
  /** Hears why the store of a dataDir can go on no more: a disk that fails, a log that is broken. All calls fail then. */
  readonly onFatal?: ((error: unknown) => void) | undefined;
}

export interface Store {
  /** The first of listenClientUrls, with its port; empty: there is none. */
  readonly url: string;
  /** The same keys, without a socket. */
  readonly kv: KeyValueStore;
  /** Removes all keys and leases. Revisions go on, and open watches hear of each key that goes. */
  reset(): Promise<void>;
  /** May be called again. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** Rejects with TypeError (an option that there is not, or of another type), DataFolderError (somebody else has dataDir open) or the system's error for an address that cannot be had. */
export async function startStore(options: StoreOptions = {}): Promise<Store> {
  const { dataDir, clock, onFatal = () => undefined, ...others } = options;
  // eslint-disable-next-line no-restricted-syntax -- composition of the store
  const { listenClientUrls = ['http://127.0.0.1:0'], random = Math.random, ...unknown } = others;
  // `datadir` would be a store in memory.
  for (const name of Object.keys(unknown)) throw new TypeError(`unknown option: ${name}`);
  const wrong = wrongOption(options, wanted);
  if (wrong !== undefined) throw new TypeError(wrong.message);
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
    // Node lets go of what is closed at the end of a turn.
    await new Promise(setImmediate);
  };
  try {
    if (listenClientUrls.length > 0) {
      api = await startEtcdApi(member, { listenClientUrls, random, ...(clock && { clock }) });
      await member.tellClientUrls(api.urls);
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

const wanted = {
  dataDir: aString,
  listenClientUrls: strings,
  clock: aClock,
  random: aFunction,
  onFatal: aFunction,
};
