// Starts a server with flags that are otherwise tested only through their components, and observes
// their effect from outside.
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import { eventScanIntervalMs } from '../../../controllers/event-ttl.ts';
import { createCa, createClientCertificate } from '../../../apiserver/pki/certificates.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { runApi } from '../../store/etcd-server/running-api.ts';
import { startAccessWebhook } from '../../support/mock-servers/access-webhook.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { makeEtcdTls } from '../../support/certificates/etcd-tls.ts';
import { FaultyPort } from '../../support/network/faulty-port.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { issuerKey, TestIssuer } from '../../support/mock-servers/issuer.ts';
import { configMap, pod } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';
import { runCommand, ServerProcess } from '../../support/servers/server-process.ts';
import { until } from '../../support/until.ts';

const pods = '/api/v1/namespaces/default/pods';
const dayMs = 24 * 3_600_000;

let dir = '';
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'frontdesk-flags-'))));
afterEach(() => rmSync(dir, { recursive: true, force: true }));

function file(name, text) {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

async function start(flags, overrides) {
  const server = await TestServer.start(flags, overrides);
  onTestFinished(() => server.stop());
  return server;
}

function skewedClock() {
  const clock = {
    ...systemClock,
    aheadMs: 0,
    now: () => systemClock.now() + clock.aheadMs,
    monotonic: () => systemClock.monotonic() + clock.aheadMs,
  };
  return clock;
}

const bearer = (token) => ({ asAdmin: false, headers: { Authorization: `Bearer ${token}` } });

/** Returns the authenticated user, or the status code of the failure. */
async function identify(server, { headers, ...options }) {
  const { code, json } = await server.request('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
    ...options,
    method: 'POST',
    headers: { ...headers, 'Content-Type': 'application/json' },
    body: '{}',
  });
  return code === 201 ? json.status.userInfo : code;
}

it('--min-request-timeout ends a watch that has no timeout of its own', async () => {
  const { api } = await start(['--min-request-timeout=1']);
  const startMs = performance.now();
  expect((await api.get(`${pods}?watch=1`)).code).toBe(200);
  expect(performance.now() - startMs).toBeGreaterThan(990);
});

it.each([
  ['--audit-log-maxbackup=2', [3, 2, 1], [1]],
  ['--audit-log-maxage=2', [3, 1.5, 1], [1.5, 1]],
])('the audit log is rotated, compressed and pruned with %s', async (flag, ages, keptAges) => {
  const nowMs = systemClock.now();
  const backupOf = (days) =>
    `audit-${new Date(nowMs - days * dayMs).toISOString().replaceAll(':', '-').slice(0, -1)}.log`;
  for (const days of ages) file(backupOf(days), '');
  const full = `${'x'.repeat(2 ** 20 - 1)}\n`;
  const path = file('audit.log', full);
  const rotation = ['--audit-log-maxsize=1', '--audit-log-compress', flag];
  const server = await TestServer.start([`--audit-log-path=${path}`, ...rotation]);
  await server.post(configmaps, configMap('audited'));
  await server.stop();
  const backups = readdirSync(dir)
    .filter((name) => name !== 'audit.log')
    .sort();
  expect(backups).toEqual([...keptAges.map(backupOf), expect.stringMatching(/\.log\.gz$/)]);
  expect(gunzipSync(readFileSync(join(dir, backups.at(-1)))).toString() === full).toBe(true);
});

