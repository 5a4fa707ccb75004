// Publishes a server's CA certificate or public key to the shared store. The entry is permanent if
// the server has a data directory. Otherwise it is attached to a lease that the server keeps alive.
import { encodeUtf8 } from '../../../runtime/utf8.js';
import { encodeKey } from '../../../apiserver/storage/keys.js';
import { sleep, type Clock } from '../../../runtime/clock.js';
import { StoreError, type KeyValueStore } from '../../../store/index.js';

export interface PublishOptions {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly key: string;
  readonly pem: string;
  /** True if the private key is stored in a data directory. */
  readonly isPersistent: boolean;
  /** Called when the lease cannot be kept alive, which is retried. */
  readonly onError: (error: unknown) => void;
}

const ttlSeconds = 60;
const renewIntervalMs = 20_000;

export async function publishPem(options: PublishOptions): Promise<void> {
  if (options.isPersistent) await putIfAbsent(options, 0n);
  else void keepAlive(options, await putLeased(options));
}

async function putIfAbsent(options: PublishOptions, lease: bigint): Promise<void> {
  const { store, pem } = options;
  const key = encodeKey(options.key);
  await store.txn({
    compare: [{ key, target: 'create', result: 'equal', number: 0 }],
    success: [{ type: 'put', key, value: encodeUtf8(pem), lease }],
    failure: [],
  });
}

async function putLeased(options: PublishOptions): Promise<bigint> {
  const { id } = await options.store.grantLease(ttlSeconds);
  await putIfAbsent(options, id);
  return id;
}

async function keepAlive(options: PublishOptions, initialLease: bigint): Promise<void> {
  const { store, clock, signal } = options;
  let lease = initialLease;
  for (;;) {
    await sleep(clock, renewIntervalMs, signal);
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
        lease = (await putLeased(options).catch(options.onError)) ?? lease;
      else options.onError(error);
    }
  }
}
