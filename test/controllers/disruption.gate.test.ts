import { disruptionController } from '../../controllers/disruption.ts';
import { reconcile, timeAt } from '../support/servers/reconcile.ts';
import {
  daemonSet,
  disruptionBudget,
  ownedPod,
  statefulSet,
} from '../support/objects/workloads.ts';

const set = statefulSet('web', { replicas: 4 });

/** The owner has three ready Pods. */
function run(spec, { owner = set, status = {}, seconds = 0 } = {}) {
  const pods = ['a', 'b', 'c'].map((name) => ownedPod(owner, name));
  const objects = [{ ...disruptionBudget('web', spec), status }, set, ...pods];
  const { writes, requeueAt } = reconcile(disruptionController, objects, seconds);
  return { ...writes[0].object.status, requeueAt };
}

test.each([
  [{ minAvailable: 1 }, 3, 1, 2],
  [{ minAvailable: '30%' }, 4, 2, 1],
  [{ maxUnavailable: 1 }, 4, 3, 0],
  [{ maxUnavailable: '30%' }, 4, 2, 1],
])(
  '%j expects %d Pods, needs %d and allows %d',
  (spec, expectedPods, desiredHealthy, disruptionsAllowed) => {
    expect(run(spec)).toMatchObject({ expectedPods, desiredHealthy, disruptionsAllowed });
  },
);

test('a budget that needs the scale of a DaemonSet allows nothing', () => {
  expect(run({ maxUnavailable: 1 }, { owner: daemonSet('web') })).toMatchObject({
    disruptionsAllowed: 0,
    conditions: [{ status: 'False', reason: 'SyncFailed' }],
  });
});

test('an evicted Pod that was not deleted is healthy again after two minutes', () => {
  const status = { disruptedPods: { a: timeAt(0) } };
  expect(run({ minAvailable: 1 }, { status })).toMatchObject({ currentHealthy: 2, requeueAt: 120 });
  expect(run({ minAvailable: 1 }, { status, seconds: 120 })).toMatchObject({
    currentHealthy: 3,
    disruptedPods: undefined,
  });
});
