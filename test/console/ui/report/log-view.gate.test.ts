// Tests the heading of a request, the folding of repeated requests, and the comparison of two runs.
import { groupRepeats, headingOf, requestsOnlyIn } from '../../../../console/ui/report/log-view.ts';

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

it.each([
  [{ path: '/version?timeout=32s', code: 401 }, 'get /version: 401 after 2.0 ms'],
  [{ verb: 'list', resource: 'pods', kind: 'Pod', code: 200 }, 'list Pod: 200 after 2.0 ms'],
  [
    { resource: 'pods', subresource: 'log', name: 'web', code: 404, reason: 'NotFound' },
    'get pods/log web: 404 NotFound after 2.0 ms',
  ],
])('gives the request %j the heading %s', (fields, heading) => {
  const empty = { kind: '', resource: '', subresource: '', name: '', path: '' };
  expect(headingOf({ id: 1, verb: 'get', durationMs: 2, ...empty, ...fields })).toBe(heading);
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
