import { compareStep } from '../../../../checkers/test-controller/verdict/compare-step.ts';
import { expectationOf, object, snapshotOf } from '../snapshots.ts';

const widgets = (value) => [object('Widget', { name: 'demo' }, { status: { value } })];

it.each([
  ['Pending', 'Ready', 'Pending', []],
  ['Pending', 'Ready', 'Ready', []],
  ['Pending', 'Ready', 'Failed', ['status.value']],
  ['Starting', 'Ready (3/3)', 'Failed', ['status.value']],
  [0, 3, 1, ['status.value']],
  ['none', 'took 1.52s', 'took 1.49s', []],
  [1, 5, 6, [], 4],
])('if a status changes late from %s to %s, %s differs in %j', (...row) => {
  const [early, late, value, expected, changeCount = 1] = row;
  const afterWait = { latest: widgets(late)[0], changes: new Map([['status.value', changeCount]]) };
  const expectation = expectationOf(() => widgets(early));
  expectation.addLongRun(expectation.runs[0], expectation.normalize(snapshotOf([afterWait])));
  const state = expectation.normalize(snapshotOf(widgets(value)));
  const differences = compareStep({ stepIndex: 0, state, unmetConditions: [] }, expectation);
  expect(differences.map(({ field }) => field)).toEqual(expected);
});
