import { expect, it } from '@jest/globals';
import { compareStep } from '../../../../checkers/test-controller/verdict/compare-step.js';
import { baselineOf, object, snapshotOf } from '../snapshots.js';

const widgets = (value) => [object('Widget', { name: 'demo' }, { status: { value } })];

it.each([
  ['Pending', 'Ready', 'Pending', []],
  ['Pending', 'Ready', 'Ready', []],
  ['Pending', 'Ready', 'Failed', ['status.value']],
  [1, 5, 6, []],
])('if a status changes late from %s to %s, %s differs in %j', (early, late, value, expected) => {
  const baseline = baselineOf(() => widgets(early));
  baseline.addLongRun(baseline.runs[0], baseline.normalize(snapshotOf(widgets(late))));
  const state = baseline.normalize(snapshotOf(widgets(value)));
  const differences = compareStep({ stepIndex: 0, state, unmetConditions: [] }, baseline);
  expect(differences.map(({ field }) => field)).toEqual(expected);
});
