import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { NoLeaderTimeout } from '../../../../cluster/server/storage-backend/no-leader-timeout.ts';
import { toApiError } from '../../../../apiserver/storage/store-errors.ts';
import type { MemberInfo } from '../../../../store/index.ts';
import { ReadRetryStore } from '../../../../cluster/server/storage-backend/read-retry-store.ts';
import { bytes, put, TestNodes, valueOf } from '../../../store/member/test-nodes.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { until } from '../../../support/until.ts';
import { FakeElections } from './fake-elections.ts';

const b: MemberInfo = {
  id: 2n,
  name: 'b',
  peerUrls: ['http://b:1'],
  clientUrls: [],
  isLearner: false,
};

/** Converts a failure to the API error that a client would receive. */
const toClientResult = (answer: Promise<unknown>): Promise<unknown> =>
  answer.catch((error: unknown) => {
    const apiError = toApiError(error);
    if (!(apiError instanceof ApiError)) throw error;
    return { code: apiError.code, message: apiError.message, details: apiError.details };
  });

describe('a cluster without a leader', () => {
  const noLeaderError = {
    code: 503,
    message: 'the store has no leader: cannot reach b (http://b:1)',
    details: undefined,
  };

  it.each([
    [100, 2_900],
    [1_000, 2_900],
    [5_000, 14_900],
  ])(
    'with an election timeout of %d ms lets requests wait for %d ms',
    async (electionMs, waitMs) => {
      const [elections, clock] = [new FakeElections(), new SteppedClock(0)];
      const leaderTimeout = new NoLeaderTimeout(elections, clock, electionMs);
      elections.change(false);
      let answer: (text: string) => void = () => undefined;
      const pending = leaderTimeout.run(() => new Promise<string>((resolve) => (answer = resolve)));
      clock.advance(waitMs);
      elections.change(true);
      clock.advance(10_000);
      answer('done');
      expect(await pending).toBe('done');
    },
  );

  it('fails pending and new requests after three seconds, without a retry hint', async () => {
    const [elections, clock] = [new FakeElections(), new SteppedClock(0)];
    const leaderTimeout = new NoLeaderTimeout(elections, clock, 1_000);
    elections.unreachable = [b];
    const waiting = toClientResult(leaderTimeout.run(() => new Promise(() => undefined)));
    elections.change(false);
    clock.advance(1_000);
    elections.change(false); // Another election fails.
    clock.advance(2_000);
    expect(await waiting).toEqual(noLeaderError);
    const later = (): Promise<unknown> =>
      toClientResult(leaderTimeout.run(() => Promise.resolve('answered')));
    expect(await later()).toEqual(noLeaderError);
    elections.change(true);
    expect(await later()).toBe('answered');
  });
});

it('a write that was only queued when it failed is not proposed to the next leader', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const names = ['a', 'b', 'c'];
  await nodes.allocateUrls(...names);
  const initialCluster = nodes.cluster(...names);
  // The write in the queue of `a` must outlast an election, which `b` starts much sooner.
  const [a] = await Promise.all([
    nodes.start('a', { initialCluster, electionMs: 30_000 }),
    nodes.start('b', { initialCluster }),
    nodes.start('c', { initialCluster }),
  ]);
  await nodes.stop('b');
  await nodes.stop('c');
  await until(() => {
    nodes.clock.advance(1_000);
    return !a.hasLeader;
  });
  const clock = new SteppedClock(0);
  const store = new ReadRetryStore(a.store, new NoLeaderTimeout(a, clock, 1_000));
  const success = [{ type: 'put', key: bytes('late'), value: bytes('v') }];
  const failed = expect(store.txn({ compare: [], success, failure: [] })).rejects.toMatchObject({
    code: 'no-leader',
  });
  const control = put(a, 'waiting');
  clock.advance(3_000);
  await failed;

  await Promise.all([nodes.start('b'), nodes.start('c')]);
  await control;
  expect(await valueOf(a, 'late')).toBeUndefined();
});

it('each loss of the leader aborts the requests before it, and no later one', async () => {
  const [elections, clock] = [new FakeElections(), new SteppedClock(0)];
  const leaderTimeout = new NoLeaderTimeout(elections, clock, 1_000);
  for (let loss = 0; loss < 2; loss++) {
    const signal = await leaderTimeout.run((given) => Promise.resolve(given));
    elections.change(false);
    clock.advance(2_999);
    expect(signal.aborted).toBe(false);
    clock.advance(1);
    expect(signal.aborted).toBe(true);
    elections.change(true);
  }
});
