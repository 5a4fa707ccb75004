import { job } from '../../../support/objects/workloads.ts';
import { create, patch, remove, together, waitFor, withPod } from '../steps.ts';

const finished = (name) =>
  waitFor(`Job/${name}`, ({ status }) =>
    status.conditions?.some(({ type }) => type === 'Complete' || type === 'Failed'),
  );
const run = (object) => together(create(object), finished(object.metadata.name));
const indexed = { completionMode: 'Indexed', completions: 3, parallelism: 3 };
const exitCode3 = { behavior: '{"name": "fail", "exitCode": 3}' };
const onExitCode3 = (action) => ({
  podFailurePolicy: { rules: [{ action, onExitCodes: { operator: 'In', values: [3] } }] },
});
const complete = (name) => async (context) => {
  const pods = { apiVersion: 'v1', kind: 'Pod', namespace: context.namespace };
  const { items } = await context.client.list(pods);
  const pod = items.find(({ metadata }) => metadata.generateName === `${name}-`);
  await context.cluster.setPodBehavior({ ...pods, ...pod }, 'complete');
};

export const scenarios = [
  {
    name: 'Job: completions, indexes and deletion',
    steps: [
      run(job('plain', { completions: 3, parallelism: 2 })),
      run(job('indexed', indexed)),
      remove('Job/plain', { propagationPolicy: 'Background' }),
    ],
  },
  {
    name: 'Job: backoff limit and deadline',
    steps: [
      run(job('never', { backoffLimit: 0 }, exitCode3)),
      run(job('late', { activeDeadlineSeconds: 3 }, { behavior: 'ready' })),
    ],
  },
  {
    name: 'Job: failure policies',
    steps: [
      run(job('fatal', onExitCode3('FailJob'), exitCode3)),
      run(
        job(
          'index',
          { ...indexed, backoffLimitPerIndex: 1, ...onExitCode3('FailIndex') },
          exitCode3,
        ),
      ),
    ],
  },
  {
    name: 'Job: success policy',
    steps: [
      create(
        job(
          'leader',
          { ...indexed, successPolicy: { rules: [{ succeededIndexes: '0' }] } },
          { behavior: 'ready' },
        ),
      ),
      together(complete('leader-0'), finished('leader')),
    ],
  },
  {
    name: 'Job: a Pod that is deleted before it is scheduled',
    isSlow: true,
    steps: [
      create(job('stuck', { podReplacementPolicy: 'Failed' }, { nodeSelector: { no: 'where' } })),
      together(
        withPod('app=stuck', remove),
        waitFor('Job/stuck', ({ status }) => status.failed === 1 && status.active === 1),
      ),
    ],
  },
  {
    name: 'Job: suspend and resume',
    steps: [
      create(job('work', { suspend: true, parallelism: 2 }, { behavior: 'ready' })),
      patch('Job/work', { spec: { suspend: false } }),
      patch('Job/work', { spec: { suspend: true } }),
    ],
  },
];
