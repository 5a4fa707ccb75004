// Turns the shell commands of a scenario and of --upgrade-from into programs with arguments. They run
// in sh, so that one file serves every system. A Windows without sh on the PATH uses cmd.exe.
import { findProgram, inSystemShell, isWindows } from '../../../runtime/process/programs.ts';

const lacksSh = (): boolean => isWindows && findProgram('sh') === undefined;

export const inShell = (line: string): string[] =>
  lacksSh() ? inSystemShell(line) : ['sh', '-c', line];

/**
 * Like `inShell`, for a caller that appends arguments: `[...inShellWithArguments('make run'),
 * '-s']` runs `make run -s`. The last `sh` fills `$0`, so that `"$@"` has all appended arguments.
 */
export const inShellWithArguments = (line: string): string[] =>
  lacksSh() ? inSystemShell(line) : ['sh', '-c', `${line} "$@"`, 'sh'];

/**
 * Whether a line has a leading assignment such as `A=1`, or a character such as a quote or `$`. On
 * Windows, a backslash only separates directories.
 */
export function needsShell(line: string): boolean {
  const text = isWindows ? line.replaceAll('\\', '/') : line;
  const startsWithAssignment = /^\S*=/.test(text);
  const hasSpecialCharacter = /[^\w @%+=:,./{}-]/.test(text);
  return startsWithAssignment || hasSpecialCharacter;
}
