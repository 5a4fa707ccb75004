import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../support/cleanup.ts';
import { program } from '../support/program.ts';

/** Leaves some of the probed ports bound, as if another program had taken them. */
const keepPorts = (indexes) => `
  import { Server } from 'node:net';
  const { close } = Server.prototype;
  let count = 0;
  Server.prototype.close = function (...args) {
    const isTaken = process.argv.includes('learn') && [${indexes}].includes(count++);
    if (!isTaken) return close.apply(this, args);
    this.unref();
    setImmediate(() => this.emit('close'));
  };`;

/** Runs `learn` until it exits, and interrupts it if it becomes ready. */
async function runLearn(takenPortIndexes, ...flags) {
  const source = encodeURIComponent(keepPorts(takenPortIndexes));
  const argv = [`--import=data:text/javascript,${source}`, program, 'learn', ...flags];
  const child = spawn(process.execPath, argv, { stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGINT');
    await closed;
  });
  let stdout = '';
  let stderr = '';
  child.stdout.on('data', (chunk) => (stdout += String(chunk)));
  child.stdout.once('data', () => child.kill('SIGINT'));
  child.stderr.on('data', (chunk) => (stderr += String(chunk)));
  const [exitCode] = await closed;
  return { exitCode, stdout, stderr, retries: stderr.split('with other ports').length - 1 };
}

const portError = /member-1 exited during startup: \S+:\d+ is in use by another program\n$/;

it.each([
  ['API', 0],
  ['peer', 1],
  ['client', 2],
])(
  'learn chooses other ports if the %s port of a member is taken during startup',
  async (_name, index) => {
    const { stdout, retries } = await runLearn([index]);
    expect(stdout).toMatch(/^3 members run/);
    expect(retries).toBeGreaterThan(0);
  },
  120_000,
);

it('learn gives up after three attempts', async () => {
  // Each attempt probes three ports for the member.
  const result = await runLearn([0, 3, 6], '--members=1');
  expect(result).toMatchObject({ exitCode: 1, stdout: '', retries: 2 });
  expect(result.stderr).toMatch(portError);
}, 120_000);

it('learn keeps the ports of a data directory', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'frontdesk-learn-ports-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const result = await runLearn([0], '--members=1', `--data-dir=${dir}`);
  expect(result).toMatchObject({ exitCode: 1, stdout: '', retries: 0 });
  expect(result.stderr).toMatch(portError);
}, 120_000);
