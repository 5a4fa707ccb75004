// Replaces each certificate, key and CA file of a running server, after the other side of the
// connection has moved to a new CA.
import { createPublicKey, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, createServer } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { resolve } from 'node:path';
import { pipeline } from 'node:stream';
import { connect, createServer as createTlsServer } from 'node:tls';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { flags as serverFlags } from '../../../cluster/flags/server-flags.ts';
import { loadAndWatch } from '../../../cluster/server/file-watcher.ts';
import { startServer } from '../../../cluster/server/server.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';
import { until } from '../../support/until.ts';
import { useFiles } from '../../support/use-files.ts';

const pollIntervalMs = 5_000;

function generation(year) {
  const validity = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(year, 0) };
  const name = `ca-${year}`;
  const ca = createCa(name, validity);
  const server = createServerCertificate(ca, 'server', ['127.0.0.1'], validity);
  const subject = { commonName: 'ann', organizations: ['system:masters'] };
  const client = createClientCertificate(ca, subject, validity);
  return {
    expiry: validity.notAfterMs / 1000,
    asServer: { cert: server.certificate, key: server.key, ca: ca.certificate, requestCert: true },
    asClient: { cert: client.certificate, key: client.key, ca: ca.certificate },
    files: {
      'ca.crt': ca.certificate,
      'server.crt': server.certificate,
      'server.key': server.key,
      'client.crt': client.certificate,
      'client.key': client.key,
    },
  };
}
const [old, renewed] = [generation(2040), generation(2041)];

const kubeconfig = (url) => ({
  'current-context': 'hook',
  contexts: [{ name: 'hook', context: { cluster: 'hook', user: '*' } }],
  clusters: [{ name: 'hook', cluster: { server: url, 'certificate-authority': 'ca.crt' } }],
  users: [{ name: '*', user: { 'client-certificate': 'client.crt', 'client-key': 'client.key' } }],
});
const configKind = (kind) => ({ apiVersion: 'apiserver.config.k8s.io/v1', kind });
const admission = (name, configuration) => ({
  ...configKind('AdmissionConfiguration'),
  plugins: [{ name, configuration }],
});

async function statusOf(server, tls, path, headers = {}) {
  const agent = new Agent(tls);
  const response = await server.request(path, { agent, headers }).catch(() => undefined);
  agent.destroy();
  return response?.code;
}

const completesHandshake = ({ port }) =>
  new Promise((done) => {
    const socket = connect({ ...renewed.asClient, host: '127.0.0.1', port, maxVersion: 'TLSv1.2' });
    socket.on('error', () => done(false));
    socket.on('secureConnect', () => {
      socket.destroy();
      done(true);
    });
  });

/** Returns a check of whether `act` makes the server reach the mock. */
const callsMock = (act) => async (context) => {
  await act(context);
  return context.mock.requestCount > 0;
};
const requestAnonymously = ({ server }) => server.request(`/${randomUUID()}`, { asAdmin: false });

