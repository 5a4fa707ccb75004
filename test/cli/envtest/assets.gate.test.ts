// Starts the executables of `frontdesk envtest-assets` with the certificates, arguments and signals
// that Go's envtest uses. docs/examples/envtest runs envtest itself.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { EnvtestCertificates } from '../../support/certificates/envtest-certificates.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { findProgram } from '../../support/programs/kubectl.ts';
import { program } from '../../support/program.ts';

let dir = '';
let assets = '';
/** The working, home, temporary and cache directory of the child processes. */
let workDir = '';
let path = '';
const started = new Set<ChildProcess>();

interface Output {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

const start = (file: string, args: readonly string[]): ChildProcess => {
  const env = { PATH: path, HOME: workDir, TMPDIR: workDir, XDG_CACHE_HOME: workDir };
  const child = spawn(file, [...args], { cwd: workDir, env, stdio: ['ignore', 'pipe', 'pipe'] });
  started.add(child);
  child.once('exit', () => started.delete(child));
  return child;
};

async function run(file: string, ...args: readonly string[]): Promise<Output> {
  const child = start(file, args);
  const texts = { stdout: '', stderr: '' };
  child.stdout?.on('data', (chunk: Buffer) => (texts.stdout += chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => (texts.stderr += chunk.toString()));
  // Safe because the process is not killed by a signal.
  const [code] = (await once(child, 'close')) as [number];
  return { code, ...texts };
}

const asset = (name: string, ...args: readonly string[]): Promise<Output> =>
  run(join(assets, name), ...args);

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-envtest-'));
  workDir = join(dir, 'place');
  await mkdir(workDir);
  path = [dirname(await findProgram('kubectl')), process.env['PATH']].join(delimiter);
  const command = [program, 'envtest-assets', join(dir, 'assets')];
  assets = (await run(process.execPath, ...command)).stdout.trimEnd();
});
afterAll(async () => {
  for (const child of started) child.kill('SIGKILL');
  await rm(dir, { recursive: true, force: true });
});

describe('the assets directory', () => {
  it('is the only output and contains the three executables', async () => {
    expect(assets).toBe(join(dir, 'assets'));
    expect(await readdir(assets)).toEqual(['etcd', 'kube-apiserver', 'kubectl']);
    expect((await asset('kube-apiserver', '--version')).stdout).toMatch(
      /^Kubernetes v1\.36\.\d+\n$/,
    );
    expect((await asset('etcd', '--version')).stdout).toContain('etcd Version: 3.6');
  });

  it('defaults to a user cache directory per version and installation', async () => {
    const { stdout } = await run(process.execPath, program, 'envtest-assets');
    expect(stdout).toMatch(/\/place\/frontdesk\/envtest\/\d+\.\d+\.\d+-[0-9a-f]{8}\n$/);
    await rm(join(workDir, 'frontdesk'), { recursive: true });
  });

  it('is refused and unchanged if it holds a real program', async () => {
    const real = join(dir, 'real');
    await mkdir(real);
    await writeFile(join(real, 'kubectl'), 'a binary');
    const { code, stderr } = await run(process.execPath, program, 'envtest-assets', real);
    expect([code, stderr]).toEqual([2, expect.stringContaining('was not written by frontdesk')]);
    expect(await readdir(real)).toEqual(['kubectl']);
  });

  it('is named in the error if it cannot be created', async () => {
    const { code, stderr } = await run(process.execPath, program, 'envtest-assets', '/proc/x/y');
    expect([code, stderr]).toEqual([1, expect.stringContaining('/proc')]);
  });

  it('has a kubectl stub that reports an error if kubectl is not on the PATH', async () => {
    const bare = join(dir, 'bare');
    const env = { PATH: '', HOME: workDir };
    const child = spawn(process.execPath, [program, 'envtest-assets', bare], { env });
    expect(await once(child, 'close')).toEqual([0, null]);
    expect(await run(join(bare, 'kubectl'), 'version', '--client')).toMatchObject({
      code: 127,
      stderr: expect.stringContaining('kubectl: not found') as unknown,
    });
  });
});

describe('flags that envtest probes for in --help', () => {
  it.each([
    ['kube-apiserver', '--insecure-port', false],
    ['etcd', '--unsafe-no-fsync', true],
  ])('%s lists %s: %s', async (name, flag, isListed) => {
    const { code, stdout } = await asset(name, '--help');
    expect(code).toBe(0);
    expect(new RegExp(`^\\s*${flag}\\b`, 'm').test(stdout)).toBe(isListed);
  });
});

describe('kube-apiserver arguments', () => {
  it.each([
    [['--foo=bar'], 'Error: unknown flag: --foo\n'],
    // This is a frontdesk flag that kube-apiserver does not have.
    [['--data-dir=x'], 'Error: unknown flag: --data-dir\n'],
    [['now'], 'Error: "kube-apiserver" does not take any arguments, got ["now"]\n'],
    [[], 'Error: --etcd-servers must be specified\n'],
  ])('rejects %j', async (args, stderr) => {
    expect(await asset('kube-apiserver', ...args)).toEqual({ code: 1, stdout: '', stderr });
  });
});

