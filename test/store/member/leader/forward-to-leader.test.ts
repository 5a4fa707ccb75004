// A simulated follower forwards a request to a leader that is replaced before it responds.
import { forwardToLeader } from '../../../../store/member/leader/forward-to-leader.ts';
import { startedCluster } from '../../../store-simulation/started-cluster.ts';

async function forwardAcrossElection(type: string) {
  const {
    leader,
    followers: [follower, next],
    runFor,
    settle,
  } = await startedCluster();
  const call = { recipients: [], outcome: 'pending' };
  const request = (member) => {
    call.recipients.push(member === leader.id ? 'old' : 'new');
    return member === leader.id ? new Promise(() => undefined) : Promise.resolve({ type: 'none' });
  };
  const deps = {
    replica: follower.node.replica,
    clock: follower.life.process.clock,
    transport: { request },
    options: { electionMs: 1_000 },
  };
  forwardToLeader(deps, undefined, { type, id: 7n }).then(
    () => (call.outcome = 'ok'),
    ({ code }) => (call.outcome = code),
  );
  await settle(leader.node.replica.transferLeader(next.id));
  return { call, runFor };
}

it('a lease renewal goes to the new leader at once', async () => {
  const { call, runFor } = await forwardAcrossElection('lease-renew');
  await runFor(200);
  expect(call).toEqual({ recipients: ['old', 'new'], outcome: 'ok' });
});

it('a membership change waits two election timeouts for the old leader, and is not repeated', async () => {
  const { call, runFor } = await forwardAcrossElection('member-remove');
  await runFor(1_800);
  expect(call.outcome).toBe('pending');
  await runFor(400);
  expect(call).toEqual({ recipients: ['old'], outcome: 'timeout-leader-lost' });
});
