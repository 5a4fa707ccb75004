// Tests the folding of repeated requests.
import { expect, it } from '@jest/globals';
import { groupRepeats } from '../../../../console/ui/report/log-view.js';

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
