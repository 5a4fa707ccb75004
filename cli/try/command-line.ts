// Turns the arguments of `frontdesk try` into the options of the engine.
import { existsSync } from 'node:fs';
import { isGlob, type Namer } from '../../checkers/try/repository/projects.js';
import type { RepositoryRequest } from '../../checkers/try/repository/select-cases.js';
import { quoteArgument } from '../../cluster/terminal-shell.js';
import { parseArguments, UsageError, type FlagValues } from '../../runtime/flag-parser.js';
import { splitShorthands } from '../client/flags.js';
import { tryFlags } from './flags.js';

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

export const flagOf: Namer = (option) =>
  argumentNames[option] ?? `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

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
    paths: positionals,
    kustomize: flags.kustomize,
    config: flags.config,
    eachValues: flags['each-values'],
    changedSince: flags['changed-since'],
    parallel: flags.parallel,
    values: flags.values,
    set: flags.set,
    setString: flags['set-string'],
    releaseName: flags['release-name'],
    upgradeFrom: flags['upgrade-from'],
    upgradeFromRef: flags['upgrade-from-ref'],
    upgradeValues: flags['upgrade-values'],
    upgradeSet: flags['upgrade-set'],
    upgradeSetString: flags['upgrade-set-string'],
    before: flags.before,
    phases: flags.phases,
    filename: flags.filename,
    recursive: flags.recursive,
    command: argv.slice(end + 1),
    namespace: flags.namespace,
    ignore: flags.ignore,
    failOnWarning: flags['fail-on-warning'],
    failOnNote: flags['fail-on-note'],
    timeout: flags.timeout,
    kubernetesVersion: flags['kubernetes-version'],
    apiVersions: flags['api-versions'],
    simulatedNodes: flags['simulated-nodes'],
    simulationStrict: flags['simulation-strict'],
    podBehaviorFile: flags['pod-behavior-file'],
  };
  return { argv, flags, request };
}
