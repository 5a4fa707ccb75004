// Tests that `frontdesk etcd` has etcd's flags, log messages and exit codes.
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../apiserver/pki/certificates.ts';
import { FlagError, readSettings } from '../../cli/etcd/settings.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { etcdctl } from '../support/programs/etcd-process.ts';
import { freePorts } from '../support/network/free-ports.ts';
import {
  allocateEndpoints,
  EtcdChildProcess,
  etcdWorkDir,
  fastElectionFlags,
  runEtcdToExit,
  useEtcdWrapper,
} from './etcd-program.ts';

useEtcdWrapper();

describe('frontdesk etcd', () => {
  it('prints its version as etcd does', async () => {
    const { code, stdout } = await runEtcdToExit(['--version']);
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /^etcd Version: 3\.6\.\d+\nGit SHA: .+\nGo Version: .+\nGo OS\/Arch: \w+\/\w+\n$/,
    );
  });

  it.each([
    [['--bogus'], FlagError, 'unknown flag: --bogus'],
    [['--heartbeat-interval=abc'], FlagError, 'invalid value "abc" for --heartbeat-interval'],
    [['--discovery=x'], FlagError, 'not implemented'],
    [['--tls-max-version=TLS1.1'], FlagError, 'expected one of'],
    [['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'], UsageError, 'is greater than max'],
    [
      ['--tls-min-version=TLS1.3', '--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
      UsageError,
      'cipher suites cannot be configured when only TLS1.3 is enabled',
    ],
    [['--cipher-suites=TLS_NONE'], FlagError, 'unexpected TLS cipher suite "TLS_NONE"'],
    [
      ['--peer-cert-allowed-cn=a', '--peer-cert-allowed-hostname=b'],
      UsageError,
      'mutually exclusive',
    ],
    [['--listen-metrics-urls=https://127.0.0.1:1'], UsageError, 'for metrics secure url'],
    [['--listen-client-http-urls=https://127.0.0.1:1'], UsageError, 'for client url'],
    [['--listen-client-http-urls=http://localhost:2379'], UsageError, 'cannot bind both'],
    [['extra'], UsageError, '"extra" is not a valid flag'],
    [['--election-timeout=100'], UsageError, 'should be at least as 5 times'],
    [
      ['--listen-client-urls=http://127.0.0.1:1'],
      UsageError,
      '--advertise-client-urls is required',
    ],
    [['--listen-client-urls=http://example.com:1'], FlagError, 'expected IP in URL for binding'],
    [['--listen-peer-urls=https://127.0.0.1:1'], UsageError, 'TLS key/cert (--peer-cert-file'],
    [['--cert-file=x'], UsageError, '--cert-file and --key-file must both be present'],
    [['--config-file=/nowhere.yaml'], UsageError, '/nowhere.yaml'],
  ])('rejects the invalid flags %s', (args, type, message) => {
    expect(() => readSettings(args, {})).toThrow(message);
    expect(() => readSettings(args, {})).toThrow(type);
  });

  it('exits with 2 for an unparsable flag and with 1 for inconsistent flags', async () => {
    const results = await Promise.all([
      runEtcdToExit(['--bogus']),
      runEtcdToExit(['--election-timeout=100']),
    ]);
    expect(results.map(({ code }) => code)).toEqual([2, 1]);
    for (const { stderr } of results)
      expect(JSON.parse(stderr)).toMatchObject({ level: 'warn', msg: 'failed to verify flags' });
  });

  it('uses the etcd defaults and handles former flag names', () => {
    expect(readSettings([], {})).toMatchObject({
      dataDir: 'default.etcd',
      member: {
        name: 'default',
        heartbeatMs: 100,
        electionMs: 1000,
        snapshotEntries: 10_000,
        maxRequestBytes: 1_572_864,
        maxTxnOps: 128,
        peers: {
          listenUrls: ['http://localhost:2380'],
          initialCluster: [{ name: 'default', peerUrls: ['http://localhost:2380'] }],
          clusterToken: 'etcd-cluster',
        },
        clients: { listenUrls: ['http://localhost:2379'] },
      },
      warnings: [],
    });
    const old = { ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: '5s' };
    expect(readSettings([], old)?.api.watchProgressIntervalMs).toBe(5000);
    expect(() => readSettings(['--experimental-max-learners=3'], {})).toThrow('--max-learners');
  });

  it('prefers flags to environment variables, logs warnings and readiness, and exits on SIGTERM', async () => {
    const { url, flags } = await allocateEndpoints();
    const etcd = new EtcdChildProcess(
      [...flags, ...fastElectionFlags, '-name=flag', '--pre-vote'],
      {
        ETCD_NAME: 'variable',
        ETCD_DATA_DIR: join(etcdWorkDir, 'by-variable'),
        ETCD_NONSENSE: '1',
        ETCD_VERSION: '3.5.0',
      },
    );
    const ready = await etcd.waitForLog('ready to serve client requests');
    expect(ready).toMatchObject({ level: 'info', caller: expect.any(String) });
    expect(ready.ts).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
    const warned = etcd.lines.filter(({ level }) => level === 'warn');
    expect(warned.map((line) => [line.msg, line['environment-variable'] ?? line['flag']])).toEqual([
      ['unrecognized environment variable', 'ETCD_NONSENSE=1'],
      ['environment variable is shadowed by its flag', 'ETCD_NAME'],
      ['flag is accepted and not used', 'pre-vote'],
    ]);
    expect(etcd.lines.find(({ msg }) => msg === 'starting an etcd server')).toMatchObject({
      name: 'flag',
      'data-dir': join(etcdWorkDir, 'by-variable'),
    });
    const put = await fetch(`${url}/v3/kv/put`, {
      method: 'POST',
      body: '{"key":"YQ==","value":"Yg=="}',
    });
    expect(put.status).toBe(200);
    expect(await (await fetch(`${url}/health`)).json()).toMatchObject({ health: 'true' });
    etcd.child.kill('SIGTERM');
    expect(await etcd.exited).toBe(0);
  });

  it('ignores flags and environment variables when --config-file is set', async () => {
    const { url, peerUrl } = await allocateEndpoints();
    const path = join(etcdWorkDir, 'etcd.yaml');
    await writeFile(
      path,
      [
        'name: filed',
        `listen-client-urls: ${url}`,
        `advertise-client-urls: ${url}`,
        `listen-peer-urls: ${peerUrl}`,
        'heartbeat-interval: 20',
        'election-timeout: 200',
        'grpc-keepalive-min-time: 5000000000',
        'log-outputs: [stderr]',
        'client-transport-security: {client-cert-auth: false}',
        'nonsense: 1',
      ].join('\n'),
    );
    const etcd = new EtcdChildProcess([`--config-file=${path}`, '--name=ignored'], {
      ETCD_NAME: 'ignored',
    });
    await etcd.waitForLog('ready to serve client requests');
    expect(etcd.lines.find(({ msg }) => msg === 'starting an etcd server')).toMatchObject({
      name: 'filed',
      'data-dir': 'filed.etcd',
    });
    expect(etcd.lines.find(({ level }) => level === 'warn')).toMatchObject({ key: 'nonsense' });
    etcd.child.kill('SIGINT');
    expect(await etcd.exited).toBe(0);
  });

  it('exits with 1 and a fatal log line when its address or data directory is in use', async () => {
    const { flags } = await allocateEndpoints();
    const args = [...flags, ...fastElectionFlags, '--data-dir=taken'];
    const first = new EtcdChildProcess(args);
    await first.waitForLog('ready to serve client requests');
    const dataDirTaken = await runEtcdToExit(args);
    expect(dataDirTaken.code).toBe(1);
    expect(dataDirTaken.stderr).toMatch(/"level":"fatal".*is in use by process/);
    const addressTaken = await runEtcdToExit([...args, '--data-dir=other']);
    expect(addressTaken.code).toBe(1);
    expect(addressTaken.stderr).toMatch(/"level":"fatal".*address already in use/);
  });
});

