// Runs a command in its own process group, so that a kill also ends the children of a wrapper such
// as `go run`, `make` or `npm start`.
import { spawn, type ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';

export interface ProcessOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Receives each line of stdout and stderr. */
  readonly onLine: (line: string) => void;
}

const maxLineLength = 500;
/** A process that has left the group can keep the output pipes open. */
const maxDrainMs = 1000;
const running = new Set<ProcessGroup>();

/** Kills every group at once. It is synchronous, so that it works in an `exit` listener. */
export function killAllProcessGroups(): void {
  for (const group of running) void group.kill();
}

export class ProcessGroup {
  /** Resolves to a description such as `exited with code 1`, after the output has been read. */
  readonly ended: Promise<string>;
  readonly #child: ChildProcess;

  constructor([program = '', ...args]: readonly string[], { env, cwd, onLine }: ProcessOptions) {
    const detached = process.platform !== 'win32';
    const child = spawn(program, args, { env, cwd, detached, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child = child;
    running.add(this);
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => {
        onLine(stripVTControlCharacters(line.slice(0, maxLineLength)));
      });
    const closed = new Promise((resolve) => child.once('close', resolve));
    this.ended = new Promise<string>((resolve) => {
      child.once('error', ({ code, message }: NodeJS.ErrnoException) => {
        const hint = /\s/.test(program) ? '; for a shell command, use sh -c "..."' : '';
        const reason = code === 'ENOENT' ? `${JSON.stringify(program)} not found${hint}` : message;
        resolve(`could not be started: ${reason}`);
      });
      child.once('exit', (code, signal) => {
        resolve(code === null ? `was ended by ${signal}` : `exited with code ${code}`);
      });
    }).then(async (description) => {
      void this.kill();
      running.delete(this);
      await Promise.race([closed, delay(maxDrainMs, undefined, { ref: false })]);
      child.stdout.destroy();
      child.stderr.destroy();
      return description;
    });
  }

  kill(): Promise<string> {
    const { pid } = this.#child;
    try {
      if (pid !== undefined && running.has(this)) process.kill(-pid, 'SIGKILL');
    } catch {
      // The group is empty, or the platform has no process groups.
      this.#child.kill('SIGKILL');
    }
    return this.ended;
  }

  /** Whether a thread is running, or waiting for a core or the disk. It is known only on Linux. */
  get isRunnable(): boolean {
    const { pid } = this.#child;
    return pid !== undefined && process.platform === 'linux' && isTreeRunnable(String(pid));
  }
}

function isTreeRunnable(pid: string): boolean {
  return readOr([], () => readdirSync(`/proc/${pid}/task`)).some((thread) => {
    const read = (file: string): string =>
      readOr('', () => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'latin1'));
    // The state follows the command name, which is in parentheses: see proc_pid_stat(5).
    if (/\) [RD] [^)]*$/.test(read('stat'))) return true;
    return (read('children').match(/\d+/g) ?? []).some(isTreeRunnable);
  });
}

/** A process can exit while its files are being read. */
function readOr<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}
