// Shutdown triggers of a server process, and the handling of uncaught errors.
import { Socket } from 'node:net';
import { UsageError, type ExitWith } from '../../apiserver/flags/config.js';
import { areAllThere, starters } from './parent-pids.js';

/**
 * npm forwards the Ctrl-C that the terminal also sends directly. Signals this close count as one.
 */
const sameWishMs = 500;
const parentCheckMs = 500;
/** A graceful shutdown that takes longer ends in a forced exit. */
const stopMaxMs = 5000;

export type RuntimeWarning = Error & { readonly code?: string };

/**
 * Resolves to the signal name on SIGINT or SIGTERM, and to SIGTERM when a monitored parent exits or
 * stdin closes. A second signal exits immediately.
 */
export function untilTold({ parent, stdin }: ExitWith): Promise<NodeJS.Signals> {
  const pipe = stdin ? pipeOfStarter() : undefined;
  return new Promise((resolve) => {
    let toldAtMs: number | undefined;
    const stop = (signal: NodeJS.Signals): void => {
      if (toldAtMs !== undefined && performance.now() - toldAtMs > sameWishMs) process.exit(1);
      toldAtMs ??= performance.now();
      resolve(signal);
    };
    process.on('SIGINT', stop);
    process.on('SIGTERM', stop);
    const leftAlone = (): void => {
      resolve('SIGTERM');
    };
    if (parent) onceOrphaned(leftAlone);
    pipe?.once('close', leftAlone);
  });
}

function onceOrphaned(then: () => void): void {
  const chain = starters();
  const watcher = setInterval(() => {
    if (areAllThere(chain)) return;
    clearInterval(watcher);
    then();
  }, parentCheckMs);
  watcher.unref();
}

/**
 * Returns stdin, which the OS closes when its last writer exits for any reason. It must be a pipe:
 * a background job, for example, reads /dev/null and would see EOF immediately.
 */
function pipeOfStarter(): Socket {
  const { stdin } = process;
  if (!(stdin instanceof Socket) || stdin.isTTY) {
    throw new UsageError('--exit-with-stdin needs a pipe as standard input');
  }
  stdin.on('error', () => undefined);
  // The input is discarded, because only EOF matters.
  stdin.resume().unref();
  return stdin;
}

/** Runs the shutdown steps, and exits with code 1 if they time out. */
export async function stopInTime(stop: () => Promise<void>): Promise<void> {
  const killer = setTimeout(() => process.exit(1), stopMaxMs);
  await stop();
  clearTimeout(killer);
}

/**
 * Exits on an uncaught exception or unhandled rejection. The process state is then unknown, and
 * exiting is safe because acknowledged writes are on disk. Errors from a closed stdout or stderr
 * are ignored.
 */
export function endOnSurprise(
  end: (error: unknown, origin: string) => never,
  warn: (warning: RuntimeWarning) => void,
): void {
  process.on('uncaughtException', (error, origin) => end(error, origin));
  // Node.js prints warnings as plain text, which would corrupt the JSON log on stderr.
  process.removeAllListeners('warning');
  process.on('warning', warn);
  process.stdout.on('error', () => undefined);
  process.stderr.on('error', () => undefined);
}
