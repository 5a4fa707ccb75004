// Chooses the bundle that runs a command line. scripts/build-cjs.mjs builds them. The time to load
// a bundle grows with its size, so the commands that end soonest have smaller ones.
import { argumentsRequest, asksForHelp, splitCommand } from '../command-name.ts';
import type { Command } from '../command.ts';

/** The part of the command table that the choice needs. */
export type CommandBundles = Readonly<Record<string, Pick<Command, 'bundle'>>>;

export interface BundleChoice {
  readonly bundle: string;
  /** Names the cache file, because each command runs different code. It is never the user's text. */
  readonly use: string;
}

export function chooseBundle(argv: readonly string[], commands: CommandBundles): BundleChoice {
  if (argv.length === 1 && (argv[0] === 'help' || asksForHelp(argv)))
    return { bundle: 'overview', use: 'overview' };
  const [name, args] = splitCommand(argv[0] === '--version' ? ['version'] : argv);
  if (!Object.hasOwn(commands, name) || asksForHelp(args)) return { bundle: 'all', use: 'help' };
  if (name === 'completion' && completesClientCommand(args, commands))
    return { bundle: 'client-commands', use: 'client-completion' };
  return { bundle: commands[name]?.bundle ?? 'all', use: name };
}

function completesClientCommand(
  [request, line = '']: readonly string[],
  commands: CommandBundles,
): boolean {
  // The first word is the program's name, and the last one is unfinished.
  const [name] = splitCommand(line.trimStart().split(/\s+/).slice(1, -1));
  return request === argumentsRequest && commands[name]?.bundle === 'client-commands';
}
