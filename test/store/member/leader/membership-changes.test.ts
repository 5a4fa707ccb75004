// The leader's rules for a join, on a member list and connections that each test states.
import { StoreError } from '../../../../store/errors.ts';
import { MembershipChanges } from '../../../../store/member/leader/membership-changes.ts';
import { decodeMember } from '../../../../store/state/members.ts';
import { infoOf, urlOf } from '../start/start-cases.ts';

const electionMs = 1_000;
const joiningId = 0x99n;
const request = (name, host = name, id = joiningId) => ({
  type: 'member-join',
  id,
  name,
  peerUrls: [urlOf(host)],
});

/** a leads. `silentMs` names the members that are disconnected. */
function createLeader({ members = ['a', 'b', 'c'].map(infoOf), silentMs = {}, removed = [] } = {}) {
  const leader = { members, changes: [], hasQuorum: true, joiningId };
  const silenceOf = (id) => silentMs[leader.members.find((it) => it.id === id)?.name];
  const proposeConfChange = ({ type, member, context }) => {
    leader.changes.push(`${type} ${member.toString(16)}`);
    const rest = leader.members.filter(({ id }) => id !== member);
    leader.members = type === 'remove' ? rest : [...rest, decodeMember(member, context)];
    return Promise.resolve();
  };
  const changes = new MembershipChanges({
    options: { electionMs, strictReconfigCheck: true },
    clock: { monotonic: () => 60_000 },
    machine: {
      members: {
        list: () => leader.members,
        get: (id) => leader.members.find((it) => it.id === id),
        removed,
      },
    },
    replica: {
      isLeader: true,
      identity: { clusterId: 1n, memberId: infoOf('a').id },
      confirmRead: () =>
        leader.hasQuorum ? Promise.resolve() : Promise.reject(new StoreError('timeout')),
      silentMs: (id) => silenceOf(id) ?? 0,
      proposeConfChange,
    },
    transport: {
      activeSince: (id) => (id === infoOf('a').id || silenceOf(id) !== undefined ? undefined : 0),
      requestUrl: (url) =>
        url === urlOf('unreachable')
          ? Promise.reject(new StoreError('timeout', { cause: new Error('ECONNREFUSED') }))
          : Promise.resolve({ type: 'members', joiningId: leader.joiningId }),
    },
  });
  leader.join = async (...args) => (await changes.handleRequest(request(...args))).outcome;
  return leader;
}

const done = { result: 'done' };
const objection = (result, text) => ({ result, reason: expect.stringContaining(text) });

describe('a join', () => {
  it('adds a learner with its name, and has no further effect if it is repeated', async () => {
    const leader = createLeader();
    expect([await leader.join('d'), await leader.join('d')]).toEqual([done, done]);
    expect(leader.changes).toEqual(['add-learner 99']);
    expect(leader.members.at(-1)).toEqual({
      ...infoOf('d'),
      id: joiningId,
      isLearner: true,
      isStarted: undefined,
    });
  });

  it('replaces the member of its name only after five election timeouts of silence', async () => {
    const early = createLeader({ silentMs: { c: 5 * electionMs - 1 } });
    expect(await early.join('c')).toEqual(objection('postponed', 'only if it stays unreachable'));
    expect(early.changes).toEqual([]);
    const late = createLeader({ silentMs: { c: 5 * electionMs } });
    expect(await late.join('c')).toEqual(done);
    expect(late.changes).toEqual(['remove c', 'add-learner 99']);
  });

  it.each([
    ['the name of a connected member', ['b', 'd'], 'member b is running at http://b:2380'],
    ["the leader's name", ['a', 'd'], 'member a is running'],
    ["a silent member's URL, under another name", ['d', 'c'], 'member c has this peer URL'],
    ['a URL that the leader cannot reach', ['d', 'unreachable'], 'unreachable:2380: ECONNREFUSED'],
    ['a URL at which another server joins', ['d', 'd', 0x98n], 'another server listens there'],
    ['an ID that was removed', ['d', 'd', 0x97n], 'has just been removed'],
  ])('is refused with %s', async (_, args, reason) => {
    const leader = createLeader({ silentMs: { c: 60_000 }, removed: [0x97n] });
    expect(await leader.join(...args)).toEqual(objection('refused', reason));
    expect(leader.changes).toEqual([]);
  });

  it('changes nothing without a quorum', async () => {
    const leader = Object.assign(createLeader(), { hasQuorum: false });
    await expect(leader.join('d')).rejects.toMatchObject({ code: 'timeout' });
    expect(leader.changes).toEqual([]);
  });

  it.each([
    ['is connected', {}, 'refused'],
    ['has not connected yet', { d: 0 }, 'postponed'],
  ])('does not take the name of a simultaneous join that %s', async (_, silentMs, result) => {
    const leader = createLeader({ silentMs });
    await leader.join('d');
    leader.joiningId = 0x98n;
    expect(await leader.join('d', 'other-host', 0x98n)).toMatchObject({ result });
    expect(leader.changes).toEqual(['add-learner 99']);
  });

  const unstarted = { ...infoOf('d'), isLearner: true, isStarted: false };
  it.each([
    ['its own name', unstarted],
    ['another name', { ...unstarted, name: 'mistyped' }],
    ['no name, as etcdctl adds it', { ...unstarted, name: '' }],
  ])(
    'replaces at once the learner of an interrupted join at its URL, with %s',
    async (_, learner) => {
      const leader = createLeader({ members: [infoOf('a'), learner] });
      expect(await leader.join('d')).toEqual(done);
      expect(leader.changes).toEqual(['remove d', 'add-learner 99']);
    },
  );

  it.each([
    ['a learner that has started', { ...unstarted, isStarted: true }],
    ['an initial voter that has not started', { ...unstarted, isLearner: false }],
    ['a voter that was added without a name', { ...unstarted, isLearner: false, name: '' }],
  ])('waits for the silence of %s at its URL', async (_, member) => {
    const members = [infoOf('a'), infoOf('b'), member];
    const leader = createLeader({ members, silentMs: { [member.name]: 0 } });
    expect(await leader.join('d')).toMatchObject({ result: 'postponed' });
  });

  it('leaves the learner of an interrupted join at another URL alone', async () => {
    const leader = createLeader({ members: [infoOf('a'), { ...unstarted, name: '' }] });
    expect(await leader.join('e')).toEqual(done);
    expect(leader.changes).toEqual(['add-learner 99']);
  });
});
