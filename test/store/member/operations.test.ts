// The rules of `member list`, `member remove` and a join, on the states that each test gives.
import { StoreError } from '../../../store/errors.ts';
import { Operations } from '../../../store/member/operations.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const idOf = (name) => BigInt(`0x${name}`);

/**
 * Returns the operations of member a, which is healthy.
 * @param states the other members: a state, 'learner', or the names that a healthy one cannot reach.
 */
function operationsOf(
  states,
  { hasLeader = true, listens = true, failures = [], removedMeanwhile = [] } = {},
) {
  const list = Object.entries({ a: 'healthy', ...states }).map(([name, state]) => ({
    id: idOf(name),
    name,
    peerUrls: [`http://${name}:2380`],
    isLearner: state === 'learner',
  }));
  const stateOf = (id) => states[id.toString(16)];
  const request = (id) => {
    const state = stateOf(id);
    if (state === 'unreachable') return Promise.reject(new StoreError('timeout'));
    if (state === 'repairing') return Promise.reject(new StoreError('corrupt'));
    const problem = state === 'unhealthy' ? 'the disk has stalled' : undefined;
    const disconnectedFrom = Array.isArray(state) ? state : [];
    return Promise.resolve({
      type: 'status',
      report: { problem, disconnectedFrom },
      settings: { id },
    });
  };
  const forwarded = [];
  const removed = [0xfn];
  const clock = new SteppedClock();
  const compare = ({ id }) => (id === idOf('c') ? [{ mustAgree: true, text: 'it differs' }] : []);
  const operations = new Operations({
    clock,
    random: () => 0.5,
    health: {},
    options: {
      electionMs: 1_000,
      transport: listens ? {} : undefined,
      sharedSettings: { compare },
    },
    machine: {
      members: { list: () => list, removed, historyId: '1.abc' },
      memberAlarms: [],
    },
    replica: {
      hasLeader,
      confirmRead: () => Promise.resolve(removed.push(...removedMeanwhile)),
      leader: idOf('a'),
      identity: { clusterId: 0x1cn, memberId: idOf('a') },
      membership: { voters: list.filter((it) => !it.isLearner).map(({ id }) => id) },
    },
    transport: {
      request,
      activeSince: (id) => (stateOf(id) === 'unreachable' ? undefined : 0),
    },
    forwardToLeader: (change) => {
      forwarded.push(`${change.type} ${change.id.toString(16)}`);
      if (failures.length > 0) return Promise.reject(new StoreError(failures.shift()));
      return Promise.resolve({ type: 'outcome', outcome: { result: 'done' } });
    },
  });
  return { operations, forwarded, clock, list };
}

describe('the status', () => {
  it.each([
    [{}, true, 0],
    [{ b: 'healthy' }, true, 0],
    [{ b: 'healthy', c: 'healthy' }, true, 1],
    [{ b: 'healthy', c: 'learner' }, true, 0],
    [{ b: 'healthy', c: 'unhealthy' }, true, 0],
    [{ b: 'unhealthy', c: 'unreachable' }, true, 0],
    [{ b: 'repairing', c: 'unreachable' }, false, 0],
    [{ b: ['c'], c: ['b'] }, true, 0],
    [{ b: ['c'], c: 'healthy' }, true, 0],
    [{ b: 'healthy', c: ['b'] }, true, 0],
    [{ b: 'healthy', c: 'healthy', d: 'healthy', e: 'healthy' }, true, 2],
    [{ b: ['c'], c: ['b'], d: 'healthy', e: 'healthy' }, true, 2],
    [{ b: ['c', 'd'], c: 'healthy', d: 'healthy', e: 'healthy' }, true, 1],
    [{ b: ['c', 'd', 'e'], c: ['d', 'e'], d: ['e'], e: 'healthy' }, true, 0],
  ])(
    'with the peers %j has a quorum (%s), and tolerates %i failures',
    async (states, hasQuorum, failureTolerance) => {
      expect(await operationsOf(states).operations.status()).toMatchObject({
        hasQuorum,
        failureTolerance,
      });
    },
  );

  it("identifies the server, and has each peer's differences without its settings", async () => {
    const { operations } = operationsOf({ c: 'healthy', b: 'unreachable', d: 'learner' });
    const { clusterId, server, members } = await operations.status();
    const instanceId = '8'.repeat(16);
    expect(clusterId).toBe('1c');
    expect(server).toEqual({ memberId: 'a', instanceId, historyId: '1.abc', removedIds: ['f'] });
    expect(
      members.map(({ name, role, state, differences }) => [name, role, state, differences]),
    ).toEqual([
      ['a', 'leader', 'healthy', undefined],
      ['b', 'follower', 'unreachable', undefined],
      ['c', 'follower', 'healthy', ['it differs']],
      ['d', 'learner', 'healthy', []],
    ]);
    expect(members[0]).toMatchObject({ disconnectedFrom: ['b'], peerUrls: ['http://a:2380'] });
    expect(JSON.stringify(members)).not.toContain('settings');
  });
});

