// Runs the stand-ins of `envtest-assets --embedded-store` in each way in which a suite can notice
// that etcd does not have the data. None of them may find an empty store.
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual, promisify } from 'node:util';
import { partSuffix } from '../../../runtime/files/replace-file.ts';
import { connectEtcd } from '../../../store/index.ts';
import { EnvtestCertificates } from '../../support/certificates/envtest-certificates.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { program } from '../../support/program.ts';
import { until } from '../../support/until.ts';

const advice = 'run frontdesk envtest-assets without --embedded-store';
const configMaps = '/api/v1/namespaces/default/configmaps';

let dir = '';
/** The assets directories with and without the option. */
let embedded = '';
let plain = '';
const running = new Set<StandIn>();

class StandIn {
  stderr = '';
  readonly exited: Promise<unknown>;
  readonly #child: ChildProcess;

  constructor(file: string, args: readonly string[], variables = {}) {
    const env = { PATH: process.env['PATH'], ...variables };
    this.#child = spawn(file, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    this.#child.stderr?.on('data', (chunk: Buffer) => (this.stderr += chunk.toString()));
    running.add(this);
    this.exited = once(this.#child, 'close').then(([code]: unknown[]) => {
      running.delete(this);
      return code;
    });
  }

  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<unknown> {
    this.#child.kill(signal);
    return this.exited;
  }

  async untilHealthy(isHealthy: () => Promise<boolean>): Promise<void> {
    await until(() => !running.has(this) || isHealthy().catch(() => false));
  }
}

type Etcd = Awaited<ReturnType<typeof startEtcd>>;

async function startEtcd(assets: string, dataDir?: string, { flags = [], variables = {} } = {}) {
  const [url = '', peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  dataDir ??= await mkdtemp(join(dir, 'etcd-'));
  const args = [
    `--advertise-client-urls=${url}`,
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${url}`,
    `--listen-peer-urls=${peerUrl}`,
    '--unsafe-no-fsync=true',
    ...flags,
  ];
  const standIn = new StandIn(join(assets, 'etcd'), args, variables);
  await standIn.untilHealthy(async () => (await fetch(`${url}/health`)).ok);
  return Object.assign(standIn, { url, dataDir });
}

/** Resolves when the server is healthy or has exited. */
async function startApiServer(assets: string, etcd: Etcd, ...flags: readonly string[]) {
  const [port] = await freePorts(1);
  const standIn = new StandIn(join(assets, 'kube-apiserver'), [
    '--bind-address=127.0.0.1',
    `--cert-dir=${join(dir, 'certs')}`,
    `--etcd-servers=${etcd.url}`,
    `--secure-port=${port}`,
    `--token-auth-file=${join(dir, 'tokens.csv')}`,
    ...flags,
  ]);
  const send = (path: string, body?: object): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const method = body === undefined ? 'GET' : 'POST';
      const headers = { Authorization: 'Bearer secret', 'Content-Type': 'application/json' };
      const options = { method, headers, rejectUnauthorized: false, agent: false };
      request(`https://127.0.0.1:${port}${path}`, options, (response) => {
        resolve(path === '/healthz' ? response.resume().statusCode : json(response));
      })
        .once('error', reject)
        .end(JSON.stringify(body));
    });
  await standIn.untilHealthy(async () => (await send('/healthz')) === 200);
  return Object.assign(standIn, {
    create: () => send(configMaps, { metadata: { name: 'settings' } }),
    get: () => send(`${configMaps}/settings`),
  });
}

const key = Buffer.from('/registry/configmaps/default/settings');

async function readThroughGateway({ url }: Etcd): Promise<unknown> {
  const body = JSON.stringify({ key: key.toString('base64') });
  return (await fetch(`${url}/v3/kv/range`, { method: 'POST', body })).json();
}

const hasOwnStore = ({ dataDir }: Etcd): boolean =>
  statSync(join(dataDir, 'member'), { throwIfNoEntry: false })?.isDirectory() === true;

async function writeAssets(...args: readonly string[]): Promise<string> {
  const command = [program, 'envtest-assets', ...args];
  const env = { ...process.env, HOME: dir, XDG_CACHE_HOME: dir };
  return (await promisify(execFile)(process.execPath, command, { env })).stdout.trimEnd();
}

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-embedded-'));
  await new EnvtestCertificates(join(dir, 'certs')).write();
  await writeFile(join(dir, 'tokens.csv'), 'secret,admin,admin,system:masters\n');
  [embedded, plain] = await Promise.all([writeAssets('--embedded-store'), writeAssets()]);
});
afterEach(async () => {
  await Promise.all([...running].map((standIn) => standIn.stop('SIGKILL')));
});
afterAll(() => rm(dir, { recursive: true, force: true }));

