// Formats one command's help, for `frontdesk help` and for the scripts of `envtest-assets`.
import { describeFlags, describeGroups } from '../../cluster/flags/parser/help.ts';
import type { Command } from '../command.ts';

/** Longer lines are hard to read. This is also the width used when stdout is not a terminal. */
export const maxWidth = 100;

/** Returns the text of `frontdesk help NAME`. */
export async function describeCommand(
  name: string,
  command: Command<unknown>,
  width = maxWidth,
): Promise<string> {
  const { usage, summary, envPrefix } = command;
  const { details = '', examples, flagGroups } = await command.help();
  const exampleLines = examples.map(([description, line]) => `  # ${description}\n  ${line}`);
  const paragraphs = [
    `frontdesk ${name}${usage === '' ? '' : ` ${usage}`}\n  ${summary}`,
    details,
    examples.length === 0 ? '' : ['Examples:', ...exampleLines].join('\n'),
    flagGroups === undefined
      ? await describeUngroupedFlags(name, command, width)
      : describeGroups(await command.flags(), width, flagGroups),
    envPrefix === undefined
      ? ''
      : `Each flag may also be set in the environment: --data-dir as ${envPrefix}_DATA_DIR.`,
  ];
  return `${paragraphs.filter((text) => text !== '').join('\n\n')}\n`;
}

async function describeUngroupedFlags(
  name: string,
  command: Command<unknown>,
  width: number,
): Promise<string> {
  if (command.subcommands === undefined) {
    const flags = describeFlags(await command.flags(), width);
    return flags === '' ? '' : `Flags:\n${flags}`;
  }
  return Object.entries(await command.subcommands())
    .filter(([, table]) => Object.keys(table).length > 0)
    .map(([subcommand, table]) => `${name} ${subcommand}:\n${describeFlags(table, width)}`)
    .join('\n\n');
}