describe('the removal of a member', () => {
  it.each([
    ['b', { b: 'healthy', c: 'healthy' }],
    ['b', { b: 'healthy' }],
    ['c', { b: 'healthy', c: 'unreachable' }],
    ['c', { b: 'healthy', c: 'unhealthy' }],
    ['c', { b: 'unhealthy', c: 'unreachable' }],
    ['d', { b: 'unhealthy', c: 'unhealthy', d: 'learner' }],
  ])('removes %s of the peers %j', async (name, states) => {
    const { operations, forwarded } = operationsOf(states);
    expect(await operations.remove(name)).toEqual({ result: 'done' });
    expect(forwarded).toEqual([`member-remove ${name}`]);
  });

  it.each([
    [
      'b',
      { b: 'healthy', c: 'unreachable' },
      'refused',
      'end the quorum. First restart or remove c',
    ],
    ['b', { b: 'healthy', c: 'unhealthy' }, 'refused', 'end the quorum. First restart or remove c'],
    ['b', { b: 'unhealthy', c: 'unreachable' }, 'refused', 'First restart or remove c'],
    ['a', { b: 'learner' }, 'refused', 'a is the only voter'],
    ['x', { b: 'healthy' }, 'refused', 'there is no member x. The members are a, b'],
    [
      'c',
      { b: 'unreachable', c: 'repairing', d: 'learner' },
      'postponed',
      'no quorum without b, c.',
    ],
  ])('does not remove %s of the peers %j', async (name, states, result, reason) => {
    const { operations, forwarded } = operationsOf(states);
    expect(await operations.remove(name)).toEqual({
      result,
      reason: expect.stringContaining(reason),
    });
    expect(forwarded).toEqual([]);
  });

  it('needs the ID of a member whose name is ambiguous', async () => {
    const { operations, list } = operationsOf({ b: 'healthy', c: 'healthy' });
    for (const member of list.slice(1)) member.name = 'twin';
    expect((await operations.remove('twin')).reason).toContain('one of their IDs: b, c');
    expect(await operations.remove('c')).toEqual({ result: 'done' });
  });

  it.each(['timeout', 'timeout-leader-lost'])(
    'succeeds after %s if it was committed',
    async (code) => {
      const options = { failures: [code], removedMeanwhile: [idOf('b')] };
      expect(await operationsOf({ b: 'healthy' }, options).operations.remove('b')).toEqual({
        result: 'done',
      });
    },
  );

  it.each(['unhealthy', 'timeout'])('is tried again five seconds after %s', async (code) => {
    const { operations, clock } = operationsOf({ b: 'healthy' }, { failures: [code] });
    const removal = operations.remove('b');
    await clock.settle(0);
    await clock.settle(5_000);
    expect(await removal).toEqual({ result: 'done' });
    const failing = operationsOf({ b: 'healthy' }, { failures: ['stopped'] }).operations;
    await expect(failing.remove('b')).rejects.toMatchObject({ code: 'stopped' });
  });
});

describe('a join', () => {
  const request = { id: 0x99n, name: 'new', peerUrls: [] };

  it('goes to the leader', async () => {
    const { operations, forwarded } = operationsOf({ b: 'healthy', c: 'unreachable' });
    expect(await operations.join(request)).toEqual({ result: 'done' });
    expect(forwarded).toEqual(['member-join 99']);
  });

  it.each([
    [{}, { listens: false }, 'refused', 'restart it with --listen-peer-urls'],
    [{ b: 'unreachable' }, {}, 'postponed', 'no quorum without b'],
    [{ b: 'healthy' }, { hasLeader: false }, 'postponed', 'the cluster has no leader'],
    [{ b: 'healthy' }, { failures: ['timeout'] }, 'postponed', 'timed out'],
  ])('with the peers %j and %j is %s', async (states, options, result, reason) => {
    const outcome = await operationsOf(states, options).operations.join(request);
    expect(outcome).toEqual({ result, reason: expect.stringContaining(reason) });
  });
});
