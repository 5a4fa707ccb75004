// The checks of a running member, on a fake clock.
import fs from 'node:fs';
import { resolveMemberSettings } from '../../../../store/member/options.ts';
import { MembershipGuard } from '../../../../store/member/start/membership-guard.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { useFiles } from '../../../support/use-files.ts';
import { diskCases, targetCases, urlOf } from './start-cases.ts';

const hourMs = 3_600_000;
const caller = { urls: [urlOf('a')], hasLeader: true };

function startGuard(diskName, targetName, { isCreated = false, ...overrides } = {}) {
  const { clusterId, memberId, membership, self, peers, history, removedIds } = diskCases[diskName];
  const clock = new SteppedClock();
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const run = { target: targetName, questions: 0, notices: [], failures: [], clock, stopping };
  const members = { get: () => self, list: () => [self, ...peers], removed: removedIds };
  run.replica = {
    identity: { clusterId, memberId },
    membership,
    lastMembership: membership,
    hasLeader: true,
    machine: { members: { ...members, historyId: history, announcedHistory: history } },
    fail: (error) => run.failures.push(error.message),
  };
  const ask = () => {
    run.questions++;
    return Promise.resolve(targetCases[run.target]);
  };
  const options = resolveMemberSettings({
    name: 'b',
    peerUrls: [urlOf('b')],
    transport: {},
    join: { ask },
    stopsForForeignCallers: true,
    onNotice: (message) => run.notices.push(message),
    ...overrides,
  });
  const deps = { options, replica: run.replica, clock, isCreated };
  run.guard = new MembershipGuard(deps, () => 'this process');
  void run.guard.watchTarget(targetCases[targetName], stopping.signal);
  return run;
}

it('a member that is alone warns once, keeps asking, and stops when another server answers', async () => {
  const run = startGuard('alone', 'silent');
  await run.clock.settle(2_000);
  run.target = 'this process';
  await run.clock.settle(2_000);
  expect(run).toMatchObject({ questions: 2, failures: [] });
  expect(run.notices).toEqual(['--join has no effect: this server is a cluster of its own']);
  run.target = 'clone';
  await run.clock.settle(2_000);
  await run.clock.settle(2_000);
  expect(run.failures).toEqual([expect.stringContaining('a cluster of its own')]);
});

it('a running member does not stop for a rejection, which may be its own', async () => {
  const run = startGuard('alone', 'silent');
  run.target = 'rejected';
  await run.clock.settle(2_000);
  expect(run).toMatchObject({ questions: 1, failures: [] });
});

it('a member with peers asks until the target answers, and stops if that was recovered', async () => {
  const run = startGuard('with peers', 'silent');
  await run.clock.settle(2_000);
  expect(run).toMatchObject({ questions: 1, notices: [], failures: [] });
  run.target = 'recovered cluster';
  await run.clock.settle(2_000);
  expect(run.failures).toEqual([expect.stringContaining('was recovered')]);
});

it('a member with peers and an answer asks once an hour, or at once without a leader', async () => {
  const run = startGuard('with peers', 'peer a');
  await run.clock.settle(2_000);
  expect(run.questions).toBe(0);
  await run.clock.settle(hourMs);
  await run.clock.settle(2_000);
  expect(run.questions).toBe(1);
  run.replica.hasLeader = false;
  await run.clock.settle(2_000);
  expect(run).toMatchObject({ questions: 2, notices: [] });
});

it('a member with peers warns once a day of a kubeconfig that is rejected', async () => {
  const run = startGuard('with peers', 'rejected');
  await run.clock.settle(23 * hourMs);
  expect(run.notices).toEqual(['this member could not return through --join if it lost its disk']);
  await run.clock.settle(hourMs);
  expect(run.notices).toHaveLength(2);
  expect(run.failures).toEqual([]);
});

it('a member asks nothing once it stops, or without --join', async () => {
  const stopped = startGuard('alone', 'silent');
  stopped.stopping.abort();
  await stopped.clock.settle(2_000);
  expect([stopped.questions, stopped.clock.timerCount]).toEqual([0, 0]);
  expect(startGuard('alone', 'none', { join: undefined }).clock.timerCount).toBe(0);
});

