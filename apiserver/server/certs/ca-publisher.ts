// Publishes a server's CA certificate or public key to the shared store. The entry is permanent if
// the server has a data directory. Otherwise it is attached to a lease that the server keeps alive.
import { encodeKey } from '../../storage/store-keys.js';
import { pause, StoreError, type Clock, type KeyValueStore } from '../../../store/index.js';

export interface OwnAuthority {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The storage key. */
  readonly key: string;
  /** The PEM data to publish. */
  readonly own: string;
  /** True if the private key is stored in a data directory. */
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
      // If revocation failed, the lease expires on its own.
      if (signal.aborted) return;
      // Publish again if the lease expired during an outage. Other errors are retried next time.
      if (error instanceof StoreError && error.code === 'lease-not-found')
        lease = await putLeased(authority).catch(() => lease);
    }
  }
}