/** `works` is missing where the tests of the proxies cover the connection. */
const cases = [
  {
    flags: () => [
      'tls-cert-file=server.crt',
      'tls-private-key-file=server.key',
      'client-ca-file=ca.crt',
    ],
    metrics: ['serving', 'client-ca'],
    works: async ({ server }) => (await statusOf(server, renewed.asClient, configmaps)) === 200,
  },
  {
    flags: () => ['requestheader-client-ca-file=ca.crt', 'requestheader-username-headers=User'],
    metrics: ['requestheader-ca'],
    works: async ({ server }) => {
      const tls = { ...renewed.asClient, ca: server.authority };
      return (await statusOf(server, tls, '/api', { user: 'bob' })) === 200;
    },
  },
  {
    flags: ({ port }) => [
      'cert-file=server.crt',
      'key-file=server.key',
      'trusted-ca-file=ca.crt',
      `listen-client-urls=https://127.0.0.1:${port}`,
    ],
    metrics: ['etcd-serving', 'etcd-serving-ca'],
    works: completesHandshake,
  },
  {
    flags: ({ port }) => [
      'peer-cert-file=server.crt',
      'peer-key-file=server.key',
      'peer-trusted-ca-file=ca.crt',
      `listen-peer-urls=https://127.0.0.1:${port}`,
      'in-memory=false',
    ],
    metrics: ['peer', 'peer-ca'],
    works: completesHandshake,
  },
  {
    flags: () => [
      'kubelet-client-certificate=client.crt',
      'kubelet-client-key=client.key',
      'kubelet-certificate-authority=ca.crt',
    ],
    metrics: ['kubelet-client', 'kubelet-client-ca'],
  },
  {
    flags: () => [
      'proxy-client-cert-file=client.crt',
      'proxy-client-key-file=client.key',
      'enable-aggregation=true',
      'requestheader-client-ca-file=ca.crt',
      'requestheader-username-headers=X-Remote-User',
    ],
    metrics: ['proxy-client'],
  },
  {
    flags: ({ url }) => ['oidc-ca-file=ca.crt', `oidc-issuer-url=${url}`, 'oidc-client-id=kube'],
    metrics: ['oidc-ca'],
    // An issuer is not sent a client certificate.
    mockTls: { requestCert: false },
    works: callsMock(({ clock }) => clock.pass(10_000)),
  },
  {
    flags: () => ['authentication-token-webhook-config-file=kubeconfig'],
    metrics: ['authentication-webhook', 'authentication-webhook-ca'],
    works: callsMock(({ server }) =>
      statusOf(server, { ca: server.authority }, '/api', {
        authorization: `Bearer ${randomUUID()}`,
      }),
    ),
  },
  {
    flags: () => ['authorization-webhook-config-file=kubeconfig', 'authorization-mode=Webhook'],
    metrics: ['authorization-webhook/default', 'authorization-webhook/default-ca'],
    works: callsMock(requestAnonymously),
  },
  {
    flags: () => ['authorization-config=config'],
    config: () => {
      const webhook = {
        timeout: '3s',
        subjectAccessReviewVersion: 'v1',
        failurePolicy: 'Deny',
        connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: resolve('kubeconfig') },
      };
      const authorizers = [{ type: 'Webhook', name: 'office', webhook }];
      return { ...configKind('AuthorizationConfiguration'), authorizers };
    },
    metrics: ['authorization-webhook/office', 'authorization-webhook/office-ca'],
    works: callsMock(requestAnonymously),
  },
  {
    flags: () => [
      'admission-control-config-file=config',
      'enable-admission-plugins=ImagePolicyWebhook',
    ],
    config: () =>
      admission('ImagePolicyWebhook', { imagePolicy: { kubeConfigFile: resolve('kubeconfig') } }),
    metrics: ['image-policy-webhook', 'image-policy-webhook-ca'],
    works: callsMock(({ server }) =>
      server.post('/api/v1/namespaces/default/pods', {
        metadata: { generateName: 'web-' },
        spec: { containers: [{ name: 'web', image: randomUUID() }] },
      }),
    ),
  },
  {
    flags: () => ['admission-control-config-file=config'],
    config: () =>
      admission('ValidatingAdmissionWebhook', {
        ...configKind('WebhookAdmissionConfiguration'),
        kubeConfigFile: resolve('kubeconfig'),
      }),
    metrics: ['admission-webhook/*'],
    works: callsMock(async ({ server, url }) => {
      const webhook = {
        name: 'hook.example.com',
        clientConfig: { url, caBundle: Buffer.from(renewed.files['ca.crt']).toString('base64') },
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['secrets'] },
        ],
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
      };
      await server.post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
        metadata: { name: 'hook' },
        webhooks: [webhook],
      });
      await server.post('/api/v1/namespaces/default/secrets', { metadata: { generateName: 'a' } });
    }),
  },
];

async function listen(server) {
  const sockets = new Set();
  server.on('connection', (socket) => sockets.add(socket));
  const disconnect = () => sockets.forEach((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    disconnect();
  });
  return { url: `https://127.0.0.1:${server.address().port}`, disconnect };
}

function writeFiles(files) {
  for (const [name, text] of Object.entries(files)) writeFileSync(name, text);
}

function expiriesIn(metricsText, names) {
  const lines = metricsText.matchAll(
    /^frontdesk_certificate_expiration\w+{certificate="(.*)"} (.*)/gm,
  );
  const expiries = new Map([...lines].map(([, name, value]) => [name, Number(value)]));
  return [...new Set(names.map((name) => expiries.get(name)))];
}

function createDeps() {
  const [clock, logged] = [new DeferredTimerClock(pollIntervalMs), []];
  const pollUntil = (condition) =>
    until(() => {
      clock.pass(pollIntervalMs);
      return condition();
    });
  return { clock, logged, pollUntil, log: (message) => logged.push(message) };
}

it.each(cases.map((each) => [each.metrics.join(', '), each]))(
  'uses and reports the renewed files of %s, and ignores invalid ones',
  async (_name, { flags, config, metrics, works, mockTls }) => {
    const mock = { requestCount: 0 };
    const { url } = await listen(
      createServer({ ...renewed.asServer, ...mockTls }, (_request, response) => {
        mock.requestCount++;
        response.end('{}');
      }),
    );
    const [port] = await freePorts(1);
    useFiles({ ...old.files, kubeconfig: kubeconfig(url) });
    writeFileSync('config', JSON.stringify(config?.() ?? {}));
    const { clock, log, logged, pollUntil } = createDeps();
    const args = flags({ url, port }).map((flag) => `--${flag}`);
    const server = await TestServer.start(args, { clock, log });
    onTestFinished(() => server.stop());
    const context = { server, mock, url, port, clock };
    const { cert, key } = server.admin.options;
    const agent = new Agent({ cert, key, rejectUnauthorized: false });
    const reported = async () =>
      expiriesIn((await server.request('/metrics', { agent })).text, metrics);
    expect(await reported()).toEqual([old.expiry]);
    expect(await works?.(context)).not.toBe(true);

    const { 'server.crt': server2, 'client.crt': client2 } = renewed.files;
    writeFiles({ 'server.crt': server2, 'client.crt': client2, 'ca.crt': '' });
    await pollUntil(() => logged.includes('failed to reload file'));
    expect(await reported()).toEqual([old.expiry]);

    writeFiles(renewed.files);
    await pollUntil(async () => String(await reported()) === String(renewed.expiry));
    if (works) await pollUntil(() => works(context));
  },
);

