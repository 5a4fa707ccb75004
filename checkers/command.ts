// Runs the programs of a check: the user's command, Helm, or a controller.
import { spawn, type ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { isWindows, killProgram, shellExample, toInvocation } from '../runtime/programs.js';

export type CommandOutput =
  /** The command shares this process's terminal. `stdout` is the descriptor for its output. */
  | {
      readonly type: 'terminal';
      readonly stdout: 1 | 2;
      /** If set, stderr passes through this process, and the function also gets its lines. */
      readonly onErrorLine?: (line: string) => void;
      /** If true, stdout is treated in the same way. */
      readonly readsStdout?: boolean;
    }
  /** Receives each line of stdout and stderr, without colors, and cut off after 500 characters. */
  | { readonly type: 'lines'; readonly onLine: (line: string) => void }
  /** The result has the whole output. */
  | { readonly type: 'capture' };

export interface CommandOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string | undefined;
  readonly output: CommandOutput;
  /** Kills the command. A command in the terminal gets the signal of an Interruption instead. */
  readonly signal?: AbortSignal | undefined;
}

export type CommandEnd =
  | {
      readonly type: 'exited';
      /** As a shell reports it, also for a command that a signal ended. */
      readonly exitCode: number;
      /** For example `exited with code 1`. */
      readonly description: string;
      /** Both are empty unless the output is captured. */
      readonly stdout: string;
      readonly stderr: string;
    }
  | { readonly type: 'not-started'; readonly isMissing: boolean; readonly description: string };

/** The reason of an AbortSignal that a signal to this process has caused. */
export class Interruption extends Error {
  readonly signal: NodeJS.Signals;

  constructor(signal: NodeJS.Signals) {
    super(`interrupted by ${signal}`);
    this.signal = signal;
  }
}

/** Returns the exit code that a shell reports for a process that the signal ended. */
export const exitCodeFor = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

/** Whether `Command.isRunnable` can tell a busy process from an idle one. */
export const canSeeBusyProcesses = process.platform === 'linux';

const maxLineLength = 500;
/** A process that has left the group can keep the output pipes open. */
const maxDrainMs = 1000;
const runningGroups = new Set<Command>();

function killGroups(): void {
  for (const command of runningGroups) void command.kill();
}

/**
 * A running program. Unless it shares the terminal, it has its own process group, so that a kill also
 * ends the children of a wrapper such as `go run` or `make`. The group ends when this process exits.
 * On Windows, a kill ends the descendants instead, which are known only while the program runs.
 */
export class Command {
  /** Resolves after the output has been read. It never rejects. */
  readonly ended: Promise<CommandEnd>;
  readonly #child: ChildProcess;

