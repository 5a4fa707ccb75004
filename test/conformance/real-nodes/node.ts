// `node.ts NAME DIR IMAGES` is one node, in its own network, mount and UTS namespaces. It runs
// containerd, a kubelet and kube-proxy with the credentials in DIR, and writes their logs there.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isHealthy, run, startDaemon } from '../../support/programs/daemon.ts';
import { cniDirs, startNode } from '../../support/programs/real-node.ts';
import { requireIsolation } from '../../support/programs/run-isolated.ts';
import { until } from '../../support/until.ts';
import { clusterCidr, configureNode, gatewayIp, nodes } from './network.ts';

requireIsolation();
const [name, dir, archive] = process.argv.slice(2);
const node = nodes.find((candidate) => candidate.name === name);

run('hostname', name);
for (const path of ['/run', '/var/lib']) run('mount', '--types=tmpfs', 'tmpfs', path);
run('mount', '--bind', dir, '/var/log');
run('mount', '--make-rshared', '/');
mkdirSync(process.env.TMPDIR);
process.send('isolated');
await until(() => run('ip', 'link').includes('eth0'));
configureNode(node);

const ipam = { type: 'host-local', subnet: node.podCidr, routes: [{ dst: '0.0.0.0/0' }] };
const plugins = [
  { type: 'ptp', ipam },
  { type: 'portmap', capabilities: { portMappings: true } },
];
mkdirSync(cniDirs.config);
writeFileSync(
  join(cniDirs.config, 'pods.conflist'),
  JSON.stringify({ cniVersion: '0.4.0', name: 'pods', plugins }),
);

await startNode({
  ...node,
  images: { archive, sandbox: 'registry.k8s.io/pause:3.10.2', snapshotter: 'overlayfs' },
  kubeconfigPath: join(dir, 'kubelet.kubeconfig'),
  config: {
    address: node.ip,
    authentication: {
      x509: { clientCAFile: join(dir, 'ca.crt') },
      anonymous: { enabled: false },
      webhook: { enabled: true },
    },
    authorization: { mode: 'Webhook' },
    clusterDNS: [gatewayIp],
    clusterDomain: 'cluster.local',
  },
  flags: [`--bootstrap-kubeconfig=${join(dir, 'bootstrap.kubeconfig')}`],
});

const proxyFlags = [
  `--kubeconfig=${join(dir, 'kube-proxy.kubeconfig')}`,
  `--cluster-cidr=${clusterCidr}`,
  // With these three, kube-proxy sets no sysctl of the host.
  '--conntrack-max-per-core=0',
  '--conntrack-tcp-timeout-established=0',
  '--conntrack-tcp-timeout-close-wait=0',
];
await startDaemon('kube-proxy', proxyFlags, () => isHealthy('http://127.0.0.1:10256/healthz'));
process.send('ready');
// The open channel keeps this process, and with it the namespaces, until the cluster ends.
process.channel.ref();
