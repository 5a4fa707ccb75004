// The expected requests are the ones that kubectl 1.34.3 sends for the same kubeconfigs.
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { createServerCertificate } from '../../apiserver/pki/certificates.ts';
import { ApiClient } from '../../client/api-client.ts';
import { HttpTransport, openClient } from '../../client/transport/http-transport.ts';
import { readClientConfig } from '../../client/transport/kubeconfig-loader.ts';
import { formatKubeconfig } from '../../cli/client/kubeconfig-writer.ts';
import { atRevision } from '../../cli/history/at.ts';
import { systemTimeMs } from '../../runtime/time/clock.ts';
import { clientOf, root, serverOf, sibling, team } from '../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { startForwardProxy } from '../support/network/forward-proxy.ts';
import { SteppedClock } from '../support/clocks/stepped-clock.ts';
import { until } from '../support/until.ts';

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

const utf8 = (header) => Buffer.from(header, 'latin1').toString();

function echo(request, response) {
  const headers = Object.entries(request.headersDistinct)
    .filter(([name]) => /^(authorization|impersonate)/.test(name))
    .map(([name, values]) => [name, values.map(utf8)]);
  const commonName = request.socket.getPeerCertificate?.().subject?.CN;
  response.setHeader('Warning', Buffer.from('299 - "\\"größe\\""').toString('latin1'));
  response.end(Buffer.from(JSON.stringify({ ...Object.fromEntries(headers), commonName })));
}

const { chain: cert, key } = serverOf(team, ['kubernetes']);
const secure = createServer({ cert, key, requestCert: true, rejectUnauthorized: false }, echo);
const plain = createHttpServer(echo);
const bob = clientOf(root);
let dir;

// The plugin logs its input, and prints its argument as the status.
const plugin = `
const { env, argv } = process;
require('node:fs').appendFileSync(env.LOG, env.KUBERNETES_EXEC_INFO + '\\n');
const { apiVersion, kind } = JSON.parse(env.KUBERNETES_EXEC_INFO);
console.log(JSON.stringify({ apiVersion, kind, status: JSON.parse(argv[1]) }));
`;
const apiVersion = 'client.authentication.k8s.io/v1';
const exec = (status, others = {}) => ({
  apiVersion,
  interactiveMode: 'Never',
  command: process.execPath,
  args: ['-e', plugin, JSON.stringify(status)],
  env: [{ name: 'LOG', value: join(dir, 'log') }],
  ...others,
});

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-client-'));
  await writeFile(join(dir, 'ca.crt'), team.certificate);
  await writeFile(join(dir, 'sibling.crt'), sibling.certificate);
  await writeFile(join(dir, 'token'), 'from-file\r\n');
  await writeFile(join(dir, 'bob.pem'), bob.cert + bob.key);
  for (const server of [secure, plain]) await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterAll(async () => {
  secure.close();
  plain.close();
  await rm(dir, { recursive: true });
});

async function write(user, cluster = {}, encode = (text) => text) {
  const path = join(dir, 'kubeconfig');
  const defaults = {
    server: `https://127.0.0.1:${secure.address().port}`,
    'certificate-authority': 'ca.crt',
    'tls-server-name': 'kubernetes',
  };
  const text = `current-context: a
contexts: [{ name: a, context: { cluster: a, user: a, namespace: '' } }]
clusters: [{ name: a, cluster: ${JSON.stringify({ ...defaults, ...cluster })} }]
users: [{ name: a, user: ${JSON.stringify(user)} }]
`;
  await writeFile(path, encode(text));
  await writeFile(join(dir, 'log'), '');
  return path;
}

async function send(...config) {
  const client = await openClient(await write(...config));
  try {
    return await client.json({ method: 'POST', path: '/api', body: '{}' });
  } finally {
    client.close();
  }
}

const pluginInputs = async () =>
  (await readFile(join(dir, 'log'), 'utf8'))
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));

