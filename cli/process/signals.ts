// How a running server is told to end, and how it ends when something broke that nobody foresaw.
import { Socket } from 'node:net';
import { UsageError, type ExitWith } from '../../apiserver/flags/config.js';
import { areAllThere, starters } from './parent-pids.js';

/** npm passes on the Ctrl-C that the terminal has sent to this process too: that is one wish, not two. */
const sameWishMs = 500;
const parentCheckMs = 500;
/** A second signal, or a stop that hangs, ends the process the hard way. */
const stopMaxMs = 5000;

export type RuntimeWarning = Error & { readonly code?: string };

/** Resolves on SIGINT or SIGTERM with its name, and as SIGTERM when what the process is not to outlive has gone. */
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
 * Standard input, which closes when its last writer has gone: every system does that, however the writer ended. Anything but a
 * pipe says nothing of the sort: what a shell starts with & reads /dev/null, which has ended before it began.
 */
function pipeOfStarter(): Socket {
  const { stdin } = process;
  if (!(stdin instanceof Socket) || stdin.isTTY) {
    throw new UsageError('--exit-with-stdin needs a pipe as standard input');
  }
  stdin.on('error', () => undefined);
  // What comes is not for us; that nothing more comes is.
  stdin.resume().unref();
  return stdin;
}

/** Runs the last steps; a process that hangs in them ends with code 1. */
export async function stopInTime(stop: () => Promise<void>): Promise<void> {
  const killer = setTimeout(() => process.exit(1), stopMaxMs);
  await stop();
  clearTimeout(killer);
}

/**
 * An error that nobody caught leaves the process in a state that nobody knows: what is acknowledged is on disk, so
 * ending is safe and going on is not. Unhandled rejections come here too. A closed log or terminal is no such error.
 */
export function endOnSurprise(
  end: (error: unknown, origin: string) => never,
  warn: (warning: RuntimeWarning) => void,
): void {
  process.on('uncaughtException', (error, origin) => end(error, origin));
  // Node writes its warnings to stderr in a form of its own: the log there is one JSON object a line.
  process.removeAllListeners('warning');
  process.on('warning', warn);
  process.stdout.on('error', () => undefined);
  process.stderr.on('error', () => undefined);
}
