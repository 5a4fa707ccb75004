// The flags and the objects that the operations need.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { root } from '../support/certificates/ca-hierarchy.ts';
import { hostCrd } from '../support/mock-servers/converted-hosts.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { configMap, namespace, pod } from '../support/objects/objects.ts';
import { runCommand } from '../support/servers/server-process.ts';
import { until } from '../support/until.ts';
import { largeBytes } from './backend.ts';

export const core = '/api/v1/namespaces/default';
export const large = '/api/v1/namespaces/large/configmaps';
export const aggregated = '/apis/aggregated.example.com/v1';
export const hosts = (version) => `/apis/example.com/${version}/namespaces/default/hosts`;
/** A new lease for each lock would add a key to the index in each round. */
export const leaseId = 1;

const caBundle = btoa(root.certificate);
const [nodeIp, podIp] = ['192.0.2.1', '192.0.2.2'];
export const valueBytes = 500_000;
/** Random text stays large when it is compressed. */
export const largeData = () => ({ a: randomBytes(valueBytes * 0.75).toString('base64') });

/** Writes `largeBytes` as revisions of one object. */
export async function writeRevisions(server, name) {
  for (let bytes = 0; bytes < largeBytes; bytes += valueBytes)
    await server.api('PUT', `${large}/${name}`, configMap(name, largeData()));
}

async function start(server, flags) {
  const tokens =
    'admin,admin,0,system:masters\nalice,alice,1\nqueued,queued,2\nunbound,unbound,3\n';
  await server.start([
    '--secure-port=0',
    `--data-dir=${join(server.directory, 'data')}`,
    `--kubeconfig=${join(server.directory, 'kubeconfig')}`,
    `--token-auth-file=${server.writeFile('tokens.csv', tokens)}`,
    '--disable-http2-serving=false',
    // Some operations replay the history.
    '--etcd-compaction-interval=0',
    ...flags,
  ]);
  await server.api('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'users' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: ['alice', 'queued'].map((name) => ({ kind: 'User', name })),
  });
}

/** A scheduled snapshot would be counted as what an operation has left behind. */
async function embeddedStoreFlags(server) {
  const [port] = await freePorts(1);
  server.etcdUrl = new URL(`http://127.0.0.1:${port}`);
  return [`--listen-client-urls=${server.etcdUrl.origin}`, '--snapshot-interval=0s'];
}

/** Without `etcdServers`, the server has an embedded store. */
export async function setUpServer(server, etcdServers?) {
  const port = await server.backend.listen();
  const webhookConfig = (name) =>
    server.writeFile(name, {
      'current-context': name,
      contexts: [{ name, context: { cluster: name, user: name } }],
      users: [{ name, user: {} }],
      clusters: [
        {
          name,
          cluster: {
            server: `https://127.0.0.1:${port}/${name}`,
            'certificate-authority-data': caBundle,
          },
        },
      ],
    });
  const auditPolicy = {
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    rules: [{ level: 'Metadata' }],
  };
  await start(server, [
    ...(etcdServers ? [`--etcd-servers=${etcdServers}`] : await embeddedStoreFlags(server)),
    '--enable-aggregation',
    `--audit-policy-file=${server.writeFile('audit-policy', auditPolicy)}`,
    `--audit-log-path=${join(server.directory, 'audit.log')}`,
    `--authentication-token-webhook-config-file=${webhookConfig('authenticate')}`,
    '--authentication-token-webhook-cache-ttl=0s',
    '--authorization-mode=RBAC,Webhook',
    `--authorization-webhook-config-file=${webhookConfig('authorize')}`,
    '--authorization-webhook-cache-authorized-ttl=0s',
  ]);
  await server.api('POST', '/api/v1/namespaces', namespace('large'));
  for (let i = 0; i < largeBytes / valueBytes; i++)
    await server.api('POST', large, configMap(`c${i}`, largeData()));
  // This is more than the window of an HTTP/2 client.
  await server.api('POST', `${core}/configmaps`, configMap('medium', { a: 'x'.repeat(200_000) }));
  if (!etcdServers) await server.etcd('/v3/lease/grant', { ID: leaseId, TTL: 1e9 });
  await addProxyTargets(server, port);
  await addWebhooks(server, `https://127.0.0.1:${port}`);
  await addNarrowPriorityLevel(server);
  await untilServed(server, aggregated);
  await startCaches(server);
}

