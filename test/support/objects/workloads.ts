// Builds workloads whose Pods have the label `app: <name>`.
import { controllerReference } from '../../../apiserver/kinds/objects.ts';
import { observed, pod, timeAt } from '../servers/reconcile.ts';

/** `behavior` goes into the template, so changing it starts a rollout. */
export const podTemplate = (app, { image = 'nginx:1', behavior = undefined, ...spec } = {}) => ({
  metadata: {
    labels: { app },
    ...(behavior && { annotations: { 'frontdesk.test/behavior': behavior } }),
  },
  spec: { containers: [{ name: 'app', image }], ...spec },
});

const builderFor =
  (kind) =>
  (name, spec = {}, metadata = {}) => ({
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, ...metadata },
    spec: { selector: { matchLabels: { app: name } }, template: podTemplate(name), ...spec },
  });

export const daemonSet = builderFor('DaemonSet');
export const deployment = builderFor('Deployment');
export const replicaSet = builderFor('ReplicaSet');
export const statefulSet = builderFor('StatefulSet');

export const replicationController = (name, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'ReplicationController',
  metadata: { name },
  spec: { selector: { app: name }, template: podTemplate(name), ...spec },
});

export const podQuota = (pods) => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'pods' },
  spec: { hard: { pods: String(pods) } },
});

export const claimTemplate = (name, spec = {}) => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
});

export const ownedBy = (owner) => ({ ownerReferences: [controllerReference(observed(owner))] });

/** Returns a Pod that has been ready since second 0. With `node: null`, it is not scheduled. */
export const ownedPod = (
  owner,
  name,
  { node = 'node-1', phase = 'Running', isReady = true, labels = {}, metadata = {} } = {},
) => ({
  ...pod(
    name,
    { nodeName: node ?? undefined },
    {
      labels: { ...owner.spec.template.metadata.labels, ...labels },
      ...ownedBy(owner),
      ...metadata,
    },
  ),
  status: {
    phase,
    conditions: [
      { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: timeAt(0) },
    ],
  },
});

/** Returns a ControllerRevision whose name, hash and image are all `v<number>`. */
export const revision = (owner, number) => ({
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: {
    name: `v${number}`,
    labels: { app: owner.metadata.name, 'controller-revision-hash': `v${number}` },
    ...ownedBy(owner),
  },
  data: { spec: { template: podTemplate(owner.metadata.name, { image: `v${number}` }) } },
  revision: number,
});

/** Lists the writes of a reconcile as `verb name`, without status updates. */
export const summarize = ({ writes }) =>
  writes
    .filter(({ subresource }) => subresource !== 'status')
    .map(({ verb, object: { metadata } }) => `${verb} ${metadata.name ?? metadata.generateName}`);

export const job = (name, spec = {}, podOptions = {}) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: { template: podTemplate(name, { restartPolicy: 'Never', ...podOptions }), ...spec },
});

export const service = (name, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec },
});

export const disruptionBudget = (name, spec) => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name },
  spec: { selector: { matchLabels: { app: name } }, ...spec },
});

export const claim = (name, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  ...claimTemplate(name, spec),
});

export const volume = (name, storage, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage },
    hostPath: { path: '/data' },
    ...spec,
  },
});

export const cronJob = (name, spec = {}) => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name },
  spec: { schedule: '* * * * *', jobTemplate: { spec: job(name).spec }, ...spec },
});

/** Scales the Deployment of the same name to keep its CPU use at half of its requests. */
export const autoscaler = (name, spec = {}) => ({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
    maxReplicas: 10,
    metrics: [
      {
        type: 'Resource',
        resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
      },
    ],
    ...spec,
  },
});
