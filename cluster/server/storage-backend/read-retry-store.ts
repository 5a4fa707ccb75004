// Retries reads that fail because the leader changed, as etcd's client does. Writes are not
// retried, because a failed write may have been committed. Startup steps are idempotent, so they
// are retried as a whole.
import { StoreDecorator } from '../../../apiserver/storage/store-decorator.ts';
import { WatchesSuspendedError } from '../../../apiserver/storage/store-errors.ts';
import type { NoLeaderTimeout } from './no-leader-timeout.ts';
import {
  StoreError,
  abortSignalKey,
  isReadOnly,
  type KeyValueStore,
  type RangeQuery,
  type RangeResult,
  type StoreErrorCode,
  type Txn,
  type TxnResult,
} from '../../../store/index.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';

const maxAttempts = 5;
const retryDelayMs = 200;
const transientCodes: readonly StoreErrorCode[] = [
  'leader-changed',
  'no-leader',
  'not-leader',
  'timeout',
  'timeout-leader-lost',
];

export class ReadRetryStore extends StoreDecorator {
  readonly #noLeaderTimeout: Pick<NoLeaderTimeout, 'run'>;

  constructor(store: KeyValueStore, noLeaderTimeout: Pick<NoLeaderTimeout, 'run'>) {
    super(store);
    this.#noLeaderTimeout = noLeaderTimeout;
  }

  override range(query: RangeQuery): Promise<RangeResult> {
    // A serializable read is served locally and needs no leader.
    if (query.linearizable === false) return this.store.range(query);
    return this.#noLeaderTimeout.run(() => retryRead(() => this.store.range(query)));
  }

  override txn(txn: Txn): Promise<TxnResult> {
    return this.#noLeaderTimeout.run((signal) =>
      isReadOnly(txn)
        ? retryRead(() => this.store.txn(txn))
        : this.store.txn({ ...txn, [abortSignalKey]: signal }),
    );
  }
}

async function retryRead<T>(read: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await read();
    } catch (error) {
      const isChange = error instanceof StoreError && error.code === 'leader-changed';
      if (!isChange || tries >= maxAttempts) throw error;
    }
  }
}

/**
 * Retries a startup step while the store is unavailable or overloaded. A write that failed may have
 * been committed, so the step must be idempotent. Rejects on any other error or when `signal` aborts.
 */
export async function retryUntilStoreAvailable<T>(
  step: () => Promise<T>,
  clock: Clock,
  signal: AbortSignal,
): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      const isRetryable =
        isTransientStoreError(error) ||
        storeCodeOf(error) === 'too-many-requests' ||
        error instanceof WatchesSuspendedError;
      if (signal.aborted || !isRetryable) throw error;
      await sleep(clock, retryDelayMs);
      signal.throwIfAborted();
    }
  }
}

/** Accepts a StoreError, or an API error that wraps one. */
export function isTransientStoreError(error: unknown): boolean {
  const code = storeCodeOf(error);
  return code !== undefined && transientCodes.includes(code);
}

function storeCodeOf(error: unknown): StoreErrorCode | undefined {
  const found = error instanceof Error && !(error instanceof StoreError) ? error.cause : error;
  return found instanceof StoreError ? found.code : undefined;
}