const validity = { notBeforeMs: Date.now() - 60_000, notAfterMs: Date.now() + 3_600_000 }; // oxlint-disable-line frontdesk/deterministic -- TLS looks at the real clock

async function writeTls(): Promise<{
  ca: string;
  cert: string;
  key: string;
  client: { ca: string; cert: string; key: string };
}> {
  const authority = createCa('test-ca', validity);
  const server = createServerCertificate(authority, 'etcd', ['127.0.0.1'], validity);
  const client = createClientCertificate(authority, { commonName: 'root' }, validity);
  const write = async (name: string, text: string): Promise<string> => {
    const path = join(etcdWorkDir, name);
    await writeFile(path, text, { mode: 0o600 });
    return path;
  };
  const ca = await write('ca.pem', authority.certificate);
  return {
    ca,
    cert: await write('server.pem', server.certificate),
    key: await write('server-key.pem', server.key),
    client: {
      ca,
      cert: await write('client.pem', client.certificate),
      key: await write('client-key.pem', client.key),
    },
  };
}

describeWithEtcd('frontdesk etcd with etcdctl over TLS', () => {
  it('accepts only clients with a certificate from the trusted CA', async () => {
    const tls = await writeTls();
    const { url, flags } = await allocateEndpoints('https');
    const etcd = new EtcdChildProcess([
      ...flags,
      ...fastElectionFlags,
      '--data-dir=tls',
      `--cert-file=${tls.cert}`,
      `--key-file=${tls.key}`,
      `--trusted-ca-file=${tls.ca}`,
      '--client-cert-auth',
    ]);
    await etcd.waitForLog('serving client traffic securely');
    expect(await etcdctl(['put', 'a', '1'], [url], tls.client)).toMatchObject({
      code: 0,
      stdout: 'OK\n',
    });
    const rejected = promisify(execFile)('etcdctl', [
      '--endpoints',
      url,
      '--cacert',
      tls.ca,
      '--dial-timeout=1s',
      '--command-timeout=1s',
      'get',
      'a',
    ]);
    await expect(rejected).rejects.toMatchObject({ code: 1 });
  });

  it('generates a certificate that clients can trust with --auto-tls', async () => {
    const { url, flags } = await allocateEndpoints('https');
    const etcd = new EtcdChildProcess([
      ...flags,
      ...fastElectionFlags,
      '--data-dir=auto',
      '--auto-tls',
    ]);
    await etcd.waitForLog('serving client traffic securely');
    const certificate = join(etcdWorkDir, 'auto', 'fixtures', 'client', 'cert.pem');
    expect(await readFile(certificate, 'utf8')).toContain('BEGIN CERTIFICATE');
    const { stdout } = await promisify(execFile)('etcdctl', [
      '--endpoints',
      url,
      '--cacert',
      certificate,
      'put',
      'a',
      '1',
    ]);
    expect(stdout).toBe('OK\n');
  });

  it('forms a cluster with --peer-auto-tls', async () => {
    const endpoints = await Promise.all([
      allocateEndpoints(),
      allocateEndpoints(),
      allocateEndpoints(),
    ]);
    const peerUrls = endpoints.map(({ peerUrl }) => peerUrl.replace('http:', 'https:'));
    const cluster = peerUrls.map((peerUrl, index) => `p${index}=${peerUrl}`).join(',');
    const members = endpoints.map(
      ({ url }, index) =>
        new EtcdChildProcess([
          `--name=p${index}`,
          `--listen-client-urls=${url}`,
          `--advertise-client-urls=${url}`,
          `--listen-peer-urls=${peerUrls[index] ?? ''}`,
          `--initial-advertise-peer-urls=${peerUrls[index] ?? ''}`,
          `--initial-cluster=${cluster}`,
          '--peer-auto-tls',
        ]),
    );
    await Promise.all(members.map((member) => member.waitForLog('ready to serve client requests')));
    const [first, , last] = endpoints.map(({ url }) => url);
    expect((await etcdctl(['put', 'over', 'tls'], [first ?? ''])).code).toBe(0);
    expect((await etcdctl(['get', 'over'], [last ?? ''])).stdout).toBe('over\ntls\n');
  });
});

