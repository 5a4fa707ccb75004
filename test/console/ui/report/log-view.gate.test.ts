// Tests the folding of repeated requests, and the comparison of two runs.
import { groupRepeats, requestsOnlyIn } from '../../../../console/ui/report/log-view.ts';

it.each([
  ['aaa', 'a a a'],
  ['xaaaay', 'x 4a y'],
  ['xabbabbabbabby', 'x 4a 8b y'],
  ['ababab', 'a b a b a b'],
  ['aaaaxaaaa', '4a x 4a'],
])('folds the requests %s to %s', (names, expected) => {
  const groups = groupRepeats([...names].map((name) => ({ name, time: '1' })));
  const labels = groups.map((group) => `${group.length > 1 ? group.length : ''}${group[0].name}`);
  expect(labels.join(' ')).toBe(expected);
});

it('finds the requests that the other run never made, whatever their result and generated name', () => {
  const create = (id, name, more = {}) => ({ id, verb: 'create', name, ...more });
  const generated = { generateName: 'web-' };
  const faulty = { rows: [create(1, 'a', { code: 500 }), create(2, 'web-1', generated)] };
  const clean = {
    rows: [create(1, 'a'), create(2, 'web-2', generated), create(3, 'b'), create(-1, 'in-process')],
  };
  expect([...requestsOnlyIn(clean, faulty)]).toEqual([create(3, 'b')]);
});