export async function setUpTestCluster(server) {
  await start(server, [
    ...(await embeddedStoreFlags(server)),
    '--simulated-nodes=1',
    '--enable-test-controls',
  ]);
  await untilServed(server, `${core}/serviceaccounts/default`);
  await server.api('POST', `${core}/pods`, pod('web'));
  await until(async () => (await server.api('GET', `${core}/pods/web`)).status.phase === 'Running');
  const stdout = 'x'.repeat(largeBytes / 3);
  await server.api('POST', '/test-controls/v1/exec-rules', { stdout });
  await logInToConsole(server);
  await startCaches(server);
}

export async function setUpManagedKeys(server) {
  await start(server, await embeddedStoreFlags(server));
  const kubeconfig = `--kubeconfig=${join(server.directory, 'kubeconfig')}`;
  await runCommand(['snapshot', 'key', kubeconfig]);
  await server.api('POST', '/store/v1/keys/encrypt');
  await startCaches(server);
}

export async function logInToConsole(server) {
  const url = new URL(await server.run('consoleLink'));
  const login = await fetch(url, { redirect: 'manual', headers: { connection: 'close' } });
  server.console = { url, cookie: login.headers.get('set-cookie').split(';')[0] };
}

const untilServed = (server, path) => until(() => server.api('GET', path).catch(() => false));

/** A watch cache starts on first use, and `usage` sees only those that exist at its first call. */
async function startCaches(server) {
  for (const plural of ['configmaps', 'secrets', 'pods'])
    await server.api('GET', `${core}/${plural}?resourceVersion=0`);
}

async function addProxyTargets(server, port) {
  await server.api('POST', '/api/v1/nodes', {
    metadata: { name: 'node' },
    status: {
      addresses: [{ type: 'InternalIP', address: nodeIp }],
      daemonEndpoints: { kubeletEndpoint: { Port: port } },
    },
  });
  const containers = [{ name: 'c', image: 'i', ports: [{ containerPort: port }] }];
  await server.api('POST', `${core}/pods`, pod('web', { nodeName: 'node', containers }));
  await server.api('PATCH', `${core}/pods/web/status`, { status: { podIP: podIp } });
  const metadata = { name: 'web' };
  await server.api('POST', `${core}/services`, { metadata, spec: { ports: [{ port }] } });
  const targetRef = { kind: 'Pod', namespace: 'default', name: 'web' };
  const subsets = [{ addresses: [{ ip: podIp, targetRef }], ports: [{ port }] }];
  await server.api('POST', `${core}/endpoints`, { metadata, subsets });
  await server.api('POST', `${core}/services`, {
    metadata: { name: 'api' },
    spec: { type: 'ExternalName', externalName: 'localhost' },
  });
  await server.api('POST', '/apis/apiregistration.k8s.io/v1/apiservices', {
    metadata: { name: 'v1.aggregated.example.com' },
    spec: {
      group: 'aggregated.example.com',
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 10,
      service: { namespace: 'default', name: 'api', port },
      insecureSkipTLSVerify: true,
    },
  });
}

async function addWebhooks(server, url) {
  for (const type of ['mutating', 'validating']) {
    const webhook = {
      name: 'hold.example.com',
      clientConfig: { url: `${url}/admit`, caBundle },
      rules: [
        { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['*'] },
      ],
      objectSelector: { matchLabels: { hold: type } },
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      timeoutSeconds: 30,
    };
    const name = type;
    await server.api('POST', `${core}/configmaps`, configMap(name, {}, { labels: { hold: type } }));
    const path = `/apis/admissionregistration.k8s.io/v1/${type}webhookconfigurations`;
    await server.api('POST', path, { metadata: { name }, webhooks: [webhook] });
  }
  const crd = hostCrd({ url, caBundle });
  await server.api('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd);
  await untilServed(server, hosts('v1'));
}

/** One large upload takes all the seats of the user `queued`. */
async function addNarrowPriorityLevel(server) {
  const group = '/apis/flowcontrol.apiserver.k8s.io/v1';
  const metadata = { name: 'narrow' };
  const limitResponse = { type: 'Queue', queuing: { queues: 1, handSize: 1 } };
  const limited = { nominalConcurrencyShares: 1, borrowingLimitPercent: 0, limitResponse };
  const spec = { type: 'Limited', limited };
  await server.api('POST', `${group}/prioritylevelconfigurations`, { metadata, spec });
  const rule = {
    subjects: [{ kind: 'User', user: { name: 'queued' } }],
    resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }],
  };
  await server.api('POST', `${group}/flowschemas`, {
    metadata,
    spec: { priorityLevelConfiguration: metadata, rules: [rule] },
  });
}
