// The safety rules of the election, on a fake clock and the in-process client.
import { LeaderElection } from '../../../client/controller/leader-election.ts';
import { ApiError, kinds } from '../../../client/index.ts';
import { startCluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { ManualClock } from '../list-watch/manual-clock.ts';

let cluster, client;
beforeAll(async () => {
  cluster = await startCluster();
  client = cluster.client();
});
afterAll(() => cluster.stop());
beforeEach(() => cluster.reset());

const readHolder = async () =>
  (await client.get({ ...kinds.Lease, name: 'test' })).spec.holderIdentity;

const giveLeaseTo = (holderIdentity) =>
  client.apply(
    {
      ...kinds.Lease,
      metadata: { name: 'test' },
      spec: { holderIdentity, leaseDurationSeconds: 15 },
    },
    { force: true },
  );

function startReplica(identity, options = {}) {
  const clock = new ManualClock();
  const stop = new AbortController();
  const replica = { isLeader: false, reports: [], clock, attemptAt, stopAndRelease };
  // A test sets `beforeResponse` to act between a request and its response.
  const delayed =
    (verb) =>
    (...args) =>
      client[verb](...args).finally(() => replica.beforeResponse?.(verb));
  const delayedClient = { change: delayed('change'), create: delayed('create') };
  const report = (it) => replica.reports.push(it.message ?? it);
  const onLost = (error) => {
    replica.isLeader = false;
    report(error);
  };
  const deps = { client: delayedClient, clock, onError: report, onLost, onStandby: report };
  const election = new LeaderElection({ name: 'test', identity, ...options }, deps);
  const running = election.acquire(stop.signal).then(() => {
    replica.isLeader = true;
    return election.keepRenewing(stop.signal);
  });
  replica.running = running;
  onTestFinished(async () => {
    stop.abort();
    await running.catch(() => undefined);
    election.close();
  });

  /** Ends the wait between two attempts, which is the only timer of two seconds or less. */
  async function attemptAt(nowMs) {
    const isWait = (delayMs) => delayMs <= 2000;
    await until(() => clock.has(isWait));
    clock.nowMs = nowMs;
    clock.fire(isWait);
    await until(() => clock.has(isWait));
  }
  async function stopAndRelease() {
    stop.abort();
    await running;
    await election.release();
  }
  return replica;
}

it('a candidate never takes a Lease that is being renewed, and takes it when the renewals end', async () => {
  const leader = startReplica('leader');
  await until(() => leader.isLeader);
  const candidate = startReplica('candidate');
  // This is four times the duration of the Lease.
  for (let nowMs = 6000; nowMs <= 60_000; nowMs += 6000) {
    await leader.attemptAt(nowMs);
    await candidate.attemptAt(nowMs);
    expect([candidate.isLeader, await readHolder()]).toEqual([false, 'leader']);
  }
  await candidate.attemptAt(74_999);
  expect([candidate.isLeader, await readHolder()]).toEqual([false, 'leader']);
  await candidate.attemptAt(75_000);
  expect([candidate.isLeader, await readHolder()]).toEqual([true, 'candidate']);
  expect(leader.reports).toEqual([]);
  expect(candidate.reports).toEqual([expect.stringContaining('which leader holds')]);
});

it('a duration with a fraction of a second is rounded up, so that no candidate takes over early', async () => {
  const leader = startReplica('leader', { leaseDurationMs: 10_400, renewDeadlineMs: 10_200 });
  await until(() => leader.isLeader);
  const { spec } = await client.get({ ...kinds.Lease, name: 'test' });
  expect(spec.leaseDurationSeconds).toBe(11);
});

it("a leader's deadline counts from the start of its last renewal, and holds while a request hangs", async () => {
  const leader = startReplica('leader');
  const { clock } = leader;
  await until(() => leader.isLeader);
  leader.beforeResponse = () => (clock.nowMs += 4000);
  await leader.attemptAt(2000);

  let respond;
  leader.beforeResponse = () => new Promise((resolve) => (respond = resolve));
  clock.fire((delayMs) => delayMs === 0);
  await until(() => respond !== undefined);
  // The timer of the deadline was set at 6 s.
  clock.nowMs = 12_000;
  clock.fire((delayMs) => delayMs === 6000);
  respond();
  expect(leader.reports).toEqual(['lost the Lease test: failed to renew lease within 10s']);
});

it('a candidate does not lead if the response to its claim arrives at the deadline', async () => {
  const candidate = startReplica('candidate');
  candidate.beforeResponse = () => (candidate.clock.nowMs = 10_000);
  await until(
    () => candidate.reports.length > 0 || candidate.clock.has((delayMs) => delayMs <= 2000),
  );
  expect(await readHolder()).toBe('candidate');
  expect(candidate).toMatchObject({ isLeader: false, reports: [] });
});

it('a candidate does not lead if another creates the Lease first', async () => {
  const candidate = startReplica('candidate');
  candidate.beforeResponse = () => giveLeaseTo('other');
  await until(() => candidate.clock.has((delayMs) => delayMs <= 2000));
  expect([candidate.isLeader, await readHolder()]).toEqual([false, 'other']);
});

it('a candidate waits for the whole duration of a Lease that was deleted', async () => {
  await giveLeaseTo('other');
  const candidate = startReplica('candidate');
  await candidate.attemptAt(0);
  await client.delete({ ...kinds.Lease, name: 'test' });
  await candidate.attemptAt(14_999);
  expect(candidate.isLeader).toBe(false);
  await candidate.attemptAt(15_000);
  expect(candidate.isLeader).toBe(true);
});

it('a leader stops at the first renewal that finds another holder', async () => {
  const leader = startReplica('leader');
  await until(() => leader.isLeader);
  await giveLeaseTo('other');
  leader.clock.fire((delayMs) => delayMs <= 2000);
  await until(() => !leader.isLeader);
  expect([leader.reports, await readHolder()]).toEqual([['lost the Lease test to other'], 'other']);
});

it('a leader that stops does not release a Lease that another has taken', async () => {
  const leader = startReplica('leader');
  await until(() => leader.isLeader);
  await giveLeaseTo('other');
  await leader.stopAndRelease();
  expect(await readHolder()).toBe('other');
});

it.each([{ leaseDurationMs: 10_000 }, { retryPeriodMs: 10_000 }])(
  'the option %j, which equals the renew deadline, is rejected',
  (options) => {
    expect(() => new LeaderElection({ name: 'test', ...options }, {})).toThrow(
      'leaseDurationMs > renewDeadlineMs > retryPeriodMs',
    );
  },
);

it.each([{ name: '' }, { name: 'test', identity: '' }])(
  'the options %j are rejected',
  (options) => {
    expect(() => new LeaderElection(options, {})).toThrow('may not be empty');
  },
);

const failWith = (code, details) => () =>
  Promise.reject(new ApiError(code, 'Unknown', 'refused', { details }));

it.each([
  [400, ''],
  [401, '; the server does not accept the credentials'],
  [403, '; leader election needs the verbs get, create and update'],
  [404, ''],
  [422, ''],
])('a first attempt that fails with %i ends the election', async (code, advice) => {
  const candidate = startReplica('candidate');
  candidate.beforeResponse = failWith(code);
  await expect(candidate.running).rejects.toMatchObject({
    message: `cannot acquire the Lease test: refused${advice}`,
  });
});

it('a candidate reports a later failure, and waits as long as the server asks', async () => {
  const candidate = startReplica('candidate');
  candidate.beforeResponse = failWith(503);
  await until(() => candidate.reports.length === 1);
  candidate.beforeResponse = failWith(403, { retryAfterSeconds: 7 });
  candidate.clock.fireBackoffs();
  await until(() => candidate.reports.length === 2);
  expect(candidate.reports[1]).toBe('cannot acquire the Lease test, and will try again: refused');
  expect(candidate.clock.fireBackoffs()).toEqual([7000]);
});

it('a candidate waits at least half a retry period after a failure', async () => {
  const candidate = startReplica('candidate');
  candidate.beforeResponse = failWith(503);
  await until(() => candidate.reports.length === 1);
  expect(candidate.clock.fireBackoffs()[0]).toBeGreaterThanOrEqual(1000);
});

it('a candidate tries again at the moment when the Lease expires', async () => {
  await giveLeaseTo('other');
  const candidate = startReplica('candidate');
  await candidate.attemptAt(14_900);
  expect(candidate.clock.fireBackoffs()).toEqual([100]);
});

it('a candidate takes a released Lease at once, and a renewal counts no transition', async () => {
  await giveLeaseTo('');
  const leader = startReplica('leader');
  await leader.attemptAt(2000);
  expect((await client.get({ ...kinds.Lease, name: 'test' })).spec).toMatchObject({
    holderIdentity: 'leader',
    acquireTime: '1970-01-01T00:00:00.000000Z',
    renewTime: '1970-01-01T00:00:02.000000Z',
    leaseTransitions: 1,
  });
  expect(leader.clock.fire((delayMs) => delayMs <= 2000)).toEqual([2000]);
});

it('a leader reports a failed renewal and a failed release', async () => {
  const leader = startReplica('leader');
  await until(() => leader.isLeader);
  leader.beforeResponse = failWith(503);
  await leader.attemptAt(2000);
  await leader.stopAndRelease();
  expect(leader.reports).toEqual([
    'cannot renew the Lease test, and will try again: refused',
    'cannot release the Lease test: refused',
  ]);
});

it('a leader whose Lease was deleted stops without an error or a timer', async () => {
  const leader = startReplica('leader');
  await until(() => leader.isLeader);
  await client.delete({ ...kinds.Lease, name: 'test' });
  await leader.stopAndRelease();
  expect([leader.reports, leader.clock.size]).toEqual([[], 0]);
});

it('a request for the Lease may take half of the renew deadline', () => {
  expect(startReplica('candidate').clock.fireBackoffs()).toEqual([5000]);
});
