// Formats one command's help, for `frontdesk help` and for the scripts of `envtest-assets`.
import { describeFlags, describeGroups } from '../../apiserver/flags/parser/help.js';
import type { Command } from '../command.js';

/** Longer lines are hard to read. This is also the width used when stdout is not a terminal. */
export const maxWidth = 100;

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
