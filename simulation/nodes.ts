// The simulated Nodes: their initial objects, addresses and kubelet identity.
import type { JsonObject, KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import { authenticatedGroup } from '../apiserver/apimachinery/user-info.ts';
import type { Node } from '../apiserver/kinds/objects.ts';
import type { Identity } from '../controllers/framework/reconcile/reconciler.ts';
import { gitVersionOf } from '../apiserver/http/endpoints/version.ts';
import { kubeletGroup } from '../apiserver/bootstrap/simulated-kubelet-binding.ts';
import { defaultRelease, type Release } from '../apiserver/releases/release.ts';

/** The simulated kubelet manages every Node on which this label is "true". */
export const simulatedLabel = 'frontdesk.test/simulated';
/** The position of a Node that --simulated-nodes created, from 1. */
export const indexAnnotation = 'frontdesk.test/node-index';
/** While this annotation is "true", the Node's kubelet does nothing. */
export const stoppedAnnotation = 'frontdesk.test/stopped';

export const isSimulatedNode = (node: Node | undefined): node is Node =>
  node?.metadata.labels?.[simulatedLabel] === 'true';

export const isKubeletRunning = (node: Node | undefined): boolean =>
  isSimulatedNode(node) && node.metadata.annotations?.[stoppedAnnotation] !== 'true';

export const kubeletIdentity = (nodeName: string): Identity => ({
  user: {
    name: `system:node:${nodeName}`,
    uid: '',
    groups: ['system:nodes', kubeletGroup, authenticatedGroup],
    extra: {},
  },
  fieldManager: 'kubelet',
  source: { component: 'kubelet', host: nodeName },
});

export const formatIpv4 = (address: number): string =>
  [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');

/** Nodes have addresses in 10.127.0.0/16, and each has a /22 for its Pods in 10.128.0.0/9. */
const nodeNetwork = 0x0a7f0000;
export const podNetwork = { start: 0x0a800000, size: 2 ** 23 };
const addressesPerNode = 1024;
const zones = ['a', 'b', 'c'];

export const nodeNameAt = (index: number): string => `node-${index}`;

export function buildNode(index: number, now: string, release = defaultRelease): KubeObject {
  const name = nodeNameAt(index);
  const podCIDR = `${formatIpv4(podNetwork.start + index * addressesPerNode)}/22`;
  return {
    kind: 'Node',
    apiVersion: 'v1',
    metadata: {
      name,
      labels: {
        'beta.kubernetes.io/arch': 'amd64',
        'beta.kubernetes.io/os': 'linux',
        [simulatedLabel]: 'true',
        'kubernetes.io/arch': 'amd64',
        'kubernetes.io/hostname': name,
        'kubernetes.io/os': 'linux',
        // As in k3s and minikube, the control plane Node has no taint and also runs workloads.
        ...(index === 1 && { 'node-role.kubernetes.io/control-plane': '' }),
        'node.kubernetes.io/instance-type': 'simulated',
        'topology.kubernetes.io/region': 'region-1',
        'topology.kubernetes.io/zone': `zone-${zones[(index - 1) % zones.length] ?? ''}`,
      },
      annotations: { [indexAnnotation]: String(index) },
    },
    spec: { podCIDR, podCIDRs: [podCIDR] },
    status: initialNodeStatus(name, index, now, release),
  };
}

export function initialNodeStatus(
  name: string,
  index: number,
  now: string,
  release: Release,
): JsonObject {
  const capacity = { cpu: '32', 'ephemeral-storage': '1Ti', memory: '128Gi', pods: '1k' };
  return {
    capacity,
    allocatable: capacity,
    conditions: healthyConditions.map((condition) => ({
      ...condition,
      lastHeartbeatTime: now,
      lastTransitionTime: now,
    })),
    addresses: [
      { type: 'InternalIP', address: formatIpv4(nodeNetwork + index) },
      { type: 'Hostname', address: name },
    ],
    daemonEndpoints: { kubeletEndpoint: { Port: 10250 } },
    nodeInfo: {
      machineID: '',
      systemUUID: '',
      bootID: '',
      kernelVersion: 'simulated',
      osImage: 'frontdesk',
      containerRuntimeVersion: 'simulated://1.0.0',
      kubeletVersion: gitVersionOf(release),
      kubeProxyVersion: '',
      operatingSystem: 'linux',
      architecture: 'amd64',
    },
  };
}

export const healthyConditions = [
  ['MemoryPressure', 'False', 'KubeletHasSufficientMemory', 'has sufficient memory available'],
  ['DiskPressure', 'False', 'KubeletHasNoDiskPressure', 'has no disk pressure'],
  ['PIDPressure', 'False', 'KubeletHasSufficientPID', 'has sufficient PID available'],
  ['Ready', 'True', 'KubeletReady', 'is posting ready status'],
].map(([type = '', status = '', reason = '', text = '']) => ({
  type,
  status,
  reason,
  message: `kubelet ${text}`,
}));
