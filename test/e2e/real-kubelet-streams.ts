// A script for `runIsolated`. It joins a real kubelet as docs/guides/join-a-real-node.md describes, runs kubectl
// against a Pod, and prints the results. Its argument is a Python interpreter that has the package
// `kubernetes`, if there is one.
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { startCluster } from '../../cluster/index.ts';
import {
  busyboxImage,
  realNode,
  realPodFields,
  startRealKubelet,
} from '../support/programs/real-kubelet.ts';
import { until } from '../support/until.ts';

const [python] = process.argv.slice(2);
process.chdir('/run/tmp');
const cluster = await startCluster({
  dataDir: 'data',
  authorizationMode: ['Node', 'RBAC'],
  enableAdmissionPlugins: ['NodeRestriction'],
  enableBootstrapTokenAuth: true,
  kubeletPreferredAddressTypes: ['InternalIP'],
  requestTimeout: '20s',
});
const client = cluster.client();
const env = { ...process.env, KUBECONFIG: cluster.kubeconfigPath };
const run = (program, args, input = '', extra = {}) =>
  new Promise<{ code; stdout: string; stderr: string }>((resolve) => {
    execFile(program, args, { env: { ...env, ...extra } }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    ).stdin!.end(input);
  });
const kubectl = (line: string) => run('kubectl', line.split(' '));

await client.create({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'bootstrap-token-abcdef', namespace: 'kube-system' },
  type: 'bootstrap.kubernetes.io/token',
  stringData: {
    'token-id': 'abcdef',
    'token-secret': '0123456789abcdef',
    'usage-bootstrap-authentication': 'true',
  },
});
const approver = 'system:certificates.k8s.io:certificatesigningrequests:nodeclient';
for (const name of ['system:node-bootstrapper', approver])
  await client.create({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { kind: 'ClusterRole', name },
    subjects: [{ kind: 'Group', name: 'system:bootstrappers' }],
  });
const clientCAFile = '/run/tmp/data/pki/ca.crt';
const bootstrap = {
  apiVersion: 'v1',
  kind: 'Config',
  clusters: [
    { name: 'c', cluster: { server: cluster.url, 'certificate-authority': clientCAFile } },
  ],
  users: [{ name: 'u', user: { token: 'abcdef.0123456789abcdef' } }],
  contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
  'current-context': 'x',
};
writeFileSync('bootstrap.json', JSON.stringify(bootstrap));
const config = {
  address: realNode.ip,
  authentication: {
    x509: { clientCAFile },
    anonymous: { enabled: false },
    webhook: { enabled: true },
  },
  authorization: { mode: 'Webhook' },
};
await startRealKubelet('/run/tmp/kubelet.conf', config, [
  '--bootstrap-kubeconfig=/run/tmp/bootstrap.json',
]);

const script =
  'echo page > /tmp/index.html; httpd -p 8080 -h /tmp; while :; do echo tick; sleep 1; done';
const pod = await client.create({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: {
    ...realPodFields,
    containers: [{ name: 'app', image: busyboxImage, command: ['sh', '-c', script] }],
  },
});
await until(async () => (await client.get(pod)).status.phase === 'Running', 240_000);

/** Starts kubectl, and returns a function that returns its output so far. */
function follow(line: string) {
  const child = spawn('kubectl', line.split(' '), { env });
  let output = '';
  child.stdout.on('data', (chunk) => (output += String(chunk)));
  return () => output;
}
const log = follow('logs -f web');
const forwarding = follow('port-forward web 18080:8080');
const attached = follow('attach web');
const exec = ['exec', '-i', 'web', '--', 'sh', '-c', 'tr a-z A-Z; echo err >&2; exit 3'];
const results: Record<string, unknown> = {
  exec: await run('kubectl', exec, 'input'),
  execOverSpdy: await run('kubectl', exec, 'input', { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false' }),
  podProxy: (await kubectl('get --raw /api/v1/namespaces/default/pods/web:8080/proxy/')).stdout,
  nodeProxy: (await kubectl(`get --raw /api/v1/nodes/${realNode.name}/proxy/healthz`)).stdout,
};
const bytes = randomBytes(5_000_000);
writeFileSync('sent', bytes);
await kubectl('cp sent web:/tmp/file');
await kubectl('cp web:/tmp/file received');
results['isCopyIntact'] = bytes.equals(readFileSync('received'));
if (python !== undefined) {
  const program = `from kubernetes import client, config, stream
config.load_kube_config()
call = client.CoreV1Api().connect_get_namespaced_pod_exec
print(stream.stream(call, "web", "default", command=["echo", "python"], stdout=True), end="")`;
  results['python'] = await run(python, ['-c', program]);
}
// The streams must outlast the request timeout.
await until(() => attached().split('tick').length > 22, 120_000);
const { length } = log();
await until(() => log().length > length && forwarding().includes('Forwarding from'), 60_000);
results['portForward'] = await (await fetch('http://127.0.0.1:18080/')).text();
if (!process.stdout.write(JSON.stringify(results))) await once(process.stdout, 'drain');
await cluster.stop();
process.exit(0);