const etcdFlags = ['etcd-cafile=ca.crt', 'etcd-certfile=client.crt', 'etcd-keyfile=client.key'];

it('keeps its connection to etcd after a renewal, and reconnects with the new files', async () => {
  const [port] = await freePorts(1);
  const store = await TestServer.start([`--listen-client-urls=http://127.0.0.1:${port}`]);
  const front = createTlsServer({ ...old.asServer, ALPNProtocols: ['h2'] }, (socket) => {
    pipeline(socket, connectTcp(port, '127.0.0.1'), socket, () => undefined);
  });
  const { url, disconnect } = await listen(front);
  useFiles(old.files);
  const { clock, log, logged, pollUntil } = createDeps();
  const flags = [...etcdFlags, `etcd-servers=${url}`, 'etcd-prefix=/other', 'secure-port=0'];
  const config = parseFlags(flags.map((flag) => `--${flag}`));
  const server = await startServer(config, undefined, { clock, log });
  const api = new ApiClient(server.url, server.kubeconfigs.forAdmin());
  try {
    const create = () => api.post(configmaps, { metadata: { generateName: 'a' } });
    writeFiles(renewed.files);
    await pollUntil(() => logged.includes('file reloaded'));
    expect((await create()).code).toBe(201);
    front.setSecureContext(renewed.asServer);
    disconnect();
    await until(async () => (await create()).code === 201);
    const { text } = await api.get('/metrics');
    expect(expiriesIn(text, ['etcd-client', 'etcd-client-ca'])).toEqual([renewed.expiry]);
  } finally {
    api.close();
    await server.stop();
    await store.stop();
  }
});

it('verifies tokens with the keys that --service-account-key-file has now', async () => {
  useFiles({ 'sa.pub': old.files['client.key'] });
  const { clock, log, pollUntil } = createDeps();
  const server = await TestServer.start(['--service-account-key-file=sa.pub'], { clock, log });
  onTestFinished(() => server.stop());
  const publishes = async (pem) => {
    const { x } = createPublicKey(pem).export({ format: 'jwk' });
    return (await server.request('/openid/v1/jwks')).text.includes(x);
  };
  writeFileSync('sa.pub', renewed.files['client.key']);
  await pollUntil(() => publishes(renewed.files['client.key']));
  expect(await publishes(old.files['client.key'])).toBe(false);
});

it('has a case for each flag that names a certificate, a key or a CA', () => {
  const tested = [...cases.flatMap(({ flags }) => flags({})), ...etcdFlags].map(
    (flag) => flag.split('=')[0],
  );
  const untested = Object.entries(serverFlags)
    .filter(([name, { value }]) => /FILE/.test(value) && /cert|key|ca-?file|webhook/.test(name))
    .map(([name]) => name)
    .filter((name) => !tested.includes(name));
  // The test above and rotation.gate.test.ts cover these, which have no expiry.
  expect(untested.sort()).toEqual(['service-account-key-file', 'service-account-signing-key-file']);
});

it('follows a file to the one that it names now, also after naming a missing one', async () => {
  useFiles({ index: 'a', a: 'first', b: 'second' });
  const { logged, pollUntil, ...deps } = createDeps();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const load = async (read) => read(await read('index'));
  const latest = await loadAndWatch({ flag: 'index', load }, { ...deps, signal: stop.signal });
  writeFileSync('index', 'missing');
  await pollUntil(() => logged.includes('failed to reload file'));
  expect(latest()).toBe('first');
  rmSync('a');
  writeFileSync('index', 'b');
  await pollUntil(() => latest() === 'second');
  writeFileSync('b', 'third');
  await pollUntil(() => latest() === 'third');
});

it('warns of an expired certificate, but not of an expired CA beside a valid one', async () => {
  const expired = generation(2021).files;
  useFiles({ file: expired['server.crt'] });
  const { logged, pollUntil, ...deps } = createDeps();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const load = (read) => read('file');
  await loadAndWatch({ flag: 'file', load }, { ...deps, signal: stop.signal });
  const warning = 'certificate has expired or is not valid yet';
  expect(logged.splice(0)).toEqual([warning]);
  for (const [text, warnings] of [
    [renewed.files['server.crt'], []],
    [expired['server.crt'] + renewed.files['ca.crt'], [warning]],
    [expired['ca.crt'] + renewed.files['ca.crt'], []],
    [expired['ca.crt'], [warning]],
  ]) {
    writeFileSync('next', text);
    renameSync('next', 'file');
    await pollUntil(() => logged.length > 0);
    expect(logged.splice(0)).toEqual(['file reloaded', ...warnings]);
  }
});
