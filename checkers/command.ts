// Runs the programs of a check as child processes: the user's command, Helm, or a controller. A
// `Command` routes the program's output, reports how it ended, and can kill it with its children.
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import type { Readable } from 'node:stream';
import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { isWindows, killProgram, shellExample, toInvocation } from '../runtime/process/programs.ts';
import { InputTooLargeError, maxInputBytes } from '../runtime/files/read-input.ts';
import { fallBackOnError } from './fall-back-on-error.ts';

export type CommandOutput =
  /** The command shares this process's terminal. */
  | {
      readonly type: 'terminal';
      /** Where the command's stdout goes: to this process's stdout (1) or to its stderr (2). */
      readonly stdout: 1 | 2;
      /** Receives each line of stderr, which is then piped through this process to the terminal. */
      readonly onErrorLine?: (line: string) => void;
      /** If true, stdout is piped too, and `onErrorLine` also receives its lines. */
      readonly readsStdout?: boolean;
    }
  /** Receives each line of stdout and stderr, without colors. */
  | {
      readonly type: 'lines';
      readonly onLine: (line: string) => void;
      /** Longer lines are cut off. The default is 500 characters. */
      readonly maxLineLength?: number;
    }
  /** The result has the whole output. A program whose output is too large is killed. */
  | { readonly type: 'capture' };

export interface CommandOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string | undefined;
  readonly output: CommandOutput;
  /**
   * Aborting it kills the command. If the reason is an `Interruption`, as after Ctrl-C, a command
   * in the terminal is instead sent the same signal that this process got.
   */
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
  /** `isMissing` is true if the program was not found. */
  | { readonly type: 'not-started'; readonly isMissing: boolean; readonly description: string };

/** The `reason` of an AbortSignal that was aborted because this process got SIGINT, for example. */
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

const defaultMaxLineLength = 500;
/**
 * How long to wait for the rest of the output after a program has exited. A daemon that it has
 * started can keep the pipes open forever.
 */
const maxDrainMs = 1000;

/** The running commands that do not share the terminal. They are killed if this process exits. */
const backgroundCommands = new Set<Command>();

function killBackgroundCommands(): void {
  for (const command of backgroundCommands) void command.kill();
}

function addBackgroundCommand(command: Command): void {
  if (backgroundCommands.size === 0) process.on('exit', killBackgroundCommands);
  backgroundCommands.add(command);
}

function removeBackgroundCommand(command: Command): void {
  backgroundCommands.delete(command);
  if (backgroundCommands.size === 0) process.off('exit', killBackgroundCommands);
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
      stdio: stdioFor(output),
    });
    if (!inTerminal) addBackgroundCommand(this);
    const onAbort = (): void => {
      const reason: unknown = signal?.reason;
      // Windows cannot send a signal to another process.
      const canForwardSignal = inTerminal && !isWindows;
      if (canForwardSignal && reason instanceof Interruption) this.#child.kill(reason.signal);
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
    const echoStdoutTo = output.type === 'terminal' && output.stdout === 1 ? 'stdout' : 'stderr';
    const tooLarge = new AbortController();
    const onTooLarge = (): void => {
      tooLarge.abort();
      void this.kill();
    };
    const finishStdout = startReading(child.stdout, output, { echoTo: echoStdoutTo, onTooLarge });
    const finishStderr = startReading(child.stderr, output, { echoTo: 'stderr', onTooLarge });
    const pipesClosed = new Promise((resolve) => child.once('close', resolve));
    const exit = await waitForExit(child);
    // The program has exited, but its children may still be running.
    void this.kill();
    removeBackgroundCommand(this);
    await Promise.race([pipesClosed, delay(maxDrainMs, undefined, { ref: false })]);
    // If the event loop was blocked, the timer has fired before the pipes were read again.
    await setImmediate();
    const stdout = finishStdout();
    const stderr = finishStderr();
    if (exit.type === 'error') return describeStartFailure(program, exit.error);
    if (!tooLarge.signal.aborted) return { ...exit, stdout, stderr };
    const { message } = new InputTooLargeError(`the output of ${program}`);
    const description = `was stopped, because ${message}`;
    return {
      type: 'exited',
      exitCode: exitCodeFor('SIGKILL'),
      description,
      stdout: '',
      stderr: '',
    };
  }

  /** Kills the program if it is still running, and returns `ended`. */
  kill(): Promise<CommandEnd> {
    const { pid } = this.#child;
    if (pid === undefined) return this.ended;
    const hasOwnGroup = backgroundCommands.has(this) && !isWindows;
    try {
      // A negative PID addresses the whole process group.
      if (hasOwnGroup) process.kill(-pid, 'SIGKILL');
      else killProgram(this.#child);
    } catch {
      // The group has no processes left.
      this.#child.kill('SIGKILL');
    }
    return this.ended;
  }

  /** Undefined if the program could not be started. */
  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Whether the program or a descendant is busy: running, or waiting for a core or the disk. */
  get isRunnable(): boolean {
    const { pid } = this.#child;
    return pid !== undefined && canSeeBusyProcesses && isTreeRunnable(pid);
  }
}