it('a member that is alone does not become ready if another cluster dials it meanwhile', async () => {
  const { guard, clock, stopping, failures } = startGuard('alone', 'none', { join: undefined });
  const ready = guard.waitForCallers(stopping.signal).catch(({ code }) => code);
  await clock.settle(200);
  guard.onForeignCaller(caller);
  await clock.settle(50);
  expect(await ready).toBe('stopped');
  expect(failures).toEqual([expect.stringContaining('expects a member of its cluster')]);
  expect(failures[0]).toContain('If this server is that member, check --data-dir, which is ');
});

it.each([
  ['has peers', 'with peers', {}],
  ['behaves as etcd', 'alone', { stopsForForeignCallers: false }],
])('a member that %s ignores the callers of another cluster', async (_, disk, overrides) => {
  const { guard, stopping, failures } = startGuard(disk, 'none', overrides);
  guard.onForeignCaller(caller);
  await guard.waitForCallers(stopping.signal);
  expect(failures).toEqual([]);
});

it.each(['restored', 'alone after removals'])(
  'a member that is %s ignores a former member that has no leader',
  (disk) => {
    const { guard, failures } = startGuard(disk, 'none');
    guard.onForeignCaller({ ...caller, hasLeader: false });
    expect(failures).toEqual([]);
  },
);

it('a member with peers warns of a target that stays down, and then asks only hourly', async () => {
  const run = startGuard('with peers', 'silent');
  await run.clock.settle(hourMs - 2_000);
  expect(run.notices).toEqual([]);
  await run.clock.settle(2_000);
  expect(run.notices).toEqual(['this member could not return through --join if it lost its disk']);
  await run.clock.settle(2_000);
  expect(run.questions).toBe(2);
});

const unverified = { urls: [], hasLeader: false, isUnverified: true };
const refusal = expect.stringContaining('expects a member of its cluster');

async function startServing(disk, overrides) {
  const run = startGuard(disk, 'none', { join: undefined, ...overrides });
  await Promise.all([run.guard.waitForCallers(run.stopping.signal), run.clock.settle(3_000)]);
  return run;
}

async function keepCalling({ guard, clock }, from, durationMs, intervalMs = 1_000) {
  for (let elapsedMs = 0; elapsedMs <= durationMs; elapsedMs += intervalMs) {
    guard.onForeignCaller(from);
    await clock.settle(intervalMs);
  }
}

it('an unverified caller fails the start of a member that is alone', () => {
  const { guard, failures } = startGuard('alone', 'none', { join: undefined });
  guard.onForeignCaller(unverified);
  expect(failures).toEqual([refusal]);
});

it('an unverified caller stops the run that created the cluster, however late', async () => {
  const run = await startServing('alone', { isCreated: true });
  await run.clock.settle(1_000 * hourMs);
  await keepCalling(run, unverified, 5_000);
  expect(run.failures).toEqual([refusal]);
});

it.each([
  ['an established server', 'alone', false, 1],
  ['a first member that has a joiner', 'alone, with a removal in its log', true, 1],
  ['a member whose peers were removed', 'alone after removals', true, 0],
  ['a restored server', 'restored', false, 0],
  ['a member with peers', 'with peers', true, 0],
])('an unverified caller does not stop %s', async (_, disk, isCreated, noticeCount) => {
  const run = await startServing(disk, { isCreated });
  await keepCalling(run, unverified, 60_000);
  expect([run.failures, run.notices.length]).toEqual([[], noticeCount]);
});

it('a verified caller stops an established server', async () => {
  const run = await startServing('alone');
  await keepCalling(run, caller, 5_000);
  expect(run.failures).toEqual([refusal]);
});

it.each([caller, unverified])('calls that end soon or are rare stop nothing: %j', async (from) => {
  const run = await startServing('alone', { isCreated: true });
  await keepCalling(run, from, 4_000);
  await run.clock.settle(3_000);
  await keepCalling(run, from, 60_000, 4_000);
  expect(run).toMatchObject({ failures: [], notices: [] });
});

it.each([
  ['the run that created the cluster', true, [refusal]],
  ['the start of an established server', false, []],
])(
  'after a caller has stopped %s, it can stop the next run: %s',
  async (_, isCreated, failures) => {
    useFiles({});
    fs.mkdirSync('member');
    startGuard('alone', 'none', { dataDir: '.', isCreated }).guard.onForeignCaller(unverified);
    const next = await startServing('alone', { dataDir: '.' });
    await keepCalling(next, unverified, 5_000);
    expect(next.failures).toEqual(failures);
  },
);
