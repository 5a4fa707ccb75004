// `frontdesk help` lists the commands by group. `help COMMAND` describes one of them.
import { didYouMean } from '../../runtime/text/suggest.ts';
import { commandGroups, type Command } from '../command.ts';
import { commands } from '../command-table.ts';
import { adviseKubectl } from '../client/kubectl-advice.ts';
import { kubectlCommands } from '../kubectl-names.ts';
import { describeCommand, maxWidth } from './describe-command.ts';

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

/** The commands for the API's verbs and other common words that are not commands themselves. */
const synonyms: ReadonlyMap<string, string> = new Map([
  ['history', 'log'],
  ['list', 'get'],
  ['ls', 'get'],
  ['update', 'apply'],
  ['remove', 'delete'],
  ['rm', 'delete'],
]);

function unknownCommandMessage(name: string, args: readonly string[]): string {
  const problem = `unknown command ${JSON.stringify(name)}`;
  if (kubectlCommands.includes(name))
    return `${problem}; ${adviseKubectl(args, process.env['KUBECONFIG'])}`;
  const synonym = synonyms.get(name);
  if (synonym !== undefined) return `${problem}; did you mean ${synonym}?`;
  return `${problem}${didYouMean(name, Object.keys(commands)) || '; see frontdesk help'}`;
}

/**
 * These verbs are well known, so they are only named, and the overview fits on one screen. The first
 * line stays as it was released, because a script may match it.
 */
function formatVerbs(names: readonly string[]): string {
  const [second, third] = [names.indexOf('scale') + 1, names.indexOf('api-resources') + 1];
  const lines = [names.slice(0, second), names.slice(second, third), names.slice(third)];
  return lines.map((line) => line.join(', ')).join('\n  and ');
}

/** Like the kubectl verbs, these follow the previous group directly, so that the overview fits in 40 lines. */
const groupsWithoutBlankLine: readonly string[] = ['List and watch objects', 'Set up other tools'];

function overview(): string {
  const entries = Object.entries(commands);
  const width = Math.max(...entries.map(([name]) => name.length)) + 3;
  const sections = commandGroups.map((title) => {
    const members = entries.filter(([, { group }]) => group === title);
    if (title === 'As in kubectl') return `${title}: ${formatVerbs(members.map(([name]) => name))}`;
    const rows = members.map(([name, { summary }]) => `  ${name.padEnd(width)}${summary}`);
    const section = [`${title}:`, ...rows].join('\n');
    return groupsWithoutBlankLine.includes(title) ? section : `\n${section}`;
  });
  return [
    'frontdesk: a Kubernetes API server with its store built in',
    sections.join('\n').trimStart(),
    "frontdesk help COMMAND shows a command's examples and flags.\n",
  ].join('\n');
}