describe('while the API server has the data', () => {
  it('gives clients of etcd the same store, and keeps their writes after it stops', async () => {
    const etcd = await startEtcd(embedded);
    const server = await startApiServer(embedded, etcd);
    await server.create();
    expect(await readThroughGateway(etcd)).toMatchObject({ count: '1' });
    const extension = await startApiServer(plain, etcd, '--etcd-prefix=/extension');
    const created = await extension.create();
    expect([created, hasOwnStore(etcd)]).toMatchObject([{ kind: 'ConfigMap' }, false]);
    expect(await server.stop()).toBe(0);
    // The extension reconnects, which starts the full etcd.
    await until(() => hasOwnStore(etcd));
    await etcd.untilHealthy(async () => (await fetch(`${etcd.url}/health`)).ok);
    expect(await readThroughGateway(etcd)).toMatchObject({ count: '1' });
    await until(async () => isDeepStrictEqual(await extension.get(), created));
  });

  it('refuses a further API server, and names the option', async () => {
    const etcd = await startEtcd(embedded);
    const server = await startApiServer(embedded, etcd);
    const created = await server.create();
    const second = await startApiServer(embedded, etcd);
    expect([await second.exited, second.stderr]).toEqual([1, expect.stringContaining(advice)]);
    expect(await server.get()).toEqual(created);
    expect([await server.stop(), await etcd.stop()]).toEqual([0, 0]);
    expect(hasOwnStore(etcd)).toBe(false);
  });

  it('stops the API server when etcd stops, and keeps the data for their next start', async () => {
    const etcd = await startEtcd(embedded);
    const server = await startApiServer(embedded, etcd);
    const created = await server.create();
    await etcd.stop();
    expect([await server.exited, server.stderr]).toEqual([1, expect.stringContaining(advice)]);
    const next = await startApiServer(plain, await startEtcd(plain, etcd.dataDir));
    expect(await next.get()).toEqual(created);
  });

  it('saves the data if SIGTERM arrives while it stops because of etcd', async () => {
    const etcd = await startEtcd(embedded);
    const server = await startApiServer(embedded, etcd, '--shutdown-delay-duration=1500ms');
    const created = await server.create();
    await etcd.stop();
    await until(() => server.stderr.includes(advice));
    // Two signals within 500 ms would count as one.
    await sleep(600);
    expect(await server.stop()).toBe(1);
    const next = await startApiServer(plain, await startEtcd(plain, etcd.dataDir));
    expect(await next.get()).toEqual(created);
  });

  it('saves the data after a stall that outlasts the shutdown timeout', async () => {
    const etcd = await startEtcd(embedded);
    const server = await startApiServer(embedded, etcd);
    await server.create();
    // The save cannot open this pipe until it has a reader.
    const part = join(etcd.dataDir, `embedded-store.db${partSuffix}`);
    await promisify(execFile)('mkfifo', [part]);
    const stopped = server.stop();
    await sleep(5500);
    expect(await readFile(part, 'latin1')).toContain(key.toString());
    expect(await stopped).toBe(0);
  });

  it('does not disturb a parallel suite, with or without the option', async () => {
    const results = await Promise.all(
      [embedded, embedded, plain].map(async (assets) => {
        const etcd = await startEtcd(assets);
        return [await (await startApiServer(assets, etcd)).create(), hasOwnStore(etcd)];
      }),
    );
    const created = { kind: 'ConfigMap' };
    expect(results).toMatchObject([
      [created, false],
      [created, false],
      [created, true],
    ]);
  });
});

describe('after the API server', () => {
  it('has stopped, gives the same objects to the next one and to clients of etcd', async () => {
    const etcd = await startEtcd(embedded);
    const first = await startApiServer(embedded, etcd);
    const created = await first.create();
    await first.stop();
    const second = await startApiServer(embedded, etcd);
    expect(await second.get()).toEqual(created);
    expect(await readThroughGateway(etcd)).toMatchObject({ count: '1' });
    expect([await second.stop(), await etcd.stop()]).toEqual([0, 0]);
  });

  it('was killed, refuses clients, the next one and an etcd on the same directory', async () => {
    const etcd = await startEtcd(embedded);
    await (await startApiServer(embedded, etcd)).stop('SIGKILL');
    expect(await readThroughGateway(etcd)).toMatchObject({
      message: expect.stringContaining(advice) as unknown,
    });
    await expect(connectEtcd({ endpoints: [etcd.url] })).rejects.toThrow(advice);
    const server = await startApiServer(embedded, etcd);
    expect([await server.exited, server.stderr]).toEqual([1, expect.stringContaining(advice)]);
    await etcd.stop();
    const next = await startEtcd(embedded, etcd.dataDir);
    expect([await next.exited, next.stderr]).toEqual([1, expect.stringContaining(advice)]);
  });

  it('has failed to start, gives the store to the next one', async () => {
    const etcd = await startEtcd(embedded);
    const failed = await startApiServer(embedded, etcd, `--client-ca-file=${join(dir, 'absent')}`);
    expect([await failed.exited, await readdir(etcd.dataDir)]).toEqual([1, []]);
    const server = await startApiServer(embedded, etcd);
    expect([await server.create(), hasOwnStore(etcd)]).toMatchObject([
      { kind: 'ConfigMap' },
      false,
    ]);
  });
});

