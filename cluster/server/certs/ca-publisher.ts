// Publishes a server's CA certificate or public key to the shared store. The entry is permanent if
// the server has a data directory. Otherwise it is attached to a lease that the server keeps alive.
//
// An entry that any server has withdrawn is always attached to a lease. Members share their CA, and
// one that still has a stolen key may be removed or lose its disk before it withdraws that key itself.
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { encodeKey } from '../../../apiserver/storage/keys.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import { StoreError, type Compare, type KeyValueStore, type Txn } from '../../../store/index.ts';

export interface PublishOptions {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly key: string;
  /** The storage key that exists if the entry has been withdrawn. */
  readonly withdrawalMarker: string;
  readonly pem: string;
  /** True if the private key is stored in a data directory. */
  readonly isPersistent: boolean;
  /** Returns true once the entry's lease must end, although the server goes on. */
  readonly isReplaced: () => boolean;
  /** Called when the lease cannot be kept alive, which is retried. */
  readonly onError: (error: unknown) => void;
}

const ttlSeconds = 60;
const renewIntervalMs = 20_000;

export async function publishPem(options: PublishOptions): Promise<void> {
  const isPermanent = options.isPersistent && (await putUnlessWithdrawn(options));
  if (!isPermanent) void keepAlive(options, await putLeased(options));
}

const isAbsent = (key: string): Compare => ({
  key: encodeKey(key),
  target: 'create',
  result: 'equal',
  number: 0,
});

const putIfAbsent = ({ key, pem }: PublishOptions, lease: bigint): Txn => ({
  compare: [isAbsent(key)],
  success: [{ type: 'put', key: encodeKey(key), value: encodeUtf8(pem), lease }],
  failure: [],
});

/** Resolves to false if the entry has been withdrawn. */
async function putUnlessWithdrawn(options: PublishOptions): Promise<boolean> {
  const { succeeded } = await options.store.txn({
    compare: [isAbsent(options.withdrawalMarker)],
    success: [{ type: 'txn', txn: putIfAbsent(options, 0n) }],
    failure: [],
  });
  return succeeded;
}

async function putLeased(options: PublishOptions): Promise<bigint> {
  const { id } = await options.store.grantLease(ttlSeconds);
  await options.store.txn(putIfAbsent(options, id));
  return id;
}

async function keepAlive(options: PublishOptions, initialLease: bigint): Promise<void> {
  const { store, clock, signal } = options;
  const hasEnded = (): boolean => signal.aborted || options.isReplaced();
  let lease = initialLease;
  for (;;) {
    await sleep(clock, renewIntervalMs, signal);
    try {
      if (hasEnded()) {
        await store.revokeLease(lease);
        return;
      }
      await store.keepLeaseAlive(lease);
    } catch (error) {
      // If revocation failed, the lease expires on its own.
      if (hasEnded()) return;
      // Publish again if the lease expired during an outage. Other errors are retried next time.
      if (error instanceof StoreError && error.code === 'lease-not-found')
        lease = (await putLeased(options).catch(options.onError)) ?? lease;
      else options.onError(error);
    }
  }
}
