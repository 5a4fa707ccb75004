// Named inputs of decideStart. The member under test is b, whose peers are a and c.
const ids = { a: 0xan, b: 0xbn, c: 0xcn, d: 0xdn };
export const urlOf = (name) => `http://${name}:2380`;
export const infoOf = (name) => ({
  id: ids[name],
  name,
  peerUrls: [urlOf(name)],
  clientUrls: [],
  isLearner: false,
  isStarted: true,
});
const listOf = (...names) => new Map(names.map((name) => [name, [urlOf(name)]]));

const usualFlags = {
  name: 'b',
  peerUrls: [urlOf('b')],
  initialCluster: listOf('b'),
  initialClusterState: 'new',
  forceNewCluster: false,
  dataDir: '/data',
  listensForPeers: true,
};
const asD = { ...usualFlags, name: 'd', peerUrls: [urlOf('d')], initialCluster: listOf('d') };
const asC = { ...usualFlags, name: 'c', peerUrls: [urlOf('c')] };

export const flagCases = {
  usual: usualFlags,
  existing: { ...usualFlags, initialClusterState: 'existing' },
  'no peer flags': { ...usualFlags, peerUrls: [urlOf('localhost')], listensForPeers: false },
  'no flags': { ...asD, name: 'default', listensForPeers: false },
  'new name': { ...usualFlags, name: 'd' },
  "peer's name": { ...usualFlags, name: 'c' },
  'new address': { ...usualFlags, peerUrls: [urlOf('d')] },
  'new name and address': asD,
  'new name and address, and no list': { ...asD, initialCluster: undefined },
  'listed beside b': { ...asD, initialCluster: listOf('a', 'b', 'c', 'd') },
  'listed in place of b': { ...asD, initialCluster: listOf('a', 'c', 'd') },
  "peer's name and address": { ...asC, initialCluster: listOf('a', 'c') },
  forced: { ...asC, forceNewCluster: true },
  'forced, without peer flags': { ...asC, forceNewCluster: true, listensForPeers: false },
};

const withPeers = {
  type: 'member',
  clusterId: 0x1n,
  memberId: ids.b,
  membership: { voters: [ids.b, ids.a, ids.c], learners: [] },
  history: '1.abc',
  startedEmpty: true,
  self: infoOf('b'),
  peers: [infoOf('a'), infoOf('c')],
  removedIds: [],
  instanceId: 'this process',
};
const alone = { ...withPeers, membership: { voters: [ids.b], learners: [] }, peers: [] };
const withoutList = { self: undefined, peers: [], startedEmpty: false };
const damage = new Error('the database is damaged');

export const diskCases = {
  empty: { type: 'empty' },
  'database only': { type: 'database-only' },
  alone,
  restored: { ...alone, history: '500.abc', startedEmpty: false },
  'alone after removals': { ...alone, removedIds: [ids.a, ids.c] },
  'alone, with a removal in its log': { ...alone, peers: [infoOf('a'), infoOf('c')] },
  'with peers': withPeers,
  learner: { ...withPeers, membership: { voters: [ids.a], learners: [ids.b] } },
  'joining, without a snapshot': {
    ...withPeers,
    ...withoutList,
    membership: { voters: [], learners: [] },
    history: undefined,
  },
  'original running': { ...withPeers, runsAt: urlOf('b') },
  'damaged, with peers': { ...withPeers, ...withoutList, damage },
  'damaged, without a history': { ...withPeers, ...withoutList, damage, history: undefined },
  'damaged and alone': { ...alone, ...withoutList, damage },
};

function statusOf(names, server, rest = {}) {
  const members = names.map((name) => ({ id: ids[name].toString(16), name }));
  const identity = {
    server: { instanceId: 'other process', historyId: '1.abc', removedIds: [], ...server },
  };
  return {
    type: 'status',
    status: { clusterId: '1', members, hasQuorum: true, ...identity, ...rest },
  };
}
const all = ['a', 'b', 'c'];
const otherCluster = { clusterId: '2' };

export const targetCases = {
  none: { type: 'none' },
  silent: { type: 'silent', reason: 'FILE: connection refused' },
  unusable: { type: 'unusable', reason: 'FILE: does not exist' },
  rejected: { type: 'rejected', reason: 'FILE: Unauthorized' },
  'this process': statusOf(['b'], { memberId: 'b', instanceId: 'this process' }),
  clone: statusOf(['b'], { memberId: 'b' }),
  'peer a': statusOf(all, { memberId: 'a' }),
  'a, without a quorum': statusOf(all, { memberId: 'a' }, { hasQuorum: false }),
  'a, which knows of its removal': statusOf(['b'], { memberId: 'a' }),
  'a, which has removed b': statusOf(['a', 'c'], { memberId: 'a', removedIds: ['b'] }),
  'd, after the others were replaced': statusOf(['b', 'd'], {
    memberId: 'd',
    removedIds: ['a', 'c'],
  }),
  'a, forced': statusOf(['a'], { memberId: 'a', removedIds: ['b', 'c'] }),
  'unrelated cluster': statusOf(['d'], { memberId: 'd', removedIds: ['e'] }, otherCluster),
  'same IDs, another history': statusOf(['a'], { memberId: 'a', historyId: '1.xyz' }),
  'recovered cluster': statusOf(['d'], { memberId: 'd', removedIds: all }, otherCluster),
  'recovered from before b joined': statusOf(
    ['d'],
    { memberId: 'd', removedIds: ['a'] },
    otherCluster,
  ),
};
