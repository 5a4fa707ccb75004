// Tests the changes that the entry point makes to its process for every command.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { createJoinToken } from '../../cluster/server/certs/join-token.ts';
import { systemTimeMs } from '../../runtime/time/clock.ts';
import { createClusterCa } from '../support/certificates/cluster-ca.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { program } from '../support/program.ts';
import { until } from '../support/until.ts';
import { useFiles } from '../support/use-files.ts';

/** Starts a member whose --join names a closed port, so that it keeps waiting. */
async function startJoiner(...launcher) {
  useFiles({});
  const [closedPort, peerPort] = await freePorts(2);
  const token = createJoinToken(createClusterCa(), `127.0.0.1:${closedPort}`, systemTimeMs());
  const flags = [`--join=${token}`, `--listen-peer-urls=http://127.0.0.1:${peerPort}`];
  const [file, ...args] = [...launcher, program, 'serve', ...flags];
  const child = spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  const stop = () => {
    child.kill();
    return closed;
  };
  onTestFinished(stop);
  const run = { child, stop, token, command: [file, ...args].join(' '), log: '' };
  child.stderr.on('data', (chunk) => (run.log += String(chunk)));
  await until(() => run.log.includes('waiting for the server of --join'), 60_000);
  return run;
}

const ps = (column, pid) =>
  execFileSync('ps', ['-ww', '-o', `${column}=`, '-p', String(pid)], { encoding: 'utf8' }).trim();

it('the process list has the command line without the token, and the usual short name', async () => {
  const { child, command, token, log } = await startJoiner(process.execPath);
  expect(ps('args', child.pid)).toBe(command.replace(token, '***'));
  expect(ps('comm', child.pid)).toBe(ps('comm', process.pid));
  expect(log).not.toContain('the process list shows the token');
});

it('a member warns if its parent shows the token', async () => {
  const { log } = await startJoiner('timeout', '80', process.execPath);
  expect(log).toContain('the process list shows the token of --join');
});

it('SIGUSR1 neither opens the debugger nor ends the process', async () => {
  const run = await startJoiner(process.execPath, '--inspect-port=0');
  run.child.kill('SIGUSR1');
  expect(await run.stop()).toEqual([0, null]);
  expect(run.log).not.toContain('Debugger');
});

it.each([
  ['stays open after node --inspect', ['--inspect=127.0.0.1:0'], 'true'],
  ['is closed if it was opened unasked during the start', [], 'false'],
])('the debugger %s', (_, flags, isOpen) => {
  const module = new URL('../../runtime/process/ignore-debug-signal.ts', import.meta.url);
  const script = `
    const inspector = require('node:inspector');
    if (!inspector.url()) inspector.open(0);
    require(${JSON.stringify(fileURLToPath(module))}).ignoreDebugSignal();
    setTimeout(() => console.log(String(inspector.url() !== undefined)), 200);`;
  const options = { encoding: 'utf8', stdio: 'pipe', input: script };
  expect(execFileSync(process.execPath, flags, options).trim()).toBe(isOpen);
});
