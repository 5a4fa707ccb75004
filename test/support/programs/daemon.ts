// Runs programs inside the namespaces of `runIsolated`, whose end also ends them.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { openSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const startTimeoutMs = 300_000;

export const run = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' });

export const succeeds = (program, ...args) => spawnSync(program, args).status === 0;

export const isHealthy = (url) =>
  fetch(url).then(
    ({ ok }) => ok,
    () => false,
  );

/**
 * Resolves, when the program is ready, to a function that returns its log. If the program ends, so
 * does this process, because every later step would only time out.
 */
export async function startDaemon(program, args, isReady = () => true) {
  const logPath = `/var/log/${program}.log`;
  const log = openSync(logPath, 'w');
  const child = spawn(program, args, { stdio: ['ignore', log, log] });
  child.unref();
  const readLog = () => readFileSync(logPath, 'utf8');
  child.on('exit', () => {
    throw new Error(`${program} has ended: ${readLog().slice(-4000)}`);
  });
  const deadlineMs = performance.now() + startTimeoutMs;
  while (!(await isReady())) {
    if (performance.now() > deadlineMs)
      throw new Error(`${program} is not ready: ${readLog().slice(-4000)}`);
    await sleep(100);
  }
  return readLog;
}