it('the webhook cache flags set how long each kind of response is reused', async () => {
  const webhook = await startAccessWebhook(dir);
  onTestFinished(() => webhook.close());
  const calls = { token: 0, allowed: 0, denied: 0 };
  webhook.respond = ({ token, user, nonResourceAttributes: { path } = {} }) => {
    if (token !== undefined) calls.token++;
    else if (user === 'jane') calls[path.slice(1)]++;
    return { authenticated: true, user: { username: 'jane' }, allowed: path === '/allowed' };
  };
  const clock = skewedClock();
  const server = await start(
    [
      `--authentication-token-webhook-config-file=${webhook.kubeconfig}`,
      '--authentication-token-webhook-cache-ttl=1h',
      '--authorization-mode=RBAC,Webhook',
      `--authorization-webhook-config-file=${webhook.kubeconfig}`,
      '--authorization-webhook-cache-authorized-ttl=2h',
      '--authorization-webhook-cache-unauthorized-ttl=3h',
    ],
    { clock },
  );
  const callsAt = async (minutes) => {
    clock.aheadMs = minutes * 60_000;
    for (const path of ['/allowed', '/denied']) await server.request(path, bearer('secret'));
    return { ...calls };
  };
  expect(await callsAt(0)).toEqual({ token: 1, allowed: 1, denied: 1 });
  expect(await callsAt(55)).toEqual({ token: 1, allowed: 1, denied: 1 });
  expect(await callsAt(115)).toEqual({ token: 2, allowed: 1, denied: 1 });
  expect(await callsAt(125)).toEqual({ token: 2, allowed: 2, denied: 1 });
  expect(await callsAt(185)).toEqual({ token: 3, allowed: 2, denied: 2 });
});

it('--default-unreachable-toleration-seconds sets the toleration of new Pods', async () => {
  const { api } = await start(['--default-unreachable-toleration-seconds=7']);
  const { tolerations } = (await api.post(pods, pod('p'))).json.spec;
  expect(tolerations.map(({ key, tolerationSeconds }) => [key, tolerationSeconds])).toEqual([
    ['node.kubernetes.io/not-ready', 300],
    ['node.kubernetes.io/unreachable', 7],
  ]);
});

it.each([
  [
    ['--enable-bootstrap-token-auth'],
    expect.objectContaining({ username: 'system:bootstrap:abcdef' }),
  ],
  [[], 401],
])('a bootstrap token authenticates only with its flag: %j', async (flags, expected) => {
  const server = await start(flags);
  await server.post('/api/v1/namespaces/kube-system/secrets', {
    metadata: { name: 'bootstrap-token-abcdef' },
    type: 'bootstrap.kubernetes.io/token',
    stringData: {
      'token-id': 'abcdef',
      'token-secret': '0123456789abcdef',
      'usage-bootstrap-authentication': 'true',
    },
  });
  expect(await identify(server, bearer('abcdef.0123456789abcdef'))).toEqual(expected);
});

it('--etcd-readycheck-timeout limits the readiness check of an unresponsive etcd', async () => {
  const etcd = await runApi();
  onTestFinished(() => etcd.close());
  const port = await FaultyPort.open(Number(new URL(etcd.url).port));
  onTestFinished(() => port.close());
  const flags = [`--etcd-servers=${port.url}`, '--etcd-readycheck-timeout=123ms'];
  const server = await ServerProcess.start(flags);
  onTestFinished(() => server.kill());
  let log = '';
  server.child.stderr.on('data', (chunk) => (log += chunk));
  port.fault = 'silent';
  expect((await server.api.get('/readyz/etcd-readiness')).code).toBe(500);
  await until(() => log.includes('timed out'));
  expect(log).toContain('timed out after 123 ms');
});

it('--advertise-address is the endpoint of the kubernetes Service and a name of the certificate', async () => {
  const { api, server } = await start(['--advertise-address=192.0.2.7'], { log: () => undefined });
  const { json } = await api.get('/api/v1/namespaces/default/endpoints/kubernetes');
  expect(json.subsets[0].addresses).toEqual([{ ip: '192.0.2.7' }]);
  const socket = await api.socket();
  expect(socket.getPeerCertificate().subjectaltname).toContain('IP Address:192.0.2.7');
  socket.destroy();
  expect(new URL(server.url).hostname).toBe('127.0.0.1');
});

it.each([
  ['127.0.0.2', 1],
  ['127.0.0.1', 0],
  ['0.0.0.0', 0],
])('--advertise-address=%s logs %d warnings on a server at 127.0.0.1', async (address, count) => {
  const messages = [];
  await start([`--advertise-address=${address}`], { log: (message) => messages.push(message) });
  expect(messages.filter((message) => message.includes('is not served'))).toHaveLength(count);
});

