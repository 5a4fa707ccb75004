import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import {
  ReadRetryStore,
  retryUntilStoreAvailable,
} from '../../../../cluster/server/storage-backend/read-retry-store.ts';
import {
  StoreError,
  type KeyValueStore,
  type RangeQuery,
  type StoreErrorCode,
  type Txn,
} from '../../../../store/index.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const key = Uint8Array.of(1);
const put: Txn = { compare: [], success: [{ type: 'put', key, value: key }], failure: [] };
const read: Txn = { compare: [], success: [{ type: 'range', key }], failure: [] };

/** Returns an in-memory store whose first calls fail with a leader change. */
function createFlakyStore(failures: number): { store: KeyValueStore; asked: () => number } {
  const store = openInMemoryStore(new SteppedClock(0));
  let asked = 0;
  const injectFailures =
    <Input, Output>(call: (input: Input) => Promise<Output>) =>
    (input: Input) => {
      asked += 1;
      return asked <= failures
        ? Promise.reject<Output>(new StoreError('leader-changed'))
        : call(input);
    };
  const range = injectFailures((query: RangeQuery) => store.range(query));
  const txn = injectFailures((request: Txn) => store.txn(request));
  return {
    store: new ReadRetryStore(
      Object.assign(Object.create(store) as KeyValueStore, { range, txn }),
      {
        run: (call) => call(),
      },
    ),
    asked: () => asked,
  };
}

describe('a leader change', () => {
  it('causes reads to be retried', async () => {
    const once = createFlakyStore(1);
    expect(await once.store.range({ key })).toMatchObject({ count: 0 });
    expect(await createFlakyStore(2).store.txn(read)).toMatchObject({ succeeded: true });
    expect(once.asked()).toBe(2);
  });

  it('fails a write without a retry, because it may have been applied', async () => {
    const once = createFlakyStore(1);
    await expect(once.store.txn(put)).rejects.toMatchObject({ code: 'leader-changed' });
    expect(once.asked()).toBe(1);
  });

  it('fails a read once the retries are exhausted', async () => {
    await expect(createFlakyStore(100).store.range({ key })).rejects.toMatchObject({
      code: 'leader-changed',
    });
  });
});

describe('a startup step', () => {
  const step = (failures: readonly unknown[]): (() => Promise<string>) => {
    const left = [...failures];
    return () => {
      const failure = left.shift();

      return failure === undefined ? Promise.resolve('done') : Promise.reject(failure);
    };
  };
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const asApi = (code: StoreErrorCode): ApiError =>
    new ApiError(503, 'ServiceUnavailable', 'x', { cause: new StoreError(code) });

  it('waits for the quorum', async () => {
    const clock = new SteppedClock(0);
    const noLeader = new StoreError('no-leader', { cause: new Error('cannot reach b') });
    const failures = [
      new StoreError('timeout'),
      asApi('leader-changed'),
      asApi('timeout-leader-lost'),
      asApi('too-many-requests'),
      noLeader,
    ];
    const done = retryUntilStoreAvailable(step(failures), clock, new AbortController().signal);
    for (let i = 0; i < failures.length; i++) {
      await turn();
      clock.advance(1000);
    }
    expect(await done).toBe('done');
  });

  it('does not retry after a permanent error or an abort', async () => {
    const clock = new SteppedClock(0);
    const { signal } = new AbortController();
    const permanentFailure = retryUntilStoreAvailable(
      step([new StoreError('no-space')]),
      clock,
      signal,
    );
    await expect(permanentFailure).rejects.toMatchObject({ code: 'no-space' });
    const stopped = retryUntilStoreAvailable(
      step([new StoreError('timeout')]),
      clock,
      AbortSignal.abort(),
    );
    await expect(stopped).rejects.toMatchObject({ code: 'timeout' });
  });
});
