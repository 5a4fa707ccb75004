// Turns the arguments of `frontdesk try` into the options of the engine.
import { existsSync } from 'node:fs';
import { flagOf, optionsFromFlags, type OptionNamer } from '../../checkers/option-table.ts';
import { repositoryOptionTable, tryOptionTable } from '../../checkers/try/input/option-table.ts';
import { isGlob } from '../../checkers/try/cases/projects.ts';
import type { RepositoryRequest } from '../../checkers/try/cases/select-cases.ts';
import type { TryRepositoryOptions } from '../../checkers/try/cases/types.ts';
import type { TryOptions } from '../../checkers/try/types.ts';
import { quoteArgument } from '../../runtime/shell/terminal-shell.ts';
import { parseArguments, UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { splitShorthands } from '../client/flags.ts';
import { tryFlags } from './flags.ts';

export interface CommandLine {
  readonly argv: readonly string[];
  /** A flag that was not given is undefined, so that the configuration file can set it. */
  readonly flags: FlagValues<typeof tryFlags>;
  readonly request: RepositoryRequest;
}

const argumentNames: Readonly<Record<string, string>> = {
  path: 'PATH',
  kustomize: '-k DIR',
  filename: '-f FILE',
  command: '-- COMMAND',
};

export const argumentNameOf: OptionNamer = (option) => argumentNames[option] ?? flagOf(option);

/** The engine has the same defaults. Safe because the parsers stay the same. */
const flagsWithoutDefaults = Object.fromEntries(
  Object.entries(tryFlags).map(([name, flag]) => [name, { ...flag, default: undefined }]),
) as unknown as typeof tryFlags;

/** Among several arguments, one that names no file is most likely a word of a command. */
function rejectMisplacedCommand(words: readonly string[]): void {
  const word = words.find((it) => !existsSync(it) && !isGlob(it));
  if (words.length > 1 && word !== undefined)
    throw new UsageError(
      `unexpected argument ${JSON.stringify(word)}: no such PATH exists; put ${quoteArgument('--')} before a command`,
    );
}

export function parseCommandLine(argv: readonly string[]): CommandLine {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const own = argv.slice(0, end);
  // This check comes first, because the flags of a misplaced command would be reported as unknown.
  const firstFlag = own.findIndex((word) => word.startsWith('-'));
  rejectMisplacedCommand(firstFlag < 0 ? own : own.slice(0, firstFlag));
  const { flags, positionals } = parseArguments(flagsWithoutDefaults, splitShorthands(own));
  rejectMisplacedCommand(positionals);

  const request: RepositoryRequest = {
    ...optionsFromFlags<TryOptions>(tryOptionTable, flags),
    ...optionsFromFlags<Omit<TryRepositoryOptions, keyof TryOptions>>(repositoryOptionTable, flags),
    paths: positionals,
    command: argv.slice(end + 1),
  };
  if (flags.verbose === true && request.base === undefined)
    throw new UsageError('--verbose needs --base');
  return { argv, flags, request };
}
