// Chooses the shell for which an instruction is printed. If the stream is a file or a pipe, that is
// always a POSIX shell, because scripts parse and evaluate such output.
import { shells, type Shell, type ShellName } from './shells.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Guesses the user's shell from the variables that each shell sets. */
export function detectShell(env: Environment, platform: string): ShellName {
  // On Windows, only Git Bash and Cygwin set this variable, unless the user does.
  const named = /([^/\\]+?)(?:\.exe)?$/i.exec(env['SHELL'] ?? '')?.[1]?.toLowerCase();
  const modulePath = env['PSModulePath'];
  // SHELL names the login shell, from which the user may have started PowerShell.
  if (platform !== 'win32' && modulePath !== undefined) return 'powershell';
  if (named === 'pwsh' || named === 'powershell') return 'powershell';
  if (named === 'fish' || named === 'cmd') return named;
  if (named !== undefined || platform !== 'win32') return 'posix';
  // cmd.exe sets PROMPT, but also when it only runs an npm script for PowerShell.
  const isInPowerShell = (modulePath ?? '').split(';').some(isUserModuleDirectory);
  return env['PROMPT'] !== undefined && !isInPowerShell ? 'cmd' : 'powershell';
}

/** Windows lists the system's module directories for every process. PowerShell adds the user's. */
const isUserModuleDirectory = (path: string): boolean =>
  /\\(?:Windows)?PowerShell\\Modules\\?$/i.test(path) && !/Program ?Files/i.test(path);

/** Returns the shell for the instructions that are written to a stream. */
export const terminalShell = (stream: { readonly isTTY?: boolean } = process.stdout): Shell =>
  shells[stream.isTTY === true ? detectShell(process.env, process.platform) : 'posix'];

/** Quotes an argument in a command that a report suggests, for the user at this process's stdout. */
export const quoteArgument = (text: string): string => terminalShell().quote(text);