  constructor(command: readonly string[], options: CommandOptions) {
    const { env, cwd, output, signal } = options;
    const inTerminal = output.type === 'terminal';
    const { file, args, windowsVerbatimArguments } = toInvocation(command, { env, cwd });
    this.#child = spawn(file, args, {
      windowsVerbatimArguments,
      env,
      cwd,
      detached: !inTerminal && !isWindows,
      stdio: inTerminal
        ? [0, output.readsStdout ? 'pipe' : output.stdout, output.onErrorLine ? 'pipe' : 2]
        : ['ignore', 'pipe', 'pipe'],
    });
    if (!inTerminal) {
      if (runningGroups.size === 0) process.on('exit', killGroups);
      runningGroups.add(this);
    }
    const onAbort = (): void => {
      const reason: unknown = signal?.reason;
      // Windows cannot send a signal to another process.
      if (inTerminal && reason instanceof Interruption && !isWindows)
        this.#child.kill(reason.signal);
      else void this.kill();
    };
    if (signal?.aborted === true) onAbort();
    signal?.addEventListener('abort', onAbort);
    this.ended = this.#waitForEnd(command[0] ?? '', output).finally(() => {
      signal?.removeEventListener('abort', onAbort);
    });
  }

  async #waitForEnd(program: string, output: CommandOutput): Promise<CommandEnd> {
    const child = this.#child;
    const echo = output.type === 'terminal' && output.stdout === 1 ? process.stdout : undefined;
    const readers = [readOutput(child.stdout, output, echo), readOutput(child.stderr, output)];
    const closed = new Promise((resolve) => child.once('close', resolve));
    const end = await new Promise<NodeJS.ErrnoException | NodeJS.Signals | number>((resolve) => {
      child.on('error', resolve);
      child.once('exit', (code, signal) => {
        resolve(code ?? signal ?? 'SIGKILL');
      });
    });
    // The program has exited, but its children may still be running.
    void this.kill();
    if (runningGroups.delete(this) && runningGroups.size === 0) process.off('exit', killGroups);
    await Promise.race([closed, delay(maxDrainMs, undefined, { ref: false })]);
    const [stdout = '', stderr = ''] = readers.map((finish) => finish());
    if (typeof end === 'object') return describeStartFailure(program, end);
    const exitCode = typeof end === 'number' ? end : exitCodeFor(end);
    const description = typeof end === 'number' ? `exited with code ${end}` : `was ended by ${end}`;
    return { type: 'exited', exitCode, description, stdout, stderr };
  }

  kill(): Promise<CommandEnd> {
    const { pid } = this.#child;
    try {
      if (pid === undefined) return this.ended;
      if (runningGroups.has(this) && !isWindows) process.kill(-pid, 'SIGKILL');
      else killProgram(this.#child);
    } catch {
      // The group is empty.
      this.#child.kill('SIGKILL');
    }
    return this.ended;
  }

  /** Whether a thread is running, or waiting for a core or the disk. */
  get isRunnable(): boolean {
    const { pid } = this.#child;
    return pid !== undefined && canSeeBusyProcesses && isTreeRunnable(String(pid));
  }
}

function describeStartFailure(program: string, error: NodeJS.ErrnoException): CommandEnd {
  const isMissing = error.code === 'ENOENT';
  const hint = /\s/.test(program) ? `; for a shell command, use ${shellExample}` : '';
  const reason = isMissing ? `${JSON.stringify(program)} not found${hint}` : error.message;
  return { type: 'not-started', isMissing, description: `could not be started: ${reason}` };
}

function lineListenerOf(output: CommandOutput): ((line: string) => void) | undefined {
  if (output.type === 'capture') return undefined;
  return output.type === 'lines' ? output.onLine : output.onErrorLine;
}

/** Starts to read a stream. The returned function stops that, and returns the captured text. */
function readOutput(
  stream: Readable | null,
  output: CommandOutput,
  echo?: NodeJS.WriteStream,
): () => string {
  let pending = '';
  const onLine = lineListenerOf(output);
  const emit = (line: string): void => {
    onLine?.(stripVTControlCharacters(line.slice(0, maxLineLength)).replace(/\r$/, ''));
  };
  stream?.setEncoding('utf8').on('data', (chunk: string) => {
    pending += chunk;
    if (output.type === 'capture') return;
    if (output.type === 'terminal') (echo ?? process.stderr).write(chunk);
    const lines = pending.split('\n');
    // Only the start of an unfinished line is kept, so that a line of any length fits in memory.
    pending = (lines.pop() ?? '').slice(0, maxLineLength);
    lines.forEach(emit);
  });
  return () => {
    stream?.destroy();
    if (output.type === 'capture') return pending;
    if (pending !== '') emit(pending);
    return '';
  };
}

/** Whether a thread of the process or of one of its descendants is in the state R or D. */
function isTreeRunnable(pid: string): boolean {
  return fallBackOnError([], () => readdirSync(`/proc/${pid}/task`)).some((thread) => {
    const read = (file: string): string =>
      fallBackOnError('', () => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'latin1'));
    // The state follows the command name, which is in parentheses: see proc_pid_stat(5).
    if (/\) [RD] [^)]*$/.test(read('stat'))) return true;
    return (read('children').match(/\d+/g) ?? []).some(isTreeRunnable);
  });
}

/** Returns `fallback` if `use` throws, as when a process exits while its files are being read. */
export function fallBackOnError<T>(fallback: T, use: () => T): T {
  try {
    return use();
  } catch {
    return fallback;
  }
}