/**
 * Polls the URL as envtest does (which uses a 100 ms interval): without credentials or certificate
 * verification.
 */
async function untilHealthy(url: string): Promise<void> {
  const isHealthy = (): Promise<boolean> =>
    new Promise((resolve) => {
      get(url, { rejectUnauthorized: false }, (response) => {
        response.resume();
        resolve(response.statusCode === 200);
      }).once('error', () => {
        resolve(false);
      });
    });
  while (!(await isHealthy())) await pause(50);
}

describe('the control plane', () => {
  let certificates: EnvtestCertificates;
  let ports: readonly number[] = [];
  beforeAll(async () => {
    ports = await freePorts(3);
    certificates = new EnvtestCertificates(join(dir, 'certs'));
    await certificates.write();
  });

  /** Starts etcd and kube-apiserver, and returns a function that stops both. */
  async function startPair(serverArgs: readonly string[]): Promise<() => Promise<unknown[]>> {
    const [client, peer, secure] = ports.map(String);
    const etcd = start(join(assets, 'etcd'), [
      `--advertise-client-urls=http://127.0.0.1:${client}`,
      `--data-dir=${join(dir, 'etcd')}`,
      `--listen-client-urls=http://127.0.0.1:${client}`,
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
      '--unsafe-no-fsync=true',
    ]);
    while (!(await fetch(`http://127.0.0.1:${client}/health`).catch(() => undefined))?.ok)
      await pause(50);
    const server = start(join(assets, 'kube-apiserver'), serverArgs);
    await untilHealthy(`https://127.0.0.1:${secure}/healthz`);
    return async () => {
      const exits = [];
      for (const child of [server, etcd]) {
        const exited = once(child, 'exit');
        child.kill('SIGTERM');
        exits.push(await exited);
      }
      return exits;
    };
  }

  it('authenticates users of the client CA and retains objects across a restart', async () => {
    const [client, , secure] = ports.map(String);
    const certs = certificates.directory;
    const stop = await startPair([
      '--allow-privileged=true',
      '--authorization-mode=RBAC',
      '--bind-address=127.0.0.1',
      `--cert-dir=${certs}`,
      `--client-ca-file=${certs}/client-cert-auth-ca.crt`,
      '--disable-admission-plugins=ServiceAccount',
      `--etcd-servers=http://127.0.0.1:${client}`,
      `--secure-port=${secure}`,
      `--service-account-issuer=https://127.0.0.1:${secure}/`,
      `--service-account-key-file=${certs}/sa-signer.crt`,
      `--service-account-signing-key-file=${certs}/sa-signer.key`,
      '--service-cluster-ip-range=10.0.0.0/24',
    ]);
    const url = `https://127.0.0.1:${secure}`;
    const admin = `--kubeconfig=${await certificates.user(url, 'admin', 'system:masters')}`;
    const alice = `--kubeconfig=${await certificates.user(url, 'alice', 'devs')}`;
    const settings = ['create', 'configmap', 'settings', '--from-literal=colour=green'];
    expect((await asset('kubectl', admin, ...settings)).stdout).toBe(
      'configmap/settings created\n',
    );
    const { stderr } = await asset('kubectl', alice, 'get', 'configmaps');
    expect(stderr).toContain('User "alice" cannot list resource "configmaps"');
    const key = Buffer.from('/registry/configmaps/default/settings').toString('base64');
    const range = { method: 'POST', body: JSON.stringify({ key }) };
    const found = await fetch(`http://127.0.0.1:${client}/v3/kv/range`, range);
    expect(await found.json()).toMatchObject({ count: '1' });
    const exits = [
      [0, null],
      [0, null],
    ];
    expect(await stop()).toEqual(exits);

    // Other harnesses pass flag values as separate arguments and let the server generate its
    // certificate.
    const ownCerts = join(dir, 'own-certs');
    const stopAgain = await startPair([
      ...['--etcd-servers', `http://127.0.0.1:${client}`, '--secure-port', String(secure)],
      ...['--anonymous-auth', '--cert-dir', ownCerts],
      ...['--client-ca-file', `${certs}/client-cert-auth-ca.crt`],
    ]);
    const trusting = `--certificate-authority=${ownCerts}/apiserver.crt`;
    const again = await asset('kubectl', admin, trusting, 'get', 'configmaps', '-oname');
    expect(again.stdout).toContain('configmap/settings\n');
    expect(await stopAgain()).toEqual(exits);
    // Even short-lived processes write the code cache, so that the next start is fast. An unbundled
    // build writes none.
    const cacheFiles = await readdir(join(assets, 'compiled')).catch(() => []);
    // Node.js keeps its own compile cache in the same directory.
    expect(cacheFiles.filter((name) => name.startsWith('frontdesk-'))).toHaveLength(
      program.includes('bundle') ? 2 : 0,
    );
    // kubectl stores its discovery cache in .kube.
    expect((await readdir(workDir)).filter((name) => name !== '.kube')).toEqual([]);
  });
});
