// Ends a process whose test hangs. It measures CPU time and the time for which the event loop is
// idle, because elapsed time also grows when other programs keep the machine busy.
import { performance } from 'node:perf_hooks';
import { isMainThread, Worker, workerData } from 'node:worker_threads';

const checkIntervalMs = 100;

function readCpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const readIdleMs = () => performance.nodeTiming.idleTime;

/** Returns the time that this process has spent working or waiting for events. */
export const readCostMs = () => readCpuMs() + readIdleMs();

/** @param {() => boolean} isOverdue */
const killWhen = (isOverdue) =>
  setInterval(() => {
    if (isOverdue()) process.kill(process.pid, 'SIGKILL');
  }, checkIntervalMs);

/** @returns {(limitMs: number) => void} Sets the limit of both times, from now. */
export function startWatchdog() {
  const cpuDeadline = new Float64Array(new SharedArrayBuffer(8)).fill(Infinity);
  let idleDeadline = Infinity;
  // Only another thread can interrupt an endless loop.
  new Worker(new URL(import.meta.url), { workerData: cpuDeadline }).unref();
  killWhen(() => readIdleMs() > idleDeadline);
  return (limitMs) => {
    cpuDeadline[0] = readCpuMs() + limitMs;
    idleDeadline = readIdleMs() + limitMs;
  };
}

if (!isMainThread) killWhen(() => readCpuMs() > workerData[0]);
