// Shutdown triggers of a server process, and the handling of uncaught errors.
import { Socket } from 'node:net';
import { UsageError, type ExitWith } from '../../cluster/flags/config.ts';
import { logLine } from '../output/stderr-log.ts';
import { areAllRunning, findAncestorPids } from './parent-pids.ts';
import { isMemoryMonitorWarning } from '../../runtime/memory/process-memory.ts';

/**
 * npm forwards the Ctrl-C that the terminal also sends directly. Signals this close count as one.
 */
const duplicateSignalWindowMs = 500;
const parentCheckMs = 500;
/** A graceful shutdown that takes longer ends in a forced exit. */
const shutdownTimeoutMs = 5000;

type ShutdownCause = NodeJS.Signals | 'parent exited' | 'stdin closed';

export type RuntimeWarning = Error & { readonly code?: string };

/**
 * Resolves on SIGINT or SIGTERM, and when a monitored parent exits or stdin closes. A second signal exits immediately.
 */
export function waitForShutdownSignal({ parent, stdin }: ExitWith): Promise<ShutdownCause> {
  const pipe = stdin ? openStdinPipe() : undefined;
  return new Promise((resolve) => {
    let firstSignalAtMs: number | undefined;
    const stop = (signal: NodeJS.Signals): void => {
      if (
        firstSignalAtMs !== undefined &&
        performance.now() - firstSignalAtMs > duplicateSignalWindowMs
      )
        process.exit(1);
      firstSignalAtMs ??= performance.now();
      resolve(signal);
    };
    process.on('SIGINT', stop);
    process.on('SIGTERM', stop);
    if (parent)
      onceOrphaned(() => {
        resolve('parent exited');
      });
    pipe?.once('close', () => {
      resolve('stdin closed');
    });
  });
}

/**
 * As `waitForShutdownSignal`, for a command that also ends with its terminal. SIGHUP means that the
 * terminal was closed. Windows then ends the process after about five seconds.
 */
export function waitForShutdownOrHangup(): Promise<void> {
  return new Promise((resolve) => {
    const stop = (): void => {
      resolve();
    };
    process.on('SIGHUP', stop);
    void waitForShutdownSignal({ parent: false, stdin: false }).then(stop);
  });
}

function onceOrphaned(onOrphaned: () => void): void {
  const chain = findAncestorPids();
  const watcher = setInterval(() => {
    if (areAllRunning(chain)) return;
    clearInterval(watcher);
    onOrphaned();
  }, parentCheckMs);
  watcher.unref();
}

/**
 * Returns stdin, which the OS closes when its last writer exits for any reason. It must be a pipe:
 * a background job, for example, reads /dev/null and would see EOF immediately.
 */
function openStdinPipe(): Socket {
  const { stdin } = process;
  if (!(stdin instanceof Socket) || stdin.isTTY) {
    throw new UsageError('--exit-with-stdin needs a pipe as standard input');
  }
  stdin.on('error', () => undefined);
  // The input is discarded, because only EOF matters.
  stdin.resume().unref();
  return stdin;
}

/**
 * Runs the shutdown steps, and exits with code 1 if they time out.
 * @param electionMs the election timeout of a cluster member. A leader may wait for two of them
 * while it transfers its leadership.
 */
export async function stopWithTimeout(stop: () => Promise<void>, electionMs = 0): Promise<void> {
  const timeoutMs = Math.max(shutdownTimeoutMs, 3 * electionMs);
  const killTimer = setTimeout(() => {
    logLine('shutdown timed out', { timeoutMs: String(timeoutMs) });
    process.exit(1);
  }, timeoutMs);
  await stop();
  clearTimeout(killTimer);
}

/**
 * Exits on an uncaught exception or unhandled rejection. The process state is then unknown, and
 * exiting is safe because acknowledged writes are on disk. Errors from a closed stdout or stderr
 * are ignored.
 */
export function exitOnUncaughtError(
  exit: (error: unknown, origin: string) => never,
  warn: (warning: RuntimeWarning) => void,
): void {
  process.on('uncaughtException', (error, origin) => exit(error, origin));
  // Node.js prints warnings as plain text, which would corrupt the JSON log on stderr.
  process.removeAllListeners('warning');
  process.on('warning', (warning) => {
    if (!isMemoryMonitorWarning(warning)) warn(warning);
  });
  process.stdout.on('error', () => undefined);
  process.stderr.on('error', () => undefined);
}
