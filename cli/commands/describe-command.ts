// Formats one command's help, for `frontdesk help` and for the scripts of `envtest-assets`.
import { describeFlags, describeGroups } from '../../cluster/flags/parser/help.js';
import type { Command } from '../command.js';

/** Longer lines are hard to read. This is also the width used when stdout is not a terminal. */
export const maxWidth = 100;

/** Returns the text of `frontdesk help NAME`. */
export async function describeCommand(
  name: string,
  command: Command,
  width = maxWidth,
): Promise<string> {
  const { usage, summary, envPrefix } = command;
  const synopsis = `frontdesk ${name}${usage === '' ? '' : ` ${usage}`}\n  ${summary}\n`;
  const flags = await describeFlagsOf(name, command, width);
  const environment =
    envPrefix === undefined
      ? ''
      : `\nEach flag may also be set in the environment: --data-dir as ${envPrefix}_DATA_DIR.\n`;
  return flags === '' ? synopsis : `${synopsis}\n${flags}\n${environment}`;
}

async function describeFlagsOf(name: string, command: Command, width: number): Promise<string> {
  if (command.subcommands === undefined) return describeGroups(await command.flags(), width);
  return Object.entries(await command.subcommands())
    .filter(([, table]) => Object.keys(table).length > 0)
    .map(([subcommand, table]) => `${name} ${subcommand}:\n${describeFlags(table, width)}`)
    .join('\n\n');
}
