// Tests `frontdesk learn` end to end with real members, kubectl and console commands, including its
// cleanup.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Viewer } from '../console/viewer.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { Kubectl } from '../support/programs/kubectl.ts';
import { LearnProcess } from '../support/servers/learn-process.ts';
import { program } from '../support/program.ts';
import { runCommand } from '../support/servers/server-process.ts';

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-learning-'));
});
afterAll(() => rm(dir, { recursive: true, force: true }));

class LearnSession {
  readonly child: ChildProcess;
  readonly link: string;
  readonly kubeconfig: string;

  private constructor(child: ChildProcess, text: string) {
    this.child = child;
    this.link = /http:\S+/.exec(text)?.[0] ?? '';
    this.kubeconfig = /KUBECONFIG=(\S+)/.exec(text)?.[1] ?? '';
  }

  static async start(args: readonly string[]): Promise<LearnSession> {
    const child = spawn(process.execPath, [program, 'learn', ...args], {
      env: { ...process.env, TMPDIR: dir },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let text = '';
    for await (const part of child.stdout) {
      text += String(part);
      if (text.includes('Ctrl-C')) break;
    }
    return new LearnSession(child, text);
  }

  /** Sends a signal (by default that of Ctrl-C) and waits for the process to exit. */
  async end(signal: NodeJS.Signals = 'SIGINT'): Promise<unknown> {
    const ended = once(this.child, 'exit');
    this.child.kill(signal);
    return ended;
  }
}

const isListening = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => {
      resolve(false);
    });
  });

describe('learn', () => {
  it('stays available when the member holding a write is killed, and cleans up on exit', async () => {
    const session = await LearnSession.start(['--members=3']);
    const kubectl = await Kubectl.find(session.kubeconfig, dir);
    const create = (name: string) => kubectl.run(['create', 'configmap', name]);
    expect(await create('first')).toMatchObject({ code: 0 });
    const viewer = await Viewer.login(session.link);
    const stream = await viewer.look();
    expect(stream.hello).toMatchObject({ members: ['member-1', 'member-2', 'member-3'] });

    await viewer.sendCommand({ type: 'hold', breakpoint: 'transaction', client: 'kubectl' });
    const waiting = create('held');
    const { member } = await stream.event('held');
    await viewer.sendCommand({ type: 'fault', member, fault: 'kill' });
    await stream.event('state', (event) => event.member === member && event.state === 'down');
    expect((await waiting).code).not.toBe(0);
    expect(await create('after')).toMatchObject({ code: 0 });
    await viewer.sendCommand({ type: 'heal', member });
    await stream.event('state', (event) => event.member === member && event.state === 'running');
    viewer.disconnect();

    const [sessionDir = ''] = (await readdir(dir)).filter((name) =>
      name.startsWith('frontdesk-learn-'),
    );
    const members = JSON.parse(
      await readFile(join(dir, sessionDir, 'members.json'), 'utf8'),
    ) as readonly { securePort: number }[]; // Safe because `frontdesk learn` wrote the file.
    expect(await session.end()).toEqual([0, null]);
    expect(await readdir(dir)).not.toContain(sessionDir);
    for (const { securePort } of members) expect(await isListening(securePort)).toBe(false);
  }, 120_000);

  it('exits and cleans up on SIGHUP', async () => {
    const hasSessionDir = async (): Promise<boolean> =>
      (await readdir(dir)).some((name) => name.startsWith('frontdesk-learn-'));
    const left = await LearnSession.start(['--members=1']);
    expect(await hasSessionDir()).toBe(true);
    expect(await left.end('SIGHUP')).toEqual([0, null]);
    expect(await hasSessionDir()).toBe(false);
  });

  it('persists the cluster in --data-dir', async () => {
    const args = ['--members=1', `--data-dir=${join(dir, 'kept')}`];
    const first = await LearnSession.start(args);
    const created = (await Kubectl.find(first.kubeconfig, dir)).run(['create', 'ns', 'kept']);
    expect(await created).toMatchObject({ code: 0 });
    await first.end();
    const second = await LearnSession.start(args);
    const found = (await Kubectl.find(second.kubeconfig, dir)).run(['get', 'ns', 'kept']);
    expect(await found).toMatchObject({ code: 0 });
    await second.end();
    expect(await readdir(join(dir, 'kept'))).toContain('.gitignore');
    const other = await runCommand(['learn', '--members=3', `--data-dir=${join(dir, 'kept')}`]);
    expect(other).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('holds a cluster of 1: --members=1'),
    });
  }, 120_000);

  it('refuses a --data-dir whose kubeconfig it did not write', async () => {
    const taken = await mkdtemp(join(dir, 'taken-'));
    await writeFile(join(taken, 'kubeconfig'), 'apiVersion: v1\nkind: Config\nusers: [{name: me}]');
    expect(await runCommand(['learn', `--data-dir=${taken}`])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('user "me"'),
    });
    expect(await readdir(taken)).toEqual(['kubeconfig']);
  });

  it.each([['--members=2'], ['here']])('rejects %s', async (argument) => {
    expect(await runCommand(['learn', argument])).toMatchObject({ code: 2 });
  });
});

it('prints an export line that works for a data directory with a space', async () => {
  const learn = await LearnProcess.start(['--members=1', `--data-dir=${join(dir, 'my lessons')}`]);
  onTestFinished(() => learn.stop());
  expect(await learn.run('kubectl get namespace default -o name')).toBe('namespace/default\n');
});