// Tests the listeners of a `frontdesk etcd` process.
describe('frontdesk etcd', () => {
  const post = (
    url: string,
    path: string,
    body: unknown,
    signal?: AbortSignal,
  ): Promise<Response> =>
    fetch(`${url}${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      ...(signal && { signal }),
    });

  function statusAt(socketPath: string, path: string): Promise<number | undefined> {
    return new Promise((resolve, reject) => {
      request({ socketPath, path }, (response) => {
        response.resume();
        resolve(response.statusCode);
      })
        .once('error', reject)
        .end();
    });
  }

  it('logs once each readiness message that harnesses for any etcd release wait for', async () => {
    const { url, flags } = await allocateEndpoints();
    const etcd = new EtcdChildProcess([...flags, ...fastElectionFlags, '--data-dir=lines']);
    await etcd.waitForLog('ready to serve client requests');
    expect((await fetch(`${url}/health`)).status).toBe(200);
    const texts = etcd.lines.map((line) => JSON.stringify(line));
    for (const message of ['published', 'enabled capabilities for version'])
      expect(texts.filter((text) => text.includes(message))).toHaveLength(1);
  });

  it('serves clients and peers on Unix sockets', async () => {
    const own = 'unix://member.unix:1';
    const etcd = new EtcdChildProcess([
      ...fastElectionFlags,
      '--data-dir=sockets',
      '--listen-client-urls=unix://client.unix:1',
      '--advertise-client-urls=unix://client.unix:1',
      `--listen-peer-urls=${own}`,
      `--initial-advertise-peer-urls=${own}`,
      `--initial-cluster=default=${own}`,
    ]);
    await etcd.waitForLog('ready to serve client requests');
    expect(await statusAt(join(etcdWorkDir, 'client.unix:1'), '/health')).toBe(200);
  });

  it('serves gRPC and HTTP on separate ports with --listen-client-http-urls', async () => {
    const { url, flags } = await allocateEndpoints();
    const [port = 0] = await freePorts(1);
    const httpUrl = `http://127.0.0.1:${port}`;
    const http = `--listen-client-http-urls=${httpUrl}`;
    const etcd = new EtcdChildProcess([...flags, ...fastElectionFlags, '--data-dir=apart', http]);
    const traffic = [
      await etcd.waitForLog(/^serving client traffic/),
      await etcd.waitForLog(/^serving client/),
    ];
    expect(traffic.map((line) => line['traffic'])).toEqual(['grpc', 'http']);
    for (const path of ['/health', '/metrics', '/version']) {
      expect((await fetch(`${httpUrl}${path}`)).status).toBe(200);
      expect((await fetch(`${url}${path}`)).status).toBe(404);
    }
    expect((await post(httpUrl, '/v3/kv/range', { key: 'YQ==' })).status).toBe(200);
  });

  it('queues gateway calls above --max-concurrent-streams', async () => {
    const { url, flags } = await allocateEndpoints();
    const etcd = new EtcdChildProcess([
      ...flags,
      ...fastElectionFlags,
      '--data-dir=streams',
      '--max-concurrent-streams=2',
    ]);
    await etcd.waitForLog('ready to serve client requests');
    const watching = new AbortController();
    const watch = { create_request: { key: 'YQ==' } };
    const watches = [1, 2].map(() => post(url, '/v3/watch', watch, watching.signal));
    for (const { status } of await Promise.all(watches)) expect(status).toBe(200);
    let hasResponded = false;
    const range = post(url, '/v3/kv/range', { key: 'YQ==' }).then(({ status }) => {
      hasResponded = true;
      return status;
    });
    // Health checks do not count as streams. An unqueued range call would finish within a few of
    // them.
    for (let i = 0; i < 5; i++) expect((await fetch(`${url}/health`)).status).toBe(200);
    expect(hasResponded).toBe(false);
    watching.abort();
    expect(await range).toBe(200);
  });

  it('fails to start with an invalid CRL file', async () => {
    const { flags } = await allocateEndpoints('https');
    await writeFile(join(etcdWorkDir, 'no.crl'), 'nothing');
    const etcd = new EtcdChildProcess([
      ...flags,
      ...fastElectionFlags,
      '--auto-tls',
      '--client-crl-file=no.crl',
    ]);
    const { error } = await etcd.waitForLog('failed to start etcd');
    expect(error).toBe('--client-crl-file: the file contains no certificate revocation list');
    expect(await etcd.exited).toBe(1);
  });
});