it('--shutdown-delay-duration keeps serving while /readyz fails, and lets requests finish', async () => {
  const { api, server } = await start(['--shutdown-delay-duration=2s'], { log: () => undefined });
  const watch = await api.open('GET', `${pods}?watch=1`);
  const body = JSON.stringify(configMap('slow'));
  const slow = await api.socket();
  slow.write(`POST ${configmaps} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n`);
  slow.write(`Content-Length: ${body.length}\r\n\r\n`);

  const stopped = server.stop();
  const [ready, live, list] = await Promise.all(
    ['/readyz', '/livez', pods].map((path) => api.get(path)),
  );
  expect([ready.code, live.code, list.code]).toEqual([500, 200, 200]);
  expect(list.headers.connection).toBe('close');

  // Watches end after the delay. The request outlasts the grace period of a stop without a delay.
  await once(watch.resume(), 'end');
  // The watch's connection still takes a request.
  await new Promise(setImmediate);
  expect((await api.get(pods)).code).toBe(200);
  await once(AbortSignal.timeout(1500), 'abort');
  slow.write(body);
  expect(String((await once(slow, 'data'))[0])).toMatch(/^HTTP\/1.1 201 /);
  await stopped;
});

it('--shutdown-delay-duration does not delay a failure at the end of startup', async () => {
  const taken = await FaultyPort.open(0);
  onTestFinished(() => taken.close());
  const { code, stderr } = await runCommand([
    ...['serve', '--in-memory', '--secure-port=0', `--data-dir=${dir}`],
    ...['--shutdown-delay-duration=1m', '--console', `--console-port=${new URL(taken.url).port}`],
  ]);
  expect([code, stderr]).toEqual([1, expect.stringContaining('is in use by another program')]);
  expect(stderr).not.toContain('shutdown delay');
});

it('--oidc-username-prefix and --oidc-signing-algs apply to OIDC tokens', async () => {
  const keys = [await issuerKey('ec', 'ES256'), await issuerKey('rsa')];
  const issuer = await TestIssuer.start(keys);
  onTestFinished(() => issuer.stop());
  const server = await start([
    `--oidc-issuer-url=${issuer.url}`,
    '--oidc-client-id=cluster',
    `--oidc-ca-file=${file('ca.pem', issuer.authority)}`,
    '--oidc-username-prefix=corp:',
    '--oidc-signing-algs=ES256',
  ]);
  const signedWith = async (key) => identify(server, bearer(await issuer.token({}, { key })));
  await until(async () => (await signedWith(keys[0])) !== 401);
  expect((await signedWith(keys[0])).username).toBe('corp:jane');
  expect(await signedWith(keys[1])).toBe(401);
});

it('the --requestheader flags name the headers of an authenticating proxy', async () => {
  const validity = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  const ca = createCa('proxy-ca', validity);
  const proxy = createClientCertificate(ca, { commonName: 'proxy' }, validity);
  const server = await start([
    `--requestheader-client-ca-file=${file('ca.pem', ca.certificate)}`,
    '--requestheader-username-headers=who',
    '--requestheader-uid-headers=id,x-remote-uid',
    '--requestheader-group-headers=team',
    '--requestheader-extra-headers-prefix=more-',
  ]);
  const agent = new Agent({ ca: server.authority, cert: proxy.certificate, key: proxy.key });
  const headers = { who: 'jane', id: '7', team: 'dev', 'more-scope': 'all' };
  expect(await identify(server, { agent, headers })).toMatchObject({
    username: 'jane',
    uid: '7',
    groups: ['dev', 'system:authenticated'],
    extra: { scope: ['all'] },
  });
});

