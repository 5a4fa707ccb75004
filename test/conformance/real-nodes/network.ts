// The addresses of the cluster. The control plane and the nodes share a bridge, which leads nowhere else.
import { run } from '../../support/programs/daemon.ts';

export const memberIps = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];
export const [gatewayIp] = memberIps;
export const serviceCidr = '10.96.0.0/16';
export const kubernetesServiceIp = '10.96.0.1';
export const clusterCidr = '10.244.0.0/16';
/** Several tests need two nodes, and none needs more. */
export const nodes = [1, 2].map((number) => ({
  name: `node-${number}`,
  ip: `192.0.2.${10 + number}`,
  podCidr: `10.244.${number}.0/24`,
}));

const ip = (line) => run('ip', ...line.split(' '));

export function createBridge() {
  // Without an address of its own, the bridge would take a new one from each port that is added.
  ip('link add cluster0 address 02:00:00:00:00:01 type bridge');
  for (const address of memberIps) ip(`address add ${address}/24 dev cluster0`);
  ip('link set cluster0 up');
  for (const node of nodes) ip(`route add ${node.podCidr} via ${node.ip}`);
  // The API server reaches a cluster IP through the kube-proxy of a node.
  ip(`route add ${serviceCidr} via ${nodes[0].ip}`);
}

/** Gives the network namespace of a process the interface eth0. */
export function connectToBridge({ name }, pid) {
  ip(`link add ${name} type veth peer name eth0 netns ${pid}`);
  ip(`link set ${name} master cluster0 up`);
}

/** Runs in the network namespace of the node. */
export function configureNode(node) {
  ip('link set lo up');
  ip(`address add ${node.ip}/24 dev eth0`);
  ip('link set eth0 up');
  ip(`route add default via ${gatewayIp}`);
  for (const other of nodes) if (other !== node) ip(`route add ${other.podCidr} via ${other.ip}`);
}
