// The verdicts of a simulated leader, for the hashes that its followers `a` and `b` report.
import { StoreError } from '../../../../store/errors.ts';
import { HashCheck, readHashKv } from '../../../../store/member/leader/hash-check.ts';
import { startedCluster } from '../../../store-simulation/started-cluster.ts';

/** Each function turns the leader's hash into the response of a follower in that state. */
const responses = {
  same: (own) => own,
  different: (own) => ({ ...own, hash: own.hash + 1 }),
  compacted: (own) => ({ ...own, hash: own.hash + 1, compactRevision: own.compactRevision + 1 }),
  truncated: () => Promise.reject(new StoreError('future-revision')),
  down: () => Promise.reject(new StoreError('timeout')),
};

/** Runs a check every 2 s. `takeVerdicts()` returns the distinct verdicts since its last call. */
async function startChecks(states: { a: string; b: string }) {
  const {
    leader,
    followers: [a, b],
    runFor,
    settle,
  } = await startedCluster();
  const { replica } = leader.node;
  const names = new Map([
    [0n, 'cluster'],
    [leader.id, 'leader'],
    [a.id, 'a'],
    [b.id, 'b'],
  ]);
  const verdicts = [];
  const transport = {
    async request(member, { type, revision, isDifferent }) {
      const name = names.get(member);
      if (type === 'hash-kv') return responses[states[name]](await readHashKv(replica, revision));
      verdicts.push(`${name} ${isDifferent ? 'differs' : 'agrees'}`);
      return { type: 'none' };
    },
  };
  const {
    process: { clock },
    died,
  } = leader.life;
  const deps = { replica, transport, clock, health: {}, onEvent: () => undefined };
  void new HashCheck(deps, 2_000).run(died.signal, (error) => verdicts.push(error));
  return {
    replica,
    ids: { leader: leader.id, a: a.id, b: b.id },
    runFor,
    settle,
    takeVerdicts: () => [...new Set(verdicts.splice(0))].sort(),
    listAlarms: () => replica.machine.memberAlarms.map(({ member }) => names.get(member)).sort(),
  };
}

it.each([
  ['truncated', 'same', ['a differs', 'b agrees'], ['a']],
  ['compacted', 'same', ['b agrees'], []],
  ['different', 'down', [], ['cluster']],
])(
  'followers that are %s and %s get the verdicts %j, with alarms for %j',
  async (a, b, verdicts, alarms) => {
    const { runFor, takeVerdicts, listAlarms } = await startChecks({ a, b });
    await runFor(2_400);
    expect([takeVerdicts(), listAlarms()]).toEqual([verdicts, alarms]);
  },
);

it('half of the voters are no majority, even if a learner agrees with them', async () => {
  const { replica, ids, runFor, takeVerdicts, listAlarms } = await startChecks({
    a: 'different',
    b: 'same',
  });
  const membership = { voters: [ids.leader, ids.a], learners: [ids.b] };
  jest.spyOn(replica, 'membership', 'get').mockReturnValue(membership);
  await runFor(2_400);
  expect([takeVerdicts(), listAlarms()]).toEqual([[], ['cluster']]);
});

it.each(['the follower is repaired', 'another member leads'])(
  'a verdict is repeated until %s',
  async (event) => {
    const states = { a: 'different', b: 'same' };
    const { replica, ids, runFor, settle, takeVerdicts } = await startChecks(states);
    await runFor(2_400);
    takeVerdicts();
    await runFor(1_000);
    expect(takeVerdicts()).toEqual(['a differs']);

    if (event === 'another member leads') await settle(replica.transferLeader(ids.b));
    else states.a = 'same';
    await runFor(1_000);
    takeVerdicts();
    await runFor(1_000);
    expect(takeVerdicts()).toEqual([]);
  },
);
