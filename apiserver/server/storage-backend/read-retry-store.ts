// Retries reads that fail because the leader changed, as etcd's client does. Writes are not
// retried, because a failed write may have been committed. Startup steps are idempotent, so they
// are retried as a whole.
import { StoreAround } from '../../storage/store-decorator.js';
import type { LeaderPatience } from './no-leader-timeout.js';
import {
  StoreError,
  type Clock,
  type KeyValueStore,
  type RangeQuery,
  type RangeResult,
  type StoreErrorCode,
  type Txn,
  type TxnResult,
} from '../../../store/index.js';

const triesMax = 5;
const stepPauseMs = 200;
const passing: readonly StoreErrorCode[] = ['leader-changed', 'no-leader', 'not-leader', 'timeout'];

export class PatientStore extends StoreAround {
  readonly #patience: Pick<LeaderPatience, 'ask'>;

  constructor(store: KeyValueStore, patience: Pick<LeaderPatience, 'ask'>) {
    super(store);
    this.#patience = patience;
  }

  override range(query: RangeQuery): Promise<RangeResult> {
    // A serializable read is served locally and needs no leader.
    if (query.linearizable === false) return this.store.range(query);
    return this.#patience.ask(() => readAgain(() => this.store.range(query)));
  }

  override txn(txn: Txn): Promise<TxnResult> {
    const ops = [...txn.success, ...txn.failure];
    const isWrite = ops.some(({ type }) => type !== 'range');
    const run = (): Promise<TxnResult> => this.store.txn(txn);
    return this.#patience.ask(isWrite ? run : () => readAgain(run));
  }
}

async function readAgain<T>(read: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await read();
    } catch (error) {
      const isChange = error instanceof StoreError && error.code === 'leader-changed';
      if (!isChange || tries >= triesMax) throw error;
    }
  }
}

/**
 * Retries a startup step on transient store errors. Rejects on any other error or when `signal`
 * aborts.
 */
export async function untilStoreAnswers<T>(
  step: () => Promise<T>,
  clock: Clock,
  signal: AbortSignal,
): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (signal.aborted || !isPassing(error)) throw error;
      await new Promise<void>((resolve) => {
        clock.after(stepPauseMs, resolve);
      });
      signal.throwIfAborted();
    }
  }
}

/** Accepts a StoreError, or an API error that wraps one. */
export function isPassing(error: unknown): boolean {
  const found = error instanceof Error && error.cause !== undefined ? error.cause : error;
  return found instanceof StoreError && passing.includes(found.code);
}
