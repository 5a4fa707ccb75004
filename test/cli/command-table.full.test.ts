// Tests the CLI against a server process. Client commands run in this process, unless the test is
// about the process itself.
import { spawn } from 'node:child_process';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';
import { program as main } from '../support/program.ts';
import { until } from '../support/until.ts';
import { runCli } from './in-process.ts';

let dir = '';
let server: ServerProcess;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-cli-'));
  server = await ServerProcess.start(['--in-memory']);
});
afterAll(async () => {
  await server.stop();
  await rm(dir, { recursive: true, force: true });
});

const run = (...args: string[]) => runCli([...args, '--kubeconfig', server.kubeconfigPath]);

const manifest = `
apiVersion: v1
kind: ConfigMap
metadata: {name: from-cli, namespace: default}
data: {a: b}
---
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Service
  metadata: {name: web}
  spec: {selector: {app: web}, ports: [{port: 80}]}
`;

describe('apply, get, delete', () => {
  it('create, print and delete the objects of a manifest', async () => {
    const file = join(dir, 'objects.yaml');
    await writeFile(file, manifest);
    expect(await run('apply', '-f', file)).toMatchObject({
      code: 0,
      stdout: 'configmap/from-cli created\nservice/web created\n',
    });
    expect((await run('apply', '-f', dir)).stdout).toBe(
      'configmap/from-cli unchanged\nservice/web unchanged\n',
    );
    const table = await run('get', 'cm', 'from-cli');
    expect(table.stdout).toMatch(/^NAME +DATA +AGE\nfrom-cli +1 +\S+\n$/);
    expect((await run('get', 'svc', '-A', '-o', 'name')).stdout).toContain('service/web\n');
    const yaml = (await run('get', 'configmaps/from-cli', '-o', 'yaml')).stdout;
    expect(yaml).toMatch(/^apiVersion: v1\ndata:\n {2}a: b\nkind: ConfigMap\n/);
    expect(yaml).not.toContain('managedFields');
    const whole = await run('get', 'cm/from-cli', '-o', 'yaml', '--show-managed-fields');
    expect(whole.stdout).toContain('\n  managedFields:\n');
    const json: unknown = JSON.parse((await run('get', 'ns', '-o', 'json')).stdout);
    // The server omits the kind from list items. The CLI adds it, so that each item is a valid
    // manifest.
    const item = expect.objectContaining({ apiVersion: 'v1', kind: 'Namespace' }) as unknown;
    expect(json).toMatchObject({
      kind: 'NamespaceList',
      items: expect.arrayContaining([item]) as unknown,
    });
    expect((await run('get', 'ns', '-o', 'yaml')).stdout).toMatch(/^ +kind: Namespace$/m);
    expect((await run('delete', '-f', file)).stdout).toBe(
      'service/web deleted\nconfigmap/from-cli deleted\n',
    );
    expect((await run('get', 'cm', '-l', 'x=y')).stdout).toBe('No resources found\n');
  });

  it('report an error in one line', async () => {
    expect(await run('get', 'cm', 'nothing')).toMatchObject({
      code: 1,
      stderr: 'frontdesk: error from server (NotFound): configmaps "nothing" not found\n',
    });
    expect(await run('get', 'nonsense')).toMatchObject({
      code: 2,
      stderr: 'frontdesk: the server has no resource type "nonsense"\n',
    });
    expect(await run('apply', '-f', '/nonexistent.yaml')).toMatchObject({
      code: 1,
      stderr: 'frontdesk: /nonexistent.yaml does not exist\n',
    });
    expect(await run('apply')).toMatchObject({ code: 2 });
  });

  it('suggest similar names and report the position of a manifest error', async () => {
    const file = join(dir, 'wrong.txt');
    const applyAndGetStderr = async (text: string): Promise<string> => {
      await writeFile(file, text);
      return (await run('apply', '-f', file)).stderr;
    };
    const manifestFor = (apiVersion: string, kind: string): string =>
      `{apiVersion: ${apiVersion}, kind: ${kind}, metadata: {name: a}}`;
    expect(await applyAndGetStderr(manifestFor('v1', 'Pood'))).toBe(
      `frontdesk: ${file}, document 1, line 1: no kind Pood in version v1; did you mean Pod?\n`,
    );
    expect(await applyAndGetStderr(manifestFor('app/v1', 'Deployment'))).toBe(
      `frontdesk: ${file}, document 1, line 1: Deployment: the server has no version app/v1; did you mean apiVersion: apps/v1?\n`,
    );
    expect(await applyAndGetStderr(manifestFor('v1', 'Deployment'))).toContain(
      'no kind Deployment in version v1; did you mean apiVersion: apps/v1?\n',
    );
    expect(await applyAndGetStderr(manifestFor('example.com/v1', 'Service'))).toContain(
      'if it is a custom resource, apply its CRD first\n',
    );
    const misspelled = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndatta: {a: b}\n';
    expect(await applyAndGetStderr(`${misspelled}---\n${misspelled}`)).toMatch(
      /document 1, line 4: .*"datta".*\n.*document 2, line 9: /,
    );
    expect(await applyAndGetStderr('a:\n b: c\n  d: e\n')).toMatch(
      /^frontdesk: \S+wrong\.txt, document 1, line 3: .+\n$/,
    );
    const { rootCertificates } = await import('node:tls');
    const ca = Buffer.from(rootCertificates[0] ?? '').toString('base64');
    const foreign = (await readFile(server.kubeconfigPath, 'utf8')).replace(
      /(certificate-authority-data: ).*/,
      `$1${ca}`,
    );
    await writeFile(file, foreign);
    expect((await runCli(['get', 'cm', '--kubeconfig', file])).stderr).toContain(
      "is it another server's kubeconfig?\n",
    );
    expect((await run('get', 'podz')).stderr).toContain('"podz"; did you mean pods?\n');
    expect((await run('get', 'cm', 'nothing', '-o', 'yaml')).stderr).toBe(
      'frontdesk: error from server (NotFound): configmaps "nothing" not found\n',
    );
  });
});

