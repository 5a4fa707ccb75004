import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { retryOn, TestNodes } from '../../store/member/test-nodes.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { program, program as main } from '../../support/program.ts';
import { runCommand, ServerProcess } from '../../support/servers/server-process.ts';

// Simulates a full disk with a 17 MiB file size limit, which a WAL segment (16 MiB) stays under and
// the backend database exceeds. The process must exit, log the cause and lose no acknowledged
// write.
describe('a full disk', () => {
  /** The limit in 512-byte blocks, as POSIX specifies. */
  const maxFileBlocks = (17 * 2 ** 20) / 512;
  const configmaps = '/api/v1/namespaces/default/configmaps';

  let dir = '';
  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), 'frontdesk-disk-'));
  });
  afterAll(() => rm(dir, { recursive: true, force: true }));

  const configmap = (name: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    // The database would compress a repeated character.
    data: { filler: randomBytes(675_000).toString('base64') },
  });

  it('the server logs a fatal error and exits on a full disk, and loses no acknowledged write', async () => {
    const data = join(dir, 'data');
    // bash counts in 1024-byte blocks unless it is invoked as sh.
    const script = `ulimit -f ${maxFileBlocks}; exec "$0" "$1" serve --secure-port=0 --data-dir="$2"`;
    const child = spawn('sh', ['-c', script, process.execPath, main, data], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const exited = once(child, 'close');
    const log = text(child.stderr);
    const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
    const [, url = ''] = /^frontdesk is ready: (\S+)/.exec(line) ?? [];
    const client = await ApiClient.fromKubeconfig(url, join(data, 'kubeconfig'));
    const acknowledged: string[] = [];
    try {
      for (let i = 0; i < 60; i++) {
        const { code } = await client.post(configmaps, configmap(`big-${i}`));
        if (code !== 201) break;
        acknowledged.push(`big-${i}`);
      }
    } catch {
      // The connection is reset when the process exits.
    }
    expect((await exited)[0]).toBe(1);
    client.close();
    const fatal = (await log)
      .split('\n')
      .filter((entry) => entry.startsWith('{'))
      // Safe because the server's log lines have this format.
      .map((entry) => JSON.parse(entry) as { level: string });
    expect(fatal.map(({ level }) => level)).toContain('fatal');
    expect(acknowledged.length).toBeGreaterThan(5);

    const again = await ServerProcess.start([], data);
    const reader = await ApiClient.fromKubeconfig(again.url, again.kubeconfigPath);
    for (const name of acknowledged) {
      expect((await reader.get(`${configmaps}/${name}`)).code).toBe(200);
    }
    reader.close();
    await again.stop();
  });
});

// Tests the contract for starting a server from other languages (docs/guides/test-in-any-language.md): how it reports
// its address and when it exits.
describe('a supervised process', () => {
  let dir = '';
  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), 'frontdesk-contract-'));
  });
  afterAll(() => rm(dir, { recursive: true, force: true }));

  const serve = 'serve --in-memory --secure-port=0 --ready-format=json --exit-with-stdin'.split(
    ' ',
  );

  interface Ready {
    readonly url: string;
    readonly kubeconfig: string;
    readonly pid: number;
  }

  it('the server prints its address as one JSON line and exits when stdin closes', async () => {
    const server = spawn(process.execPath, [program, ...serve, `--data-dir=${dir}`]);
    const ended = once(server, 'close');
    const log = text(server.stderr);
    const lines: string[] = [];
    for await (const line of createInterface({ input: server.stdout })) {
      lines.push(line);
      server.stdin.end('what is said to it does not matter\n');
    }
    expect(lines).toHaveLength(1);
    // Safe because the assertion below checks the format.
    const ready = JSON.parse(lines[0] ?? '') as Ready;
    expect(ready).toEqual({
      url: expect.stringMatching(/^https:\/\/127\.0\.0\.1:\d+$/) as unknown,
      kubeconfig: join(dir, 'kubeconfig'),
      pid: server.pid,
    });
    expect(await readFile(ready.kubeconfig, 'utf8')).toContain(`server: ${ready.url}\n`);
    expect(await ended).toEqual([0, null]);
    expect(await log).toContain('stopping because standard input was closed');
  });

  it("a server started through a shell exits when the shell's parent is killed", async () => {
    // The server inherits the parent's stdout and holds it open until it exits.
    const started = `require('node:child_process').spawn('sh', ['-c', '"$0" "$@"; true', ...process.argv.slice(1)], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })`;
    const command = [process.execPath, program, ...serve, `--data-dir=${dir}`];
    const starter = spawn(process.execPath, ['-e', started, ...command]);
    const serverEnded = once(starter.stdout, 'end');
    const log = text(starter.stderr);
    await once(starter.stdout, 'data');
    starter.kill('SIGKILL');
    await serverEnded;
    expect(await log).toContain('stopping because standard input was closed');
  });

  it('--exit-with-stdin is rejected if stdin is not a pipe', async () => {
    // A shell gives the same kind of stdin to a command started with &.
    expect(await runCommand(serve)).toMatchObject({
      code: 2,
      stderr: 'frontdesk: --exit-with-stdin needs a pipe as standard input\n',
    });
  });
});

// Tests that a member removed while offline logs its removal and exits instead of waiting for the
// cluster.
describe('a removed member', () => {
  const nodes = new TestNodes();
  afterEach(() => nodes.close());

  it('a server whose member was removed while it was stopped logs that and exits with 0', async () => {
    await nodes.bootstrap('a', 'b', 'c');
    const { memberId } = nodes.member('c').header();
    await nodes.stop('c');
    const remaining = nodes.member('a').cluster;
    await retryOn('unhealthy', () => remaining.removeMember(memberId));
    const { code, stderr } = await runCommand([
      'serve',
      '--name=c',
      '--secure-port=0',
      `--data-dir=${join(nodes.root, 'c')}`,
      `--listen-peer-urls=${nodes.urlOf('c')}`,
    ]);
    expect(stderr).toContain('"message":"this member was removed from its cluster"');
    expect(code).toBe(0);
  });
});
