// Publishes a server's authority, or another text of its own, to those that share its store. A server with a folder comes back
// with the same one, so it stays. Without a folder it ends with the process: it is bound to a lease, which the server keeps as
// long as it lives.
import { encodeKey } from '../../storage/store-keys.js';
import { pause, StoreError, type Clock, type KeyValueStore } from '../../../store/index.js';

export interface OwnAuthority {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Where it lies in the store. */
  readonly key: string;
  /** PEM. */
  readonly own: string;
  /** Its key is in a folder. */
  readonly isKept: boolean;
}

const ttlSeconds = 60;
const renewEveryMs = 20_000;

export async function publishAuthority(authority: OwnAuthority): Promise<void> {
  if (authority.isKept) await put(authority, 0n);
  else void keepAlive(authority, await putLeased(authority));
}

async function put(authority: OwnAuthority, lease: bigint): Promise<void> {
  const { store, own } = authority;
  const key = encodeKey(authority.key);
  await store.txn({
    compare: [{ key, target: 'create', result: 'equal', number: 0 }],
    success: [{ type: 'put', key, value: new TextEncoder().encode(own), lease }],
    failure: [],
  });
}

async function putLeased(authority: OwnAuthority): Promise<bigint> {
  const { id } = await authority.store.grantLease(ttlSeconds);
  await put(authority, id);
  return id;
}

async function keepAlive(authority: OwnAuthority, first: bigint): Promise<void> {
  const { store, clock, signal } = authority;
  let lease = first;
  for (;;) {
    await pause(clock, renewEveryMs, signal);
    try {
      if (signal.aborted) {
        await store.revokeLease(lease);
        return;
      }
      await store.keepLeaseAlive(lease);
    } catch (error) {
      // Else it expires by itself.
      if (signal.aborted) return;
      // The store was away for longer than the lease holds; or it still is, and the next time tells.
      if (error instanceof StoreError && error.code === 'lease-not-found')
        lease = await putLeased(authority).catch(() => lease);
    }
  }
}
