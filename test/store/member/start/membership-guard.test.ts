// The checks of a running member, on a fake clock.
import { expect, it } from '@jest/globals';
import { resolveMemberSettings } from '../../../../store/member/options.js';
import { MembershipGuard } from '../../../../store/member/start/membership-guard.js';
import { onTestFinished } from '../../../support/cleanup.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';
import { diskCases, targetCases, urlOf } from './start-cases.js';

const hourMs = 3_600_000;
const caller = { urls: [urlOf('a')], hasLeader: true };

function startGuard(diskName, targetName, overrides = {}) {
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
  run.guard = new MembershipGuard({ options, replica: run.replica, clock }, () => 'this process');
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

it('a caller without a valid certificate can stop a member only before it is ready', async () => {
  const unverified = { urls: [], hasLeader: false, isUnverified: true };
  const starting = startGuard('alone', 'none', { join: undefined });
  starting.guard.onForeignCaller(unverified);
  expect(starting.failures).toEqual([expect.stringContaining('another member expects a member')]);

  const { guard, clock, stopping, failures } = startGuard('alone', 'none', { join: undefined });
  await Promise.all([guard.waitForCallers(stopping.signal), clock.settle(250)]);
  guard.onForeignCaller(unverified);
  expect(failures).toEqual([]);
});
