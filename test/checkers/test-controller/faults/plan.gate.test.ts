import { Expectation } from '../../../../checkers/test-controller/compare/expectation.ts';
import { allFaults } from '../../../../checkers/test-controller/faults/catalog.ts';
import {
  staleList,
  staleView,
} from '../../../../checkers/test-controller/faults/catalog/stale-data.ts';
import { interleave, planRuns } from '../../../../checkers/test-controller/faults/plan.ts';
import { object, snapshotOf } from '../snapshots.ts';

const widgets = { group: '', resource: 'widgets' };
const views = {
  '1/stale-view/previous': [[widgets], 'after', 0],
  '1/stale-view/settled': [[widgets], 'before', 1],
  '1/stale-view/current': [[widgets], 'after', 1],
};
const everything = [[{}], 'after', 0];

it.each([
  [
    'streams its lists',
    { verb: 'watch' },
    ['widgets'],
    { ...views, '1/stale-view/all': everything },
  ],
  [
    'accepts a stale list',
    { verb: 'list', resourceVersion: '0' },
    [],
    { ...views, '1/stale-list': everything },
  ],
  ['lists consistently', { verb: 'list', resourceVersion: '' }, [], {}],
])(
  'planRuns selects the stale reads of a controller that %s',
  (_, read, streamedResources, expected) => {
    const checkpoint = {
      snapshot: snapshotOf([{ latest: object('Widget', { name: 'demo' }), stepChanges: ['*'] }]),
      requests: [{ ...widgets, kind: 'Widget', code: 200, ...read }],
      streamedResources,
    };
    const steps = ['start', 'apply'].map((type, number) => ({ number, action: { type } }));
    const expectation = new Expectation([[checkpoint, checkpoint]], { ignore: [], steps: [] });
    const runs = planRuns(expectation, steps, [staleList, staleView]).filter(
      (run) => !run.notApplicable,
    );
    expect(
      Object.fromEntries(
        runs.map(({ id, params: { matches, edge, step } }) => [id, [matches, edge, step.number]]),
      ),
    ).toStrictEqual(expected);
  },
);

it.each([
  ['delete', [expect.stringContaining('each new object as an update of the old one')]],
  ['patch', []],
])('planRuns describes a skipped %s that an apply follows', (type, details) => {
  const checkpoint = {
    snapshot: snapshotOf([{ latest: object('Widget', { name: 'demo' }), stepChanges: ['*'] }]),
    requests: [],
    streamedResources: [],
  };
  const steps = ['start', type, 'apply'].map((type, number) => ({ number, action: { type } }));
  const expectation = new Expectation([steps.map(() => checkpoint)], { ignore: [], steps: [] });
  const run = planRuns(expectation, steps, allFaults).find(({ id }) => id === '1/skipped-step');
  expect(run.faultDetails).toEqual(details);
});

it.each([
  [true, ['Pod a', 'Secret a', 'drift 1', 'Pod b', 'Secret cert', 'drift 2', 'drift 3']],
  [false, ['Pod a', 'drift 1', 'Secret a', 'drift 2', 'drift 3', 'Pod b', 'Secret cert']],
])(
  "interleave starts with the scenario's writes, one of each kind (budget: %s)",
  (hasBudget, ids) => {
    const [crash, drift] = ['crash', 'drift'].map((name) =>
      allFaults.find((it) => it.name === name),
    );
    const crashAt = (key, index) => ({ id: key, fault: crash, index, write: { point: { key } } });
    const runs = [
      crashAt('Secret cert', 0),
      ...['Pod a', 'Pod b', 'Secret a'].map((key) => crashAt(key, 1)),
      ...[1, 2, 3].map((number) => ({ id: `drift ${number}`, fault: drift, index: 1 })),
    ];
    expect(interleave(runs, hasBudget).map(({ id }) => id)).toEqual(ids);
  },
);
