import {
  jobController,
  ttlAfterFinishedController,
} from '../../../controllers/workloads/job/job.ts';
import { reconcile, timeAt } from '../../support/servers/reconcile.ts';
import { job, ownedPod, summarize } from '../../support/objects/workloads.ts';

const finalizers = ['batch.kubernetes.io/job-tracking'];
const indexKey = 'batch.kubernetes.io/job-completion-index';
const failureCountKey = 'batch.kubernetes.io/job-index-failure-count';
const indexed = { completionMode: 'Indexed', completions: 4, parallelism: 2 };
const onExitCode = (action, operator, values) => ({
  podFailurePolicy: { rules: [{ action, onExitCodes: { operator, values } }] },
});

/** The Pods are named `p0`, `p1` and so on. One that has failed did so with code 3 at second 0. */
function run({ spec = {}, status = {}, pods = [], seconds = 0, restartPolicy = 'Never' }) {
  const selector = { matchLabels: { app: 'j' } };
  const owner = {
    ...job('j', { selector, completions: 1, ...spec }, { restartPolicy }),
    status: { startTime: timeAt(0), ...status },
  };
  const objects = pods.map(
    ({ phase = 'Running', index, failures, restartCount = 0, ...rest }, at) => {
      const annotations = {
        [indexKey]: index?.toString(),
        [failureCountKey]: failures?.toString(),
      };
      const metadata = { finalizers, annotations, ...rest };
      const pod = ownedPod(owner, `p${at}`, { phase, isReady: phase === 'Running', metadata });
      const state =
        phase === 'Failed' ? { terminated: { exitCode: 3, finishedAt: timeAt(0) } } : {};
      return {
        ...pod,
        status: { ...pod.status, containerStatuses: [{ name: 'app', restartCount, state }] },
      };
    },
  );
  const result = reconcile(jobController, [owner, ...objects], seconds);
  const written = result.writes.find(({ subresource }) => subresource === 'status');
  return { ...result, actions: summarize(result), status: written?.object.status };
}

const failed = { phase: 'Failed' };
const counted = (pod) => ({ ...pod, finalizers: [] });
const deleted = { deletionTimestamp: timeAt(30) };

test.each([
  [
    'up to its parallelism',
    { spec: { completions: 5, parallelism: 2 } },
    ['create j-', 'create j-'],
  ],
  [
    'only the missing completions',
    { spec: { completions: 5, parallelism: 3 }, status: { succeeded: 4 } },
    ['create j-'],
  ],
  [
    'nothing for a work queue after a success',
    { spec: { completions: undefined, parallelism: 3 }, status: { succeeded: 1 }, pods: [{}] },
    [],
  ],
  [
    'the lowest free indexes',
    { spec: indexed, status: { completedIndexes: '0,2' } },
    ['create j-1-', 'create j-3-'],
  ],
  [
    'few Pods for two billion completions',
    { spec: { ...indexed, completions: 2e9 }, status: { completedIndexes: '0-1999999998' } },
    ['create j-1999999999-'],
  ],
  ['a replacement for a terminating Pod', { pods: [deleted] }, ['patch p0', 'create j-']],
  [
    'no replacement until a Pod has ended, if its policy says so',
    { spec: { podReplacementPolicy: 'Failed' }, pods: [deleted] },
    [],
  ],
  [
    'nothing, and removes a duplicate index without counting it',
    { spec: indexed, pods: [{ index: 0 }, { index: 0 }] },
    ['patch p1', 'delete p1'],
  ],
])('a Job creates %s', (_, input, actions) => {
  expect(run(input).actions).toEqual(actions);
});

test.each([
  [1, 10],
  [3, 40],
  [9, 600],
])('after %d failures, a Job waits for %d seconds', (count, requeueAt) => {
  const input = { spec: { backoffLimit: 20 }, pods: Array(count).fill(counted(failed)) };
  expect(run(input)).toMatchObject({ actions: [], requeueAt });
  expect(run({ ...input, seconds: requeueAt }).actions).toEqual(['create j-']);
});