describe('ApiClient', () => {
  it.each([
    [{ tokenFile: 'token', token: 't' }, { authorization: ['Bearer from-file'] }],
    [{ tokenFile: 'missing', token: 't' }, { authorization: ['Bearer t'] }],
    [{ username: 'u', password: 'p' }, { authorization: ['Basic dTpw'] }],
    [{ 'client-certificate': 'bob.pem', 'client-key': 'bob.pem' }, { commonName: 'bob' }],
    [
      { token: 't', tokenFile: '', 'client-certificate': '', exec: null, as: '' },
      { authorization: ['Bearer t'] },
    ],
    [
      {
        as: 'jürgen',
        'as-uid': 'u',
        'as-groups': ['a', 'b'],
        'as-user-extra': { 'a.io/B%c d': ['x', 'z'] },
      },
      {
        'impersonate-user': ['jürgen'],
        'impersonate-uid': ['u'],
        'impersonate-group': ['a', 'b'],
        'impersonate-extra-a.io%2fb%25c%20d': ['x', 'z'],
      },
    ],
  ])('authenticates as %j', async (user, expected) => {
    expect(await send(user)).toEqual(expected);
  });

  it.each([
    [{ 'as-groups': ['a'] }, {}, 'need a user to impersonate'],
    [{ 'auth-provider': { name: 'oidc' } }, {}, 'auth-provider is not supported'],
    [{}, { 'proxy-url': 'socks5://127.0.0.1:1' }, 'proxy-url is a socks5:// URL'],
    [{ token: 123 }, {}, 'users[0].user.token must be a string'],
    [{ token: 't', username: 'u' }, {}, 'a token or a username'],
    [{ 'client-certificate': 'bob.pem' }, {}, 'needs client-key'],
    [{}, { 'certificate-authority-data': '!!' }, 'certificate-authority-data must be base64'],
    [{}, { 'certificate-authority': 'token' }, 'token is not PEM'],
    [{}, { 'certificate-authority': 'sibling.crt' }, 'self-signed certificate in'],
    [{}, { 'tls-server-name': 'other' }, 'does not match'],
    [{}, { 'tls-server-name': '' }, 'does not match'],
    [{}, { server: '' }, 'cluster "a" has no server'],
  ])('rejects the user %j with the cluster %j', async (user, cluster, message) => {
    await expect(send(user, cluster)).rejects.toThrow(message);
  });

  it.each(['http://', ''])('sends no credentials to a server at "%s127.0.0.1"', async (scheme) => {
    const server = `${scheme}127.0.0.1:${plain.address().port}`;
    expect(await send({ token: 't', as: 'b' }, { server })).toEqual({ 'impersonate-user': ['b'] });
  });

  it('reads a kubeconfig in UTF-16 with CRLF, as PowerShell writes it', async () => {
    const encode = (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le');
    expect(await send({ token: 't' }, {}, encode)).toEqual({ authorization: ['Bearer t'] });
  });

  it('decodes warnings as UTF-8, and treats an empty namespace as default', async () => {
    const client = await openClient(await write({}));
    expect((await client.send({ path: '/api' })).warnings).toEqual(['"größe"']);
    expect(client.namespace).toBe('default');
    client.close();
  });
});

describe('a kubeconfig without a CA', () => {
  it.each(['SSL_CERT_FILE', 'SSL_CERT_DIR'])('trusts the certificates of %s', async (name) => {
    const withoutCa = { 'certificate-authority': '' };
    await expect(send({}, withoutCa)).rejects.toThrow('self-signed certificate');
    process.env[name] = name === 'SSL_CERT_DIR' ? dir : join(dir, 'ca.crt');
    onTestFinished(() => Reflect.deleteProperty(process.env, name));
    expect(await send({}, withoutCa)).toEqual({});
    // A CA in the kubeconfig replaces the system's.
    await expect(send({}, { 'certificate-authority': 'sibling.crt' })).rejects.toThrow(
      'self-signed',
    );
  });
});

it.each([
  [2090, 'is not valid yet'],
  [2020, 'has expired'],
])("the error for a server's certificate of %i names the clock", async (year, problem) => {
  const validity = { notBeforeMs: Date.UTC(year, 0), notAfterMs: Date.UTC(year, 1) };
  const issued = createServerCertificate(team, 'server', ['kubernetes'], validity);
  const server = createServer({ cert: issued.certificate, key: issued.key }, echo);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close());
  await expect(send({}, { server: `https://127.0.0.1:${server.address().port}` })).rejects.toThrow(
    `${problem} by this machine's clock`,
  );
});

