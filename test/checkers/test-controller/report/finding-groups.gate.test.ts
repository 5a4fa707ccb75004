import { groupByHarm } from '../../../../checkers/test-controller/report/finding-groups.ts';

const field = (object, path) => ({ type: 'field', object, field: path });
const harms = {
  missing: { type: 'count', object: 'Secret default/a', side: 'missing' },
  extra: { type: 'count', object: 'Secret default/a', side: 'extra' },
  claim: { type: 'surplus', object: 'PersistentVolumeClaim default/a', deleted: 1 },
  taint: field('Node a', 'spec.taints[*].key'),
  status: field('App default/a', 'status.phase'),
  detail: field('App default/a', 'status.secretName'),
  denied: { object: 'list nodes' },
};

it.each([
  ['a deletion beside another difference', ['status', 'status claim'], [[1], [0]]],
  ['a spec beside a status', ['status', 'status taint'], [[1], [0]]],
  ['the same harm with and without a status', ['missing', 'missing status'], [[0, 1]]],
  ['the same harm with and without a failure', ['missing status', 'missing'], [[1, 0]]],
  ['success beside a failure with more harm', ['missing claim status', 'missing'], [[0], [1]]],
  ['success with another detail', ['missing claim status', 'missing detail'], [[0], [1]]],
  ['a part of the harm of another', ['missing', 'missing claim'], [[1, 0]]],
  ['a lesser harm that a worse finding also has', ['claim taint', 'taint'], [[0], [1]]],
  ['opposite harm to one object', ['extra', 'missing'], [[1], [0]]],
  ['a denied request', ['missing', 'denied'], [[1], [0]]],
  ['no differences', ['', 'status', ''], [[1], [0, 2]]],
])('groupByHarm orders and groups findings with %s', (_, findings, expected) => {
  const symptoms = findings.map((names, index) => ({
    index,
    type: 'no-recovery',
    subjects: names.split(' ').flatMap((name) => harms[name] ?? []),
  }));
  expect(groupByHarm(symptoms).map((group) => group.map(({ index }) => index))).toEqual(expected);
});

it('groupByHarm puts all write loops in one group, and nothing else', () => {
  const loops = [harms.missing, harms.taint].map((it) => ({
    type: 'never-at-rest',
    subjects: [it],
  }));
  const other = { type: 'no-recovery', subjects: [harms.missing] };
  expect(groupByHarm([...loops, other])).toEqual([loops, [other]]);
});
