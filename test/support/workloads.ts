// Builds workloads whose Pods have the label `app: <name>`.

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