test('a Pod is counted once, wherever the controller was interrupted', () => {
  const status = { uncountedTerminatedPods: { failed: ['uid-p0'] } };
  expect(run({ pods: [failed] }).status).toMatchObject({ ...status, failed: 0 });
  expect(run({ status, pods: [failed] })).toMatchObject({
    actions: ['patch p0'],
    status: undefined,
  });
  for (const pods of [[counted(failed)], []]) {
    const next = run({ status, pods }).status;
    expect([next.failed, next.uncountedTerminatedPods]).toEqual([1, {}]);
  }
});

test('a failed Pod keeps the failure count of its index until it is replaced', () => {
  const spec = { ...indexed, completions: 1, backoffLimitPerIndex: 2 };
  const input = { spec, pods: [{ ...failed, index: 0, failures: 1 }] };
  expect(run(input)).toMatchObject({ actions: [], requeueAt: 20 });
  const { metadata } = run({ ...input, seconds: 20 }).writes.at(-1).object;
  expect(metadata.annotations).toEqual({ [indexKey]: '0', [failureCountKey]: '2' });
});

test.each([
  ['BackoffLimitExceeded', { spec: { backoffLimit: 1 }, status: { failed: 1 }, pods: [failed] }],
  [
    'BackoffLimitExceeded',
    { spec: { backoffLimit: 2 }, restartPolicy: 'OnFailure', pods: [{ restartCount: 2 }] },
  ],
  [undefined, { spec: { backoffLimit: 0, ...onExitCode('Ignore', 'In', [3]) }, pods: [failed] }],
  ['PodFailurePolicy', { spec: onExitCode('FailJob', 'NotIn', [1]), pods: [failed] }],
  [undefined, { spec: onExitCode('FailJob', 'In', [1]), pods: [failed] }],
  ['DeadlineExceeded', { spec: { activeDeadlineSeconds: 5 }, pods: [{}], seconds: 5 }],
  [undefined, { spec: { activeDeadlineSeconds: 5 }, status: { startTime: timeAt(1) }, seconds: 5 }],
  ['JobSuspended', { spec: { activeDeadlineSeconds: 5, suspend: true }, seconds: 5 }],
  [
    'MaxFailedIndexesExceeded',
    {
      spec: { ...indexed, backoffLimitPerIndex: 0, maxFailedIndexes: 0 },
      pods: [{ ...failed, index: 1 }],
    },
  ],
  [
    'SuccessPolicy',
    {
      spec: {
        ...indexed,
        successPolicy: { rules: [{ succeededIndexes: '1-3', succeededCount: 2 }] },
      },
      status: { completedIndexes: '1,3' },
    },
  ],
  [
    undefined,
    {
      spec: {
        ...indexed,
        successPolicy: { rules: [{ succeededIndexes: '1-3', succeededCount: 2 }] },
      },
      status: { completedIndexes: '0,3' },
    },
  ],
  [
    'CompletionsReached',
    { spec: { ...indexed, completions: 2 }, status: { completedIndexes: '0-2' } },
  ],
])('a Job gets the condition reason %s: %j', (reason, input) => {
  expect(run(input).status?.conditions?.[0].reason).toBe(reason);
});

test('a Job fails only when its last Pod has terminated', () => {
  const status = {
    conditions: [{ type: 'FailureTarget', status: 'True', reason: 'R', message: 'm' }],
  };
  expect(run({ status, pods: [counted(deleted)] }).status.conditions).toHaveLength(1);
  expect(run({ status }).events).toEqual(['R: m']);
});

test('a finished Job is deleted when its TTL has passed', () => {
  const conditions = [{ type: 'Failed', status: 'True', lastTransitionTime: timeAt(5) }];
  const objects = [{ ...job('j', { ttlSecondsAfterFinished: 60 }), status: { conditions } }];
  expect(reconcile(ttlAfterFinishedController, objects, 64)).toMatchObject({
    writes: [],
    requeueAt: 65,
  });
  expect(summarize(reconcile(ttlAfterFinishedController, objects, 65))).toEqual(['delete j']);
});