describe('inspect', () => {
  it('shows keys with their revisions and values', async () => {
    const { stdout } = await run('inspect', '/registry/namespaces/');
    expect(stdout).toMatch(/^# revision \d+, 4 keys\n/);
    expect(stdout).toMatch(
      /\n\/registry\/namespaces\/default {2}create_revision \d+ {2}mod_revision \d+ {2}version 1\n {2}\{"kind":"Namespace"/,
    );
    const history = await run('inspect', '--history', '/registry/namespaces/default');
    expect(history.stdout).toContain('put at revision');
    const nothing = await run('inspect', '--history', 'default');
    expect(nothing).toMatchObject({ code: 1, stdout: '' });
    expect(nothing.stderr).toContain('no history for key default');
  });
});

describe('serve', () => {
  it('exits with an error code and a one-line message when it cannot start', async () => {
    const inUse = createServer().listen(0, '127.0.0.1');
    await once(inUse, 'listening');
    const { port } = inUse.address() as AddressInfo; // Safe because this is a TCP server.
    const data = `--data-dir=${join(dir, 'data')}`;
    const file = join(dir, 'a-file');
    await writeFile(file, '');
    for (const [args, message] of [
      [['--nonsense'], 'unknown flag: --nonsense'],
      [['--port=1'], 'unknown flag: --port; did you mean --secure-port?'],
      [['--secure-port=x'], 'invalid value "x" for --secure-port'],
      ...[
        ['--secure-port', port],
        ['--console-port', port],
        ['--listen-peer-urls', `http://127.0.0.1:${port}`],
      ].map(([flag, value]) => [
        [data, '--secure-port=0', '--console', `${flag}=${value}`],
        `127.0.0.1:${port} is in use by another program; choose another with ${flag}\n`,
      ]),
      [[`--data-dir=${file}/x`, '--secure-port=0'], 'is not writable'],
      [[`--data-dir=${file}`, '--secure-port=0'], 'is not writable: ENOTDIR'],
      [['--data-dir=/proc/frontdesk', '--secure-port=0'], '/proc/frontdesk is not writable'],
      [
        [data, '--in-memory', '--secure-port=0', '--kubeconfig=/proc/frontdesk/kubeconfig'],
        'cannot write the kubeconfig /proc/frontdesk/kubeconfig',
      ],
      [
        [data, '--authorization-mode=Webhook'],
        '--authorization-webhook-config-file must be specified together',
      ],
      [[data, '--in-memory', '--controllers=nonsense'], 'unknown controller "nonsense"'],
      [[data, '--in-memory', '--token-auth-file=/nonexistent'], '--token-auth-file'],
    ] as const) {
      const { code, stdout, stderr } = await runCommand(['serve', ...args]);
      expect(stderr).toContain(message);
      // A busy machine can add a warning that the event loop was blocked.
      const lines = stderr.trim().split('\n');
      expect(lines.filter((line) => !line.includes('event loop blocked'))).toHaveLength(1);
      expect(stdout).toBe('');
      expect(code).not.toBe(0);
    }
    inUse.close();
  });

  it('logs a message and keeps waiting while etcd is unreachable, and exits on SIGTERM', async () => {
    const args = ['apiserver', '--etcd-servers=http://127.0.0.1:1', '--secure-port=0'];
    const child = spawn(process.execPath, [main, ...args, `--data-dir=${join(dir, 'api')}`]);
    const ended = once(child, 'close');
    const message = 'etcd cannot be reached yet';
    let log = '';
    // A busy machine may log another warning first.
    const logged = new Promise<void>((resolve) => {
      child.stderr.on('data', (chunk) => {
        log += String(chunk);
        if (log.includes(message)) resolve();
      });
    });
    await Promise.race([logged, ended]);
    expect(log).toContain(message);
    child.kill('SIGTERM');
    expect(await ended).toEqual([0, null]);
  });

  it('exits on SIGTERM while an etcd member leaves the TLS handshake unanswered', async () => {
    const hung = createServer().listen(0, '127.0.0.1');
    await once(hung, 'listening');
    // Safe because the server listens on a TCP port.
    const { port } = hung.address() as AddressInfo;
    const args = ['apiserver', `--etcd-servers=https://127.0.0.1:${port}`, '--secure-port=0'];
    const child = spawn(process.execPath, [main, ...args, `--data-dir=${join(dir, 'hung')}`]);
    const ended = once(child, 'close');
    const [socket] = (await once(hung, 'connection')) as [Socket];
    child.kill('SIGTERM');
    expect(await ended).toEqual([0, null]);
    socket.destroy();
    hung.close();
  });

  it('locks its data directory, stops with a watch open, and retains objects', async () => {
    const data = join(dir, 'kept');
    const first = await ServerProcess.start([], data);
    const second = await runCommand(['serve', '--secure-port=0', `--data-dir=${data}`]);
    expect(second.code).not.toBe(0);
    expect(second.stderr).toContain('is in use by process');
    const file = join(dir, 'one.yaml');
    await writeFile(file, manifest);
    await runCommand(['apply', '-f', file, '--kubeconfig', first.kubeconfigPath]);
    const watching = runCommand(['watch', 'cm', '--kubeconfig', first.kubeconfigPath]);
    await waitForWatch(first);
    expect(await first.stop()).toEqual({ code: 0, signal: null });
    expect((await watching).stdout).toContain('from-cli');
    const again = await ServerProcess.start([], data);
    const { stdout } = await runCommand(['get', 'cm', '--kubeconfig', again.kubeconfigPath]);
    expect(stdout).toContain('from-cli');
    await again.stop();
  });

  it('exits after its parent with --exit-with-parent', async () => {
    const path = join(dir, 'orphan');
    // A shell starts the server in the background and exits once the server is ready.
    const shell = await runOrphan(path);
    expect(shell).toBeGreaterThan(0);
    await until(() => !isRunning(shell));
    expect(await readFile(`${path}.log`, 'utf8')).toContain('the parent process has exited');
  });

  it('exits after its grandparent even if the intermediate shell is still running', async () => {
    const server = await runOrphan(join(dir, 'left'), true);
    await until(() => !isRunning(server));
    expect(await readFile(join(dir, 'left.log'), 'utf8')).toContain(
      'the parent process has exited',
    );
  });
});

describe('a command whose stdout pipe is closed', () => {
  it('exits without printing an error', async () => {
    const { execFile } = await import('node:child_process');
    const piped = '"$0" "$1" help serve | true';
    const errorOutput = await new Promise((resolve) => {
      execFile('sh', ['-c', piped, process.execPath, main], (_error, _stdout, stderr) => {
        resolve(stderr);
      });
    });
    expect(errorOutput).toBe('');
  });
});

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

const waitForWatch = ({ api }: ServerProcess): Promise<void> =>
  until(async () =>
    /apiserver_longrunning_requests\{[^}]*resource="configmaps"[^}]*\} 1/.test(
      (await api.get('/metrics')).text,
    ),
  );

/**
 * Starts a server from a shell that exits once the server is ready, and returns the server's PID.
 * If `viaShell` is true, a second shell sits in between and keeps running.
 */
async function runOrphan(path: string, viaShell = false): Promise<number> {
  const { execFile } = await import('node:child_process');
  const serve = `"$0" "$1" serve --in-memory --secure-port=0 --data-dir="$2" --exit-with-parent >/dev/null 2>"$2.log" & echo $!`;
  const start = viaShell ? `sh -c '${serve}; exec >/dev/null; wait' "$0" "$1" "$2" &` : `${serve};`;
  const script = `${start} while [ ! -e "$2/kubeconfig" ]; do sleep 0.05; done`;
  return new Promise((resolve, reject) => {
    execFile('sh', ['-c', script, process.execPath, main, path], (error, stdout) => {
      if (error === null) resolve(Number(stdout));
      else reject(new Error('the shell failed', { cause: error }));
    });
  });
}
