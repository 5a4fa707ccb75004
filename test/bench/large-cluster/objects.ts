// The objects of a large cluster. Each node has 30 Pods, each application has 30 Pods and a
// ConfigMap, and each namespace has 100 applications.
import { randomBytes } from 'node:crypto';

export const podsPerNode = 30;
export const podsPerNamespace = 3000;
export const sliceCount = 50;
export const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
export const slicesPath = '/apis/discovery.k8s.io/v1/namespaces/team0/endpointslices';

const time = '2027-01-01T00:00:00Z';
const image = 'registry.example/team/web';

export const range = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index));

const randomHex = (): string => randomBytes(32).toString('hex');

export const microTime = (): string => new Date().toISOString().replace('Z', '000Z');

/** The methods take the index of a Pod. Beyond `podCount`, its place in the cluster repeats. */
export class Layout {
  readonly nodeCount: number;
  readonly podCount: number;

  constructor(nodeCount: number) {
    this.nodeCount = nodeCount;
    this.podCount = nodeCount * podsPerNode;
  }

  namespacePath(pod: number): string {
    return `/api/v1/namespaces/team${Math.floor((pod % this.podCount) / podsPerNamespace)}`;
  }

  podPath(pod: number): string {
    return `${this.namespacePath(pod)}/pods/p${pod}`;
  }

  app(pod: number): string {
    return `app${Math.floor((pod % this.podCount) / podsPerNode)}`;
  }

  node(pod: number): string {
    return `n${pod % this.nodeCount}`;
  }
}

export const buildPod = (layout: Layout, index: number): object => ({
  metadata: {
    name: `p${index}`,
    labels: { app: layout.app(index), 'pod-template-hash': '7d9c5b6f48' },
  },
  spec: {
    nodeName: layout.node(index),
    containers: [
      {
        name: 'web',
        image: `${image}:1.24.3`,
        ports: [{ containerPort: 8080 }],
        env: range(3, (n) => ({ name: `SETTING_${n}`, value: `https://service-${n}.example` })),
        resources: { requests: { cpu: '100m', memory: '128Mi' } },
        volumeMounts: [{ name: 'config', mountPath: '/etc/app' }],
      },
    ],
    volumes: [{ name: 'config', configMap: { name: layout.app(index) } }],
  },
});

export const buildRunningStatus = (index: number): object => ({
  status: {
    phase: 'Running',
    startTime: time,
    podIP: `10.${64 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`,
    conditions: ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => ({
      type,
      status: 'True',
      lastTransitionTime: time,
    })),
    containerStatuses: [
      {
        name: 'web',
        ready: true,
        started: true,
        restartCount: 0,
        image: `${image}:1.24.3`,
        imageID: `${image}@sha256:${randomHex()}`,
        containerID: `containerd://${randomHex()}`,
        state: { running: { startedAt: time } },
      },
    ],
  },
});

export const buildNode = (index: number): object => ({
  metadata: {
    name: `n${index}`,
    labels: {
      'kubernetes.io/hostname': `n${index}`,
      'topology.kubernetes.io/zone': `z${index % 3}`,
    },
  },
  status: {
    capacity: { cpu: '16', memory: '64Gi', pods: '110' },
    conditions: [
      { type: 'Ready', status: 'True', lastHeartbeatTime: time, lastTransitionTime: time },
    ],
    images: range(20, (n) => ({
      names: [`registry.example/team/image${n}@sha256:${randomHex()}`],
      sizeBytes: 1e8,
    })),
  },
});

export const buildLease = (node: number): object => ({
  metadata: { name: `n${node}` },
  spec: { holderIdentity: `n${node}`, leaseDurationSeconds: 40, renewTime: microTime() },
});

export const buildConfigMap = (app: number): object => ({
  metadata: { name: `app${app}` },
  data: { config: randomHex().repeat(8) },
});

export const buildSlice = (layout: Layout, app: number): object => ({
  metadata: { name: `app${app}`, labels: { 'kubernetes.io/service-name': `app${app}` } },
  addressType: 'IPv4',
  ports: [{ port: 8080 }],
  endpoints: range(podsPerNode, (n) => ({
    addresses: [`10.64.${app & 255}.${n + 1}`],
    conditions: { ready: true },
    nodeName: layout.node(app * podsPerNode + n),
  })),
});