it('the peer TLS flags admit only clients with a certificate from the trusted CA', async () => {
  const tls = await makeEtcdTls();
  const other = await makeEtcdTls();
  for (const { folder } of [tls, other]) onTestFinished(() => rmSync(folder, { recursive: true }));
  const url = `https://127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = [
    `--listen-peer-urls=${url}`,
    `--peer-cert-file=${tls.server.cert}`,
    `--peer-key-file=${tls.server.key}`,
    '--peer-client-cert-auth',
  ];
  const { stderr } = await runCommand(['serve', '--secure-port=0', `--data-dir=${dir}`, ...flags]);
  expect(stderr).toContain('--peer-trusted-ca-file');
  const server = await ServerProcess.start([...flags, `--peer-trusted-ca-file=${tls.server.ca}`]);
  onTestFinished(() => server.kill());
  const isAdmitted = (client) =>
    new Promise((resolve) => {
      const options = { ...client, ca: tls.client.ca, ALPNProtocols: ['h2'] };
      const socket = connect(Number(new URL(url).port), '127.0.0.1', options);
      onTestFinished(() => socket.destroy());
      // The server begins an accepted connection with its HTTP/2 settings.
      socket.on('data', () => resolve(true));
      for (const event of ['error', 'close']) socket.on(event, () => resolve(false));
    });
  expect(await Promise.all([tls.client, other.client, {}].map(isAdmitted))).toEqual([
    true,
    false,
    false,
  ]);
});

it('--pod-behavior-file decides how simulated Pods end', async () => {
  const rules = file('rules.yaml', '- { image: broken, behavior: { name: fail, exitCode: 3 } }');
  const { api } = await start(['--simulated-nodes=1', `--pod-behavior-file=${rules}`]);
  await api.post(pods, {
    metadata: { name: 'p' },
    spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'broken' }] },
  });
  const read = async () => (await api.get(`${pods}/p`)).json.status;
  await until(async () => (await read()).phase === 'Failed');
  expect((await read()).containerStatuses[0].state.terminated.exitCode).toBe(3);
});

it.each([
  ['--service-account-extend-token-expiration=true', 3607, 365 * 24 * 3600],
  ['--service-account-extend-token-expiration=false', 3607, 3607],
  ['--service-account-max-token-expiration=2h', 86_400, 7200],
])('with %s, a token requested for %d s lasts %d s', async (flag, expirationSeconds, seconds) => {
  const { api } = await start([flag]);
  const { name, uid } = (await api.post(pods, pod('p'))).json.metadata;
  const spec = { expirationSeconds, boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } };
  const { json } = await api.post('/api/v1/namespaces/default/serviceaccounts/default/token', {
    spec,
  });
  const { exp, iat } = JSON.parse(Buffer.from(json.status.token.split('.')[1], 'base64url'));
  expect(exp - iat).toBe(seconds);
});

it('--service-account-jwks-uri is advertised in the discovery document', async () => {
  const { api } = await start(['--service-account-jwks-uri=https://keys.example/jwks']);
  const { json } = await api.get('/.well-known/openid-configuration');
  expect(json.jwks_uri).toBe('https://keys.example/jwks');
});

it('the snapshot flags write snapshots to the directory and keep the newest', async () => {
  const server = await ServerProcess.start([
    '--snapshot-interval=1s',
    `--snapshot-dir=${dir}`,
    '--snapshot-retention=2',
  ]);
  onTestFinished(() => server.kill());
  const list = () =>
    readdirSync(dir)
      .filter((name) => name.endsWith('.db'))
      .sort();
  await until(() => list().length > 0);
  const [first] = list();
  await until(() => !list().includes(first));
  await server.stop();
  expect(list().length).toBeGreaterThanOrEqual(2);
  expect(list().length).toBeLessThanOrEqual(3);
});

it('--event-ttl deletes Events that are older', async () => {
  const clock = new DeferredTimerClock();
  const { api } = await start(['--event-ttl=1s'], { clock });
  const events = '/api/v1/namespaces/default/events';
  const involvedObject = { kind: 'Pod', namespace: 'default', name: 'p' };
  expect((await api.post(events, { metadata: { name: 'e' }, involvedObject })).code).toBe(201);
  await until(async () => {
    clock.pass(eventScanIntervalMs);
    return (await api.get(`${events}/e`)).code === 404;
  });
});