describe('a data directory that outlives both stand-ins', () => {
  async function saveStore() {
    const etcd = await startEtcd(embedded);
    const server = await startApiServer(embedded, etcd);
    await server.create();
    await server.stop();
    await etcd.stop();
    const { dataDir } = etcd;
    return { dataDir, member: join(dataDir, 'member'), file: join(dataDir, 'embedded-store.db') };
  }

  it('has a file in the place of the directory that another etcd would create', async () => {
    const { member } = await saveStore();
    await expect(mkdir(join(member, 'snap'), { recursive: true })).rejects.toThrow('ENOTDIR');
  });

  it('keeps its data if a restore is interrupted between or after its renames', async () => {
    const { dataDir, member, file } = await saveStore();
    const snapshot = await readFile(file);
    await rename(member, `${member}.old-1`);
    await mkdir(`${member}.recover-1`);
    const first = await startEtcd(plain, dataDir);
    expect(await readThroughGateway(first)).toMatchObject({ count: '1' });
    const body = JSON.stringify({ key: key.toString('base64'), value: btoa('newer') });
    await fetch(`${first.url}/v3/kv/put`, { method: 'POST', body });
    await first.stop();

    await writeFile(file, snapshot);
    await writeFile(`${member}.old-2`, '');
    const second = await startEtcd(plain, dataDir);
    expect(await readThroughGateway(second)).toMatchObject({ kvs: [{ value: btoa('newer') }] });
    expect((await readdir(dataDir)).join()).not.toMatch(/embedded-store|member\./);
  });

  it.each([
    ['beside the snapshot', (member) => rm(member)],
    [
      'between the renames of a restore',
      (member) => Promise.all([rename(member, `${member}.old-1`), mkdir(`${member}.recover-1`)]),
    ],
  ])('is refused if another etcd has created a store %s', async (_, removeBlocker) => {
    const { dataDir, member } = await saveStore();
    await removeBlocker(member);
    await mkdir(member);
    const etcd = await startEtcd(plain, dataDir);
    expect(etcd.stderr).toContain('hold different stores');
    expect(await etcd.exited).toBe(1);
  });
});

it.each<[string, () => Promise<[Etcd, string]>]>([
  ['etcd is not the placeholder', async () => [await startEtcd(plain), embedded]],
  ['only etcd has the option', async () => [await startEtcd(embedded), plain]],
  [
    'the suite has configured etcd',
    async () => [await startEtcd(embedded, undefined, { flags: ['--max-txn-ops=200'] }), embedded],
  ],
  [
    'the suite has used etcd first',
    async () => {
      const etcd = await startEtcd(embedded);
      expect(await readThroughGateway(etcd)).toHaveProperty('header.revision', '1');
      return [etcd, embedded];
    },
  ],
])('keeps the data in etcd if %s', async (_, prepare) => {
  const [etcd, assets] = await prepare();
  await (await startApiServer(assets, etcd)).create();
  expect(await readThroughGateway(etcd)).toMatchObject({ count: '1' });
});

it('embeds the store despite ETCD_* variables that set no flag', async () => {
  const variables = { ETCD_VERSION: 'v3.6.5', ETCD_DOWNLOAD_URL: 'none', ETCD_NAME: '' };
  const etcd = await startEtcd(embedded, undefined, { variables });
  const created = await (await startApiServer(embedded, etcd)).create();
  expect([created, hasOwnStore(etcd)]).toMatchObject([{ kind: 'ConfigMap' }, false]);
});

it('starts the full etcd with the quota of ETCD_QUOTA_BACKEND_BYTES', async () => {
  const variables = { ETCD_QUOTA_BACKEND_BYTES: '123456789' };
  const etcd = await startEtcd(embedded, undefined, { variables });
  await (await startApiServer(embedded, etcd)).create();
  expect(await readThroughGateway(etcd)).toMatchObject({ count: '1' });
  expect(await (await fetch(`${etcd.url}/metrics`)).text()).toContain(
    'etcd_server_quota_backend_bytes 123456789',
  );
});