describe('a proxy', () => {
  async function startProxy() {
    const proxy = await startForwardProxy();
    const saved = process.env;
    onTestFinished(() => (process.env = saved));
    process.env = { ...saved, HTTPS_PROXY: proxy.url, NO_PROXY: '', no_proxy: '' };
    // Loopback is exempt from the proxy, so the server gets a name that resolves to it.
    const { lookup } = dns;
    const spy = jest.spyOn(dns, 'lookup');
    spy.mockImplementation((_name, ...rest) => lookup('127.0.0.1', ...rest));
    onTestFinished(() => spy.mockRestore());
    return proxy;
  }
  const byName = () => ({ server: `https://api.test:${secure.address().port}` });

  it('in HTTPS_PROXY is used for any server except one on loopback', async () => {
    const proxy = await startProxy();
    await send({});
    expect(proxy.requests).toEqual([]);
    expect(await send({ token: 't' }, byName())).toEqual({ authorization: ['Bearer t'] });
    expect(proxy.requests).toHaveLength(1);
  });

  it('in HTTPS_PROXY is bypassed only for the hosts in NO_PROXY', async () => {
    const proxy = await startProxy();
    proxy.refusal = 403;
    await expect(send({}, byName())).rejects.toThrow(/through the proxy .* 403$/);
    process.env.HTTPS_PROXY = 'socks5://127.0.0.1:1';
    await expect(send({}, byName())).rejects.toThrow('HTTPS_PROXY is a socks5:// URL');
    process.env.NO_PROXY = 'api.test';
    expect(await send({ token: 't' }, byName())).toEqual({ authorization: ['Bearer t'] });
  });

  it('in proxy-url takes precedence, and is used for loopback and for plain HTTP', async () => {
    const [named, ofEnvironment] = [await startForwardProxy(), await startProxy()];
    await send({}, { 'proxy-url': named.url });
    await send({}, { 'proxy-url': named.url, server: `http://127.0.0.1:${plain.address().port}` });
    expect([named.requests.length, ofEnvironment.requests.length]).toEqual([2, 0]);
  });

  it('is named in the error if it refuses the tunnel', async () => {
    const proxy = await startForwardProxy();
    proxy.refusal = 407;
    await expect(send({}, { 'proxy-url': proxy.url })).rejects.toThrow(/through the proxy .* 407/);
  });
});

describe('a client certificate in a file', () => {
  it('is read again after a second, and is kept while the file is incomplete', async () => {
    const file = join(dir, 'rotated.pem');
    await writeFile(file, bob.cert + bob.key);
    const client = await openClient(
      await write({ 'client-certificate': file, 'client-key': file }),
    );
    onTestFinished(() => client.close());
    let nowMs = systemTimeMs();
    const now = jest.spyOn(Date, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => now.mockRestore());
    async function userAfter(contents) {
      await writeFile(file, contents);
      nowMs += 1000;
      return (await client.json({ path: '/api' })).commonName;
    }
    const carol = clientOf(root, 'carol');
    expect(await userAfter(carol.cert + bob.key)).toBe('bob');
    expect(await userAfter(carol.cert + carol.key)).toBe('carol');
  });
});

