// `frontdesk help` lists common tasks and all commands. `help COMMAND` lists one command's flags.
import { didYouMean } from '../../runtime/suggest.js';
import type { Command } from '../command.js';
import { commands } from '../command-table.js';
import { useKubectlError } from '../client/kubectl-advice.js';
import { kubectlCommands } from '../kubectl-names.js';
import { describeCommand, maxWidth } from './describe-command.js';

/** The most common tasks, as pairs of command line and description. */
const examples: readonly (readonly [string, string])[] = [
  ['frontdesk', 'Start a server with its data in ./frontdesk-data.'],
  ['frontdesk serve --in-memory --secure-port=0', 'Start an in-memory test server on a free port.'],
  ['frontdesk apply -f FILE', 'Create or update objects (kubectl works too).'],
];

function outputWidth(): number {
  const { isTTY, columns: terminalColumns } = process.stdout;
  return isTTY ? Math.min(terminalColumns, maxWidth) : maxWidth;
}

/** Prints the overview or one command's help, and resolves to the exit code. */
export async function help(name: string | undefined, args: readonly string[]): Promise<number> {
  const command = name === undefined ? undefined : findCommand(name);
  if (name !== undefined && command === undefined) {
    process.stderr.write(`frontdesk: ${unknownCommandMessage(name, args)}\n`);
    return 2;
  }
  process.stdout.write(
    command === undefined ? overview() : await describeCommand(name ?? '', command, outputWidth()),
  );
  return 0;
}

export const findCommand = (name: string): Command | undefined =>
  Object.hasOwn(commands, name) ? commands[name] : undefined;

function unknownCommandMessage(name: string, args: readonly string[]): string {
  const problem = `unknown command ${JSON.stringify(name)}`;
  if (kubectlCommands.includes(name)) return useKubectlError(problem, args).message;
  return `${problem}${didYouMean(name, Object.keys(commands)) || '; see frontdesk help'}`;
}

function overview(): string {
  const names = Object.entries(commands).map(([name, { summary }]) => [name, summary] as const);
  return [
    'frontdesk: a Kubernetes API server with its store built in',
    columns(examples),
    '\nCommands:',
    columns(names),
    "\nfrontdesk help COMMAND shows a command's flags.\n",
  ].join('\n');
}

function columns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([left]) => left.length)) + 3;
  return rows.map(([left, right]) => `  ${left.padEnd(width)}${right}`).join('\n');
}