/** In the result, a number is a file descriptor that the program inherits from this process. */
function stdioFor(output: CommandOutput): StdioOptions {
  if (output.type !== 'terminal') return ['ignore', 'pipe', 'pipe'];
  const stdin = 0;
  const stdout = output.readsStdout ? 'pipe' : output.stdout;
  const stderr = output.onErrorLine ? 'pipe' : 2;
  return [stdin, stdout, stderr];
}

type ProcessExit =
  | { readonly type: 'exited'; readonly exitCode: number; readonly description: string }
  | { readonly type: 'error'; readonly error: NodeJS.ErrnoException };

function waitForExit(child: ChildProcess): Promise<ProcessExit> {
  return new Promise((resolve) => {
    child.on('error', (error) => {
      resolve({ type: 'error', error });
    });
    child.once('exit', (code, signal) => {
      resolve(code === null ? endedBySignal(signal ?? 'SIGKILL') : exitedWithCode(code));
    });
  });
}

function exitedWithCode(exitCode: number): ProcessExit {
  return { type: 'exited', exitCode, description: `exited with code ${exitCode}` };
}

function endedBySignal(signal: NodeJS.Signals): ProcessExit {
  return { type: 'exited', exitCode: exitCodeFor(signal), description: `was ended by ${signal}` };
}

function describeStartFailure(program: string, error: NodeJS.ErrnoException): CommandEnd {
  const isMissing = error.code === 'ENOENT';
  const hint = /\s/.test(program) ? `; for a shell command, use ${shellExample}` : '';
  const reason = isMissing ? `${JSON.stringify(program)} not found${hint}` : error.message;
  return { type: 'not-started', isMissing, description: `could not be started: ${reason}` };
}

/** Stops reading a stream. It returns the text if that was captured, and otherwise `''`. */
type FinishReading = () => string;

/**
 * Starts to read the program's stdout or stderr, which is null unless it is piped.
 * For a command in the terminal, `echoTo` is the stream of this process that shows the text.
 */
function startReading(
  stream: Readable | null,
  output: CommandOutput,
  { echoTo, onTooLarge }: { readonly echoTo: 'stdout' | 'stderr'; readonly onTooLarge: () => void },
): FinishReading {
  if (stream === null) return () => '';
  stream.setEncoding('utf8');
  switch (output.type) {
    case 'capture':
      return captureText(stream, onTooLarge);
    case 'lines':
      return readLines(stream, output.onLine, output.maxLineLength);
    case 'terminal':
      stream.on('data', (chunk: string) => process[echoTo].write(chunk));
      return readLines(stream, output.onErrorLine);
  }
}

function captureText(stream: Readable, onTooLarge: () => void): FinishReading {
  let text = '';
  let size = 0;
  stream.on('data', (chunk: string) => {
    size += Buffer.byteLength(chunk);
    if (size > maxInputBytes) onTooLarge();
    else text += chunk;
  });
  return () => {
    stream.destroy();
    return text;
  };
}

function readLines(
  stream: Readable,
  onLine?: (line: string) => void,
  maxLineLength = defaultMaxLineLength,
): FinishReading {
  let unfinishedLine = '';
  const emit = (line: string): void => {
    onLine?.(stripVTControlCharacters(line.slice(0, maxLineLength)).replace(/\r$/, ''));
  };
  stream.on('data', (chunk: string) => {
    const lines = (unfinishedLine + chunk).split('\n');
    // Only the start of an unfinished line is kept, so that a line of any length fits in memory.
    unfinishedLine = (lines.pop() ?? '').slice(0, maxLineLength);
    lines.forEach(emit);
  });
  return () => {
    stream.destroy();
    if (unfinishedLine !== '') emit(unfinishedLine);
    return '';
  };
}

/**
 * Returns the contents of a file in /proc for each thread of the process. A sweep calls this thousands
 * of times, and only for UTF-8 does Node.js read a file without allocating buffers.
 */
const readThreads = (pid: number, file: string): string[] =>
  fallBackOnError([], () => readdirSync(`/proc/${pid}/task`)).map((thread) =>
    fallBackOnError('', () => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8')),
  );

/** Returns the PIDs of a process's children. The list is empty outside Linux. */
export const listChildren = (pid: number): number[] =>
  readThreads(pid, 'children').flatMap((text) => (text.match(/\d+/g) ?? []).map(Number));

/** Whether a thread of the process or of a descendant is in the state R (running) or D (disk wait). */
function isTreeRunnable(pid: number): boolean {
  // The state follows the command name, which is in parentheses: see proc_pid_stat(5).
  const isRunnable = (stat: string): boolean => /\) [RD] [^)]*$/.test(stat);
  return readThreads(pid, 'stat').some(isRunnable) || listChildren(pid).some(isTreeRunnable);
}