describe('an exec plugin', () => {
  /** Resolves when a request has started the plugin, which then waits, and has been aborted. */
  async function abortDuringRenewal(clock) {
    const pidFile = join(dir, 'pid');
    await rm(pidFile, { force: true });
    // The first run prints an expired token. The second prints a valid one when its file is gone.
    const script = `if (fs.existsSync(process.argv[2])) {
      fs.writeFileSync(process.argv[2], String(process.pid));
      setInterval(() => {
        if (fs.existsSync(process.argv[2])) return;
        console.log('{"status":{"token":"renewed"}}');
        process.exit();
      }, 5);
    } else { ${plugin} }`;
    const status = JSON.stringify({ token: 'x', expirationTimestamp: '2020-01-01T00:00:00Z' });
    const user = { exec: exec({}, { args: ['-e', script, status, pidFile] }) };
    const transport = await HttpTransport.open(await readClientConfig(await write(user)), clock);
    const client = new ApiClient(transport, { namespace: 'default' });
    onTestFinished(() => client.close());
    await writeFile(pidFile, '');
    const stop = new AbortController();
    const response = client.send({ path: '/api', signal: stop.signal });
    let pid = 0;
    await until(async () => (pid = Number(await readFile(pidFile, 'utf8'))) > 0);
    stop.abort(new Error('canceled'));
    await expect(response).rejects.toThrow('canceled');
    return { client, pid, finishPlugin: () => rm(pidFile) };
  }

  it('continues after its request is aborted, and serves the next one', async () => {
    const { client, finishPlugin } = await abortDuringRenewal();
    await finishPlugin();
    expect(await client.json({ path: '/api' })).toEqual({ authorization: ['Bearer renewed'] });
  });

  it('is stopped after five minutes if no request waits for it', async () => {
    const clock = new SteppedClock();
    const { pid } = await abortDuringRenewal(clock);
    clock.advance(300_000);
    await until(() => !isRunning(pid));
  });

  it('supplies a token or a client certificate', async () => {
    expect(await send({ exec: exec({ token: 'x' }) })).toEqual({ authorization: ['Bearer x'] });
    const status = { clientCertificateData: bob.cert, clientKeyData: bob.key };
    expect(await send({ exec: exec(status) })).toEqual({ commonName: 'bob' });
    expect(await pluginInputs()).toEqual([
      { apiVersion, kind: 'ExecCredential', spec: { interactive: false } },
    ]);
  });

  async function useKuberc(fields) {
    process.env.KUBERC = join(dir, 'kuberc');
    onTestFinished(() => delete process.env.KUBERC);
    const type = { apiVersion: 'kubectl.config.k8s.io/v1beta1', kind: 'Preference' };
    await writeFile(process.env.KUBERC, JSON.stringify({ ...type, ...fields }));
  }
  const allow = (...entries) => ({
    credentialPluginPolicy: 'Allowlist',
    credentialPluginAllowlist: entries,
  });

  it.each([
    [{ credentialPluginPolicy: 'DenyAll' }, 'credentialPluginPolicy is DenyAll'],
    [{ credentialPluginPolicy: 'denyall' }, 'must be AllowAll, DenyAll or Allowlist'],
    [{ kind: 'Preferences', credentialPluginPolicy: 'DenyAll' }, 'needs "kind: Preference"'],
    [{ credentialPluginAllowlist: [] }, 'needs credentialPluginPolicy: Allowlist'],
    [{ credentialPluginPolicy: 'Allowlist' }, `add "command: ${process.execPath}"`],
    [allow({}, { command: 'sh' }, { command: '/other/node' }), 'to credentialPluginAllowlist'],
  ])('does not run if kuberc has %j', async (fields, message) => {
    await useKuberc(fields);
    await expect(send({ exec: exec({ token: 'x' }) })).rejects.toThrow(message);
    expect(await pluginInputs()).toEqual([]);
  });

  it.each([
    {},
    { credentialPluginPolicy: 'AllowAll' },
    allow({ command: process.execPath }),
    allow({ command: 'sh' }, { name: basename(process.execPath) }),
  ])('runs if kuberc has %j', async (fields) => {
    await useKuberc(fields);
    process.env.PATH = `${dirname(process.execPath)}${delimiter}${process.env.PATH}`;
    expect(await send({ exec: exec({ token: 'x' }) })).toEqual({ authorization: ['Bearer x'] });
  });

  it("runs the program that kuberc allows, and not one in the kubeconfig's PATH", async () => {
    const command = basename(process.execPath);
    await useKuberc(allow({ command }));
    await writeFile(join(dir, command), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    const config = exec({ token: 'x' }, { command });
    config.env.push({ name: 'PATH', value: dir });
    expect(await send({ exec: config })).toEqual({ authorization: ['Bearer x'] });
  });

  it.each([
    ['KUBERC', 'off'],
    ['KUBECTL_KUBERC', 'false'],
  ])('ignores kuberc with %s=%s', async (name, value) => {
    await useKuberc({ credentialPluginPolicy: 'DenyAll' });
    process.env[name] = value;
    onTestFinished(() => Reflect.deleteProperty(process.env, name));
    expect(await send({ exec: exec({ token: 'x' }) })).toEqual({ authorization: ['Bearer x'] });
  });

  it('does not run if the user has a token', async () => {
    const user = { token: 't', exec: exec({ token: 'x' }) };
    expect(await send(user)).toEqual({ authorization: ['Bearer t'] });
    expect(await pluginInputs()).toEqual([]);
  });

  it('runs again after the credential has expired', async () => {
    await send({ exec: exec({ token: 'x', expirationTimestamp: '2020-01-01T00:00:00Z' }) });
    expect(await pluginInputs()).toHaveLength(2);
  });

  it('receives the cluster information from the kubeconfig of `frontdesk at`', async () => {
    const extensions = [{ name: 'client.authentication.k8s.io/exec', extension: { a: 'no' } }];
    const user = { exec: exec({ token: 'x' }, { provideClusterInfo: true }) };
    const path = await write(user, { extensions });
    const past = atRevision(await readClientConfig(path), 7, { back: '' });
    await writeFile(path, formatKubeconfig(past, 'past'));
    (await openClient(path)).close();
    expect((await pluginInputs())[0].spec.cluster).toEqual({
      server: past.cluster.server,
      'tls-server-name': 'kubernetes',
      'certificate-authority-data': Buffer.from(team.certificate).toString('base64'),
      config: { a: 'no' },
    });
  });

  it.each([
    [{ command: './missing', installHint: 'Install it.' }, 'missing not found\nInstall it.'],
    [{ args: ['-e', 'process.exit(3)'] }, 'failed with exit code 3'],
    [{ args: ['-p', '"secret"'] }, 'the output is not an ExecCredential'],
    [{ apiVersion: `${apiVersion}alpha1` }, 'invalid apiVersion'],
    [{ interactiveMode: '' }, 'interactiveMode must be'],
    [{}, 'neither a token nor a client certificate'],
  ])('fails with %j', async (others, message) => {
    await expect(send({ exec: exec({}, others) })).rejects.toThrow(message);
  });
});

describe('readClientConfig', () => {
  it('merges $KUBECONFIG, with paths relative to the file that has them', async () => {
    const first = join(dir, 'first', 'kubeconfig');
    await mkdir(join(dir, 'first'));
    await writeFile(first, 'current-context: ""\nusers: [{ name: a, user: { tokenFile: t } }]');
    const before = process.env.KUBECONFIG;
    const paths = [join(dir, 'missing'), '', first, await write({ as: 'ignored' })];
    process.env.KUBECONFIG = paths.join(delimiter);
    try {
      const { user, cluster } = await readClientConfig(undefined);
      expect(user).toEqual({ tokenFile: join(dir, 'first', 't') });
      expect(cluster['certificate-authority']).toBe(join(dir, 'ca.crt'));
    } finally {
      process.env.KUBECONFIG = before ?? '';
    }
  });

  it.each([
    ['users: [', 'users: [{ name: a }, ', 'duplicate name "a" in users'],
    ['users:', 'kind: Pod\nusers:', 'the kind of a kubeconfig is Config, not "Pod"'],
    ['user: a,', 'user: b,', 'user "b" was not found'],
    ['current-context: a', 'current-context: b', 'context "b" was not found'],
    ['users:', '\ufeffusers:', 'a key starts with a byte order mark'],
    ['users:', '\ufeffcurrent-context: b\nusers:', 'a key starts with a byte order mark'],
  ])('rejects a kubeconfig in which %j is %j', async (from, to, message) => {
    const path = await write({}, {}, (text) => text.replace(from, to));
    await expect(readClientConfig(path)).rejects.toThrow(`${path}: ${message}`);
  });

  it('reads concatenated files as kubectl does if their BOM hides only apiVersion', async () => {
    const twice = (text) => `${text}\n\ufeffapiVersion: v1\n${text.replace('first', 'second')}`;
    const { user } = await readClientConfig(await write({ token: 'first' }, {}, twice));
    expect(user).toEqual({ token: 'second' });
  });
});
