// Finds, starts and kills other programs, where Windows differs from Linux and macOS. There, a
// program can be a batch file, a process gets one command line instead of a list of arguments, and
// there are no process groups.
import { spawnSync, type ChildProcess } from 'node:child_process';
import { statSync } from 'node:fs';
import { basename, delimiter, extname, join, resolve } from 'node:path';
import { quoteForCmd } from '../shell/quote-for-cmd.ts';

export const isWindows = process.platform === 'win32';

interface ProgramContext {
  readonly env?: NodeJS.ProcessEnv | undefined;
  readonly cwd?: string | undefined;
}

/** Windows ignores the case of a variable's name, but a copy of `process.env` does not. */
function readVariable(env: NodeJS.ProcessEnv, name: string): string | undefined {
  if (!isWindows || name in env) return env[name];
  return Object.entries(env).find(([key]) => key.toUpperCase() === name)?.[1];
}

function isExecutableFile(path: string): boolean {
  try {
    const stats = statSync(path);
    return stats.isFile() && (isWindows || (stats.mode & 0o111) !== 0);
  } catch {
    return false;
  }
}

/** The programs among the file types of PATHEXT, in the order in which Windows tries them. */
const windowsExtensions = ['.com', '.exe', '.bat', '.cmd'];

/**
 * Returns the absolute path of the file that a command would run. As in PowerShell, a name without a
 * directory is not looked up in the working directory, where a checked project could have a helm.cmd.
 */
export function findProgram(
  program: string,
  { env = process.env, cwd = '.' }: ProgramContext = {},
): string | undefined {
  const hasDirectory = basename(program) !== program;
  const directories = hasDirectory ? ['.'] : (readVariable(env, 'PATH') ?? '').split(delimiter);
  const names = isWindows ? windowsNamesOf(program, hasDirectory) : [program];
  return directories
    .filter((directory) => !isWindows || directory !== '')
    .flatMap((directory) => names.map((name) => resolve(cwd, directory, name)))
    .find(isExecutableFile);
}

/** A file without an extension is a script for another shell, such as the `npm` beside npm.cmd. */
function windowsNamesOf(program: string, hasDirectory: boolean): string[] {
  const withExtensions = windowsExtensions.map((extension) => `${program}${extension}`);
  const mayBeComplete = hasDirectory || extname(program) !== '';
  return mayBeComplete ? [...withExtensions, program] : withExtensions;
}

const windowsShell = ['cmd.exe', '/d', '/s', '/c'];

/** Returns the command that runs a line in the system's shell, which is sh or cmd.exe. */
export const inSystemShell = (line: string): string[] =>
  isWindows ? [...windowsShell, line] : ['sh', '-c', line];

/** How a user starts the system's shell, for error messages. */
export const shellExample = isWindows ? 'cmd /c "..."' : 'sh -c "..."';

/** The arguments of `spawn` and `execFile`. */
export interface Invocation {
  readonly file: string;
  readonly args: readonly string[];
  readonly windowsVerbatimArguments?: boolean | undefined;
}

/** Returns what Node.js must start so that the command's program gets each argument unchanged. */
export function toInvocation(command: readonly string[], context: ProgramContext): Invocation {
  const [program = '', ...args] = command;
  if (!isWindows) return { file: program, args };
  if (windowsShell.every((word, index) => command[index] === word)) {
    const [line = '', ...appended] = command.slice(windowsShell.length);
    return invokeCmd(line, appended);
  }
  const found = findProgram(program, context);
  // Node.js then looks for an .exe file in the working directory, or reports ENOENT.
  if (found === undefined && !isBatchFile(program)) return { file: program, args };
  const file = found ?? program;
  return isBatchFile(file) ? invokeCmd(quoteForCmd(file), args) : { file, args };
}

const isBatchFile = (path: string): boolean => /\.(?:bat|cmd)$/i.test(path);

/** cmd.exe removes the outer quotes, and does not understand how Node.js would escape the inner ones. */
function invokeCmd(line: string, args: readonly string[]): Invocation {
  const multiline = args.find((arg) => /[\r\n]/.test(arg));
  // cmd.exe would end the command there, and drop the rest without an error.
  if (multiline !== undefined)
    throw new Error(`cmd.exe cannot pass on the line break in ${JSON.stringify(multiline)}`);
  const text = [line, ...args.map(quoteForCmd)].join(' ');
  return {
    file: systemProgram('cmd.exe'),
    args: [...windowsShell.slice(1), `"${text}"`],
    windowsVerbatimArguments: true,
  };
}

const systemProgram = (name: string): string =>
  join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', name);

/**
 * Kills a process. On Windows, it also kills the descendants, because the process of a batch file is
 * only the cmd.exe that waits for them. It is synchronous, so that an exit listener can call it.
 */
export function killProgram(child: ChildProcess): void {
  // After an exit, the process ID can belong to another process.
  const isRunning = child.exitCode === null && child.signalCode === null && !child.killed;
  if (isWindows && isRunning && child.pid !== undefined) {
    const args = ['/pid', String(child.pid), '/t', '/f'];
    spawnSync(systemProgram('taskkill.exe'), args, { stdio: 'ignore' });
  }
  child.kill('SIGKILL');
}
