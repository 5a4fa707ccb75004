// Detects a test that hangs. It measures CPU time and the time for which the event loop is
// idle, because elapsed time also grows when other programs keep the machine busy.
import { readdirSync, readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { isMainThread, Worker, workerData } from 'node:worker_threads';

const checkIntervalMs = 250;

function readCpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const readIdleMs = () => performance.nodeTiming.idleTime;

/** Returns the time that this process has spent working or waiting for events. */
export const readCostMs = () => readCpuMs() + readIdleMs();

/** Returns the time for which the main thread has waited for a core. */
export function readDelayMs() {
  try {
    return Number(readFileSync('/proc/self/schedstat', 'utf8').split(' ')[1]) / 1e6;
  } catch {
    return performance.now() - readCostMs();
  }
}

/** The event loop is also idle while a thread that works for it waits for a core or the disk. */
function isAnotherThreadBusy() {
  try {
    return readdirSync('/proc/self/task')
      .filter((id) => Number(id) !== process.pid)
      .some((id) => /\) [RD] /.test(readFileSync(`/proc/self/task/${id}/stat`, 'utf8')));
  } catch {
    // Only Linux has these files, and a thread can end at any time.
    return false;
  }
}

/**
 * Ends the process if it exceeds its CPU time.
 *
 * @param {() => void} onIdle Called if it exceeds its idle time.
 * @returns {(cpuMs: number, idleMs?: number) => void} Sets the limits, from now.
 */
export function startWatchdog(onIdle) {
  const cpuDeadline = new Float64Array(new SharedArrayBuffer(8)).fill(Infinity);
  let remainingIdleMs = Infinity;
  let lastIdleMs = 0;
  // Only another thread can interrupt an endless loop.
  new Worker(new URL(import.meta.url), { workerData: cpuDeadline, execArgv: [] }).unref();
  setInterval(() => {
    if (remainingIdleMs === Infinity) return;
    // A check that comes late, because the process was not scheduled, counts as one interval.
    const idleMs = Math.min(readIdleMs() - lastIdleMs, checkIntervalMs);
    lastIdleMs = readIdleMs();
    if (!isAnotherThreadBusy()) remainingIdleMs -= idleMs;
    if (remainingIdleMs < 0) onIdle();
  }, checkIntervalMs);
  return (cpuMs, idleMs = cpuMs) => {
    cpuDeadline[0] = readCpuMs() + cpuMs;
    remainingIdleMs = idleMs;
    lastIdleMs = readIdleMs();
  };
}

if (!isMainThread)
  setInterval(() => {
    if (readCpuMs() > workerData[0]) process.kill(process.pid, 'SIGKILL');
  }, checkIntervalMs);
