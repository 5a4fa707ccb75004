// The targets are paused Deployments that select Pods without an owner. Scaling then changes no Pod,
// so the outcome does not depend on when the real controller reads the metrics.
import { pod } from '../../../support/servers/reconcile.ts';
import { autoscaler, deployment } from '../../../support/objects/workloads.ts';
import { oneOf, randomCases, rarely, several } from '../random-cases.ts';
import { create, remove } from '../steps.ts';

const metricOf = ({ name, container, type, goal }) => {
  const averageValue = name === 'cpu' ? `${goal}m` : `${goal}Mi`;
  const target =
    type === 'Utilization' ? { type, averageUtilization: goal } : { type, averageValue };
  return container === undefined
    ? { type: 'Resource', resource: { name, target } }
    : { type: 'ContainerResource', containerResource: { name, container, target } };
};

function buildPod({ state, use }, at, { hasSidecar, lacksRequests }, id) {
  const requests = lacksRequests && at === 0 ? {} : { cpu: '100m', memory: '100Mi' };
  const container = (name) => ({ name, image: 'app:1', resources: { requests } });
  const behavior = { name: state, cpu: `${use}m`, memory: `${use}Mi` };
  return pod(
    `${id}-p${at}`,
    {
      containers: [container('app')],
      initContainers: hasSidecar ? [{ ...container('proxy'), restartPolicy: 'Always' }] : [],
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 3600,
    },
    { labels: { app: id }, annotations: { 'frontdesk.test/behavior': JSON.stringify(behavior) } },
  );
}

/** No window or period ends during the test. */
const rules = oneOf(
  ...[undefined, 'Min', 'Disabled'].flatMap((selectPolicy) =>
    [0, 0, 3600].map((stabilizationWindowSeconds) => ({
      selectPolicy,
      stabilizationWindowSeconds,
      policies: [
        { type: 'Pods', value: 1, periodSeconds: 1800 },
        { type: 'Percent', value: 60, periodSeconds: 1800 },
      ],
    })),
  ),
);

export const scenarios = [
  await randomCases({
    name: 'an autoscaler calculates and limits the replica count',
    namespace: 'scaling',
    isSlow: true,
    count: 40,
    fields: {
      pods: several(0, 3, {
        state: oneOf(
          ...Array(5).fill('ready'),
          'never-ready',
          'pending',
          'complete',
          'fail',
          'slow-terminate',
        ),
        use: oneOf(5, 30, 52, 70, 120),
      }),
      metrics: several(1, 2, {
        name: oneOf('cpu', 'memory'),
        container: oneOf(undefined, undefined, undefined, 'app', 'app', 'proxy'),
        type: oneOf('Utilization', 'Utilization', 'AverageValue'),
        goal: oneOf(30, 50, 150),
      }),
      hasSidecar: rarely,
      lacksRequests: oneOf(true, ...Array(9).fill(false)),
      replicas: oneOf(0, 1, 1, 2, 2, 3, 3, 4, 6),
      minReplicas: oneOf(1, 1, 2),
      maxReplicas: oneOf(3, 5, 8),
      scaleUp: rules,
      scaleDown: rules,
      hasBehavior: oneOf(true, true, false),
      isTargetMissing: oneOf(true, ...Array(19).fill(false)),
    },
    stepsOf(values, id) {
      const { pods, metrics, replicas, minReplicas, maxReplicas, scaleUp, scaleDown } = values;
      const behavior = values.hasBehavior ? { scaleUp, scaleDown } : undefined;
      return [
        [
          !values.isTargetMissing && create(deployment(id, { replicas, paused: true })),
          pods.map((each, at) => create(buildPod(each, at, values, id))),
        ],
        pods.map(({ state }, at) => state === 'slow-terminate' && remove(`Pod/${id}-p${at}`)),
        create(
          autoscaler(id, { minReplicas, maxReplicas, behavior, metrics: metrics.map(metricOf) }),
        ),
        // The real controller would otherwise keep polling during other scenarios.
        remove(`HorizontalPodAutoscaler/${id}`),
      ];
    },
  }),
  {
    name: 'two autoscalers of the same Pods are ambiguous',
    steps: [
      create(
        deployment('web', { paused: true }),
        buildPod({ state: 'ready', use: 50 }, 0, {}, 'web'),
      ),
      create(autoscaler('web')),
      create({ ...autoscaler('web'), metadata: { name: 'second' } }),
      remove('HorizontalPodAutoscaler/second'),
    ],
  },
];
