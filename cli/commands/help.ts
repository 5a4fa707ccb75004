// `frontdesk help` lists common tasks and all commands. `help COMMAND` lists one command's flags.
import { didYouMean } from '../../apiserver/flags/parser/suggest.js';
import { describeFlags, describeGroups } from '../../apiserver/flags/parser/help.js';
import { commands, type Command } from '../command-table.js';

/** The most common tasks, as pairs of command line and description. */
const examples: readonly (readonly [string, string])[] = [
  ['frontdesk', 'Start a server with its data in ./frontdesk-data.'],
  ['frontdesk serve --in-memory --secure-port=0', 'Start an in-memory test server on a free port.'],
  ['frontdesk apply -f FILE', 'Create or update objects (kubectl works too).'],
  ['frontdesk get pods -A', 'List objects, and watch them with -w.'],
  ['frontdesk inspect --watch', 'Stream every change in the store.'],
];

/** Longer lines are hard to read. This is also the width used when stdout is not a terminal. */
const maxWidth = 100;

function outputWidth(): number {
  const { isTTY, columns: terminalColumns } = process.stdout;
  return isTTY ? Math.min(terminalColumns, maxWidth) : maxWidth;
}

/** Prints the overview or one command's help, and resolves to the exit code. */
export async function help(name: string | undefined): Promise<number> {
  const command = name === undefined ? undefined : findCommand(name);
  if (name !== undefined && command === undefined) {
    process.stderr.write(`frontdesk: ${unknownCommandMessage(name)}\n`);
    return 2;
  }
  process.stdout.write(
    command === undefined ? overview() : await describeCommand(name ?? '', command, outputWidth()),
  );
  return 0;
}

export const findCommand = (name: string): Command | undefined =>
  Object.hasOwn(commands, name) ? commands[name] : undefined;

export const unknownCommandMessage = (name: string): string =>
  `unknown command ${JSON.stringify(name)}${didYouMean(name, Object.keys(commands)) || '; see frontdesk help'}`;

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

/** Returns the text of `frontdesk help NAME`. */
export async function describeCommand(
  name: string,
  command: Command,
  width = maxWidth,
): Promise<string> {
  const { usage, summary, variables } = command;
  const synopsis = `frontdesk ${name}${usage === '' ? '' : ` ${usage}`}\n  ${summary}\n`;
  const flags = await describeFlagsOf(name, command, width);
  const environment =
    variables === undefined
      ? ''
      : `\nEach flag may also be set in the environment: --data-dir as ${variables}_DATA_DIR.\n`;
  return flags === '' ? synopsis : `${synopsis}\n${flags}\n${environment}`;
}

async function describeFlagsOf(name: string, command: Command, width: number): Promise<string> {
  if (command.verbs === undefined) return describeGroups(await command.flags(), width);
  return Object.entries(await command.verbs())
    .filter(([, table]) => Object.keys(table).length > 0)
    .map(([verb, table]) => `${name} ${verb}:\n${describeFlags(table, width)}`)
    .join('\n\n');
}

function columns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([left]) => left.length)) + 3;
  return rows.map(([left, right]) => `  ${left.padEnd(width)}${right}`).join('\n');
}
