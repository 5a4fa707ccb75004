import { restart } from '../../../../checkers/test-controller/faults/catalog/restart.ts';
import { watchClose } from '../../../../checkers/test-controller/faults/catalog/watch-faults.ts';
import { crash } from '../../../../checkers/test-controller/faults/catalog/write-faults.ts';
import { reduceToQuickPlan } from '../../../../checkers/test-controller/faults/quick.ts';

const runOf = (fault) => ({ id: fault.name, fault, step: { number: 1 }, endIndex: 1 });
const crashAt = (resource, name, earlierWrites = 0) => ({
  ...runOf(crash),
  id: `${resource}/${name}:${earlierWrites + 1}`,
  write: { point: { match: { verb: 'update', resource, name } }, target: { earlierWrites } },
});

it('the quick plan has one run of each class, whatever the order of the writes', () => {
  const plan = [
    { ...crashAt('pods', 'a'), notApplicable: 'for a reason' },
    crashAt('pods', 'b'),
    crashAt('pods', 'b', 1),
    crashAt('pods', 'b', 2),
    crashAt('pods', 'c'),
    crashAt('secrets', 'c'),
    runOf(watchClose),
    { ...runOf(restart), id: 'a', isSecondChoice: true },
    runOf(restart),
  ];
  for (const ordered of [plan, plan.toReversed()]) {
    const omitted = reduceToQuickPlan(ordered, {}, []).filter((it) => it.similarRunId);
    expect(Object.fromEntries(omitted.map((it) => [it.id, it.similarRunId]))).toEqual({
      a: 'restart',
      'pods/b:3': 'pods/b:2',
      'pods/c:1': 'pods/b:1',
    });
  }
});

it.each([
  ['changes an object', [{}], 1],
  ['only checks something', [], 2],
])(
  'if a later command %s, a quick crash ends accordingly, and a restart goes on',
  (_, changed, lastIndex) => {
    const steps = ['start', 'apply', 'run', 'delete'].map((type) => ({ action: { type } }));
    const expectation = { changedByStep: () => changed };
    const plan = reduceToQuickPlan([crashAt('pods', 'a'), runOf(restart)], expectation, steps);
    expect(plan.map((planned) => planned.lastIndex)).toEqual([lastIndex, undefined]);
  },
);
