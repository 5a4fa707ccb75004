// The syntax of the shells for which frontdesk prints instructions.
import { quoteForCmd } from './quote-for-cmd.ts';
import { shellQuote } from './shell-quote.ts';

export const shellNames = ['posix', 'fish', 'powershell', 'cmd'] as const;
export type ShellName = (typeof shellNames)[number];

export interface Shell {
  readonly name: ShellName;
  /** Quotes a program's argument, if it needs quoting. */
  readonly quote: (text: string) => string;
  /** Returns one line that sets environment variables. */
  readonly setVariables: (variables: Readonly<Record<string, string>>) => string;
  /** Returns a line that makes `name` stand for a command line. */
  readonly defineAlias: (name: string, command: string) => string;
  readonly removeDirectory: (path: string) => string;
  /** Returns a line that runs the output of a command line in the current shell. */
  readonly evaluate: (command: string) => string;
  /** Separates the commands of such an output. */
  readonly separator: string;
  /** A command that only fails. */
  readonly fail: string;
}

const formatEach = (
  variables: Readonly<Record<string, string>>,
  format: (name: string, value: string) => string,
): string[] => Object.entries(variables).map(([name, value]) => format(name, value));

const posix: Shell = {
  name: 'posix',
  quote: (text) => (text === '' ? "''" : shellQuote(text)),
  setVariables: (variables) =>
    `export ${formatEach(variables, (name, value) => `${name}=${shellQuote(value)}`).join(' ')}`,
  defineAlias: (name, command) => `alias ${name}=${shellQuote(command)}`,
  removeDirectory: (path) => `rm -rf ${shellQuote(path)}`,
  evaluate: (command) => `eval "$(${command})"`,
  separator: '; ',
  fail: 'false',
};

/** Unlike in a POSIX shell, a backslash is also special between single quotes. */
const quoteForFish = (text: string): string =>
  /^[\w./:-]+$/.test(text) ? text : `'${text.replace(/['\\]/g, '\\$&')}'`;

const fish: Shell = {
  name: 'fish',
  quote: quoteForFish,
  setVariables: (variables) =>
    formatEach(variables, (name, value) => `set -gx ${name} ${quoteForFish(value)}`).join('; '),
  defineAlias: (name, command) => `alias ${name} ${quoteForFish(command)}`,
  removeDirectory: (path) => `rm -rf ${quoteForFish(path)}`,
  evaluate: (command) => `${command} | source`,
  separator: '; ',
  fail: 'false',
};

/** PowerShell also takes the typographic single quotes for quotes. */
const powerShellString = (text: string): string => `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`;

/**
 * The words that PowerShell passes on unchanged. It splits `-f.yaml` at the dot, and it removes a
 * bare `--` from the arguments of a script, such as the frontdesk.ps1 that npm installs.
 */
const plainInPowerShell = /^(?:--?\w[\w-]*|[\w./\\][\w./:\\-]*)$/;

const powershell: Shell = {
  name: 'powershell',
  quote: (text) => (plainInPowerShell.test(text) ? text : powerShellString(text)),
  setVariables: (variables) =>
    formatEach(variables, (name, value) => `$env:${name} = ${powerShellString(value)}`).join('; '),
  defineAlias: (name, command) => `function ${name} { ${command} @args }`,
  removeDirectory: (path) => `Remove-Item -Recurse -Force -LiteralPath ${powerShellString(path)}`,
  evaluate: (command) => `${command} | Invoke-Expression`,
  separator: '; ',
  fail: "throw 'frontdesk failed'",
};

const cmd: Shell = {
  name: 'cmd',
  quote: quoteForCmd,
  setVariables: (variables) =>
    formatEach(variables, (name, value) => `set "${name}=${value}"`).join(' & '),
  defineAlias: (name, command) => `doskey ${name}=${command} $*`,
  removeDirectory: (path) => `rmdir /s /q "${path}"`,
  evaluate: (command) => `for /f "delims=" %i in ('${command}') do @%i`,
  // `for` runs each line as one command.
  separator: '\n',
  fail: 'cmd /c exit 1',
};

export const shells: Readonly<Record<ShellName, Shell>> = { posix, fish, powershell, cmd };

/** Returns the line that points kubectl at a past revision, or at `now`. */
export function formatAtCommand(shell: Shell, when: string | number): string {
  const flag = shell.name === 'posix' ? '' : ` --shell ${shell.name}`;
  return shell.evaluate(`frontdesk at ${when}${flag}`);
}
