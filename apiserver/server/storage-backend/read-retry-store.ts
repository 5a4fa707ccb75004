// PatientStore: a member of a cluster as its own API server uses it. When the leader changes, reads that were waiting for
// the old one fail though nothing is wrong with them: they are asked again, as etcd's client does. Writes are not, since
// one that failed may have happened; while a server starts, its steps, which may run twice, are. How long anybody waits for
// a leader: no-leader-timeout.ts.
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
    // What this member has itself needs no leader.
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

/** A step of the start, until the store's cluster lets it be done. Rejects when `signal` aborts, or with any other failure. */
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

/** The store's own failure, or what the API makes of it. */
export function isPassing(error: unknown): boolean {
  const found = error instanceof Error && error.cause !== undefined ? error.cause : error;
  return found instanceof StoreError && passing.includes(found.code);
}
