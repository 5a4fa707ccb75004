// A Pod of the size that clusters hold. With its status and managedFields, it has about 12 kB.
import { randomBytes } from 'node:crypto';

const randomHash = (): string => randomBytes(32).toString('hex');
const probe = (path: string) => ({ httpGet: { path, port: 8080 }, initialDelaySeconds: 5 });

const container = (name: string, app: string, variableCount: number) => ({
  name,
  image: `registry.example/team/${name}-${app}:1.24.3`,
  args: ['--config=/etc/app/config.yaml', '--log-format=json'],
  ports: [{ name, containerPort: 8000 + variableCount }],
  env: [
    { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    ...Array.from({ length: variableCount }, (_, index) => ({
      name: `${app.toUpperCase()}_SETTING_${index}`,
      value: `https://service-${index}.example`,
    })),
  ],
  resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '512Mi' } },
  livenessProbe: probe('/healthz'),
  readinessProbe: probe('/readyz'),
  securityContext: {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    runAsNonRoot: true,
  },
  volumeMounts: [
    { name: 'config', mountPath: '/etc/app' },
    { name: 'scratch', mountPath: '/scratch' },
  ],
});

/** `owner` is the metadata of a ReplicaSet, after which the Pod's application is named. */
export const realPod = (
  name: string,
  nodeName: string,
  { name: app, uid }: { name: string; uid: string },
) => ({
  metadata: {
    name,
    labels: {
      app,
      'app.kubernetes.io/version': '1.24.3',
      'pod-template-hash': '7d9c5b6f48',
      team: 'payments',
    },
    annotations: { 'checksum/config': randomHash(), 'prometheus.io/scrape': 'true' },
    ownerReferences: [
      {
        apiVersion: 'apps/v1',
        kind: 'ReplicaSet',
        name: app,
        uid,
        controller: true,
        blockOwnerDeletion: true,
      },
    ],
  },
  spec: {
    nodeName,
    containers: [container('web', app, 15), container('proxy', app, 8)],
    volumes: [
      { name: 'config', configMap: { name: app } },
      { name: 'scratch', emptyDir: {} },
    ],
  },
});

const time = '2027-01-01T00:00:00Z';
const conditionTypes = [
  'PodReadyToStartContainers',
  'Initialized',
  'Ready',
  'ContainersReady',
  'PodScheduled',
];

export const runningStatus = (index: number) => ({
  phase: 'Running',
  startTime: time,
  podIP: `10.1.${index >> 8}.${index & 255}`,
  conditions: conditionTypes.map((type) => ({ type, status: 'True', lastTransitionTime: time })),
  containerStatuses: ['proxy', 'web'].map((name) => ({
    name,
    ready: true,
    started: true,
    restartCount: 0,
    image: `registry.example/team/${name}:1.24.3`,
    imageID: `registry.example/team/${name}@sha256:${randomHash()}`,
    containerID: `containerd://${randomHash()}`,
    state: { running: { startedAt: time } },
  })),
});
