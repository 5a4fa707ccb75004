// Validates the options of a run, for both the library and the command line.
import { existsSync } from 'node:fs';
import { durationIn, integerIn, oneOf } from '../../cluster/flags/parser/value-parsers.js';
import { errorMessage } from '../../runtime/error-message.js';
import { UsageError } from '../../runtime/flag-parser.js';
import {
  aFunction,
  aSignal,
  aString,
  findInvalidOption,
  formatOptionValue,
  strings,
  type OptionType,
} from '../../runtime/option-validation.js';
import { didYouMean } from '../../runtime/suggest.js';
import { parseIgnorePattern, type IgnorePattern } from './ignore.js';
import { formatOf } from './steps/sources.js';
import type { TryOptions, TryPhase } from './types.js';
import { parseRelease } from './versions/features.js';

export const allPhases: readonly TryPhase[] = [
  'install',
  'upgrade',
  'restart',
  'drain',
  'uninstall',
];

export interface TrySettings extends TryOptions {
  /** The value of `-f`, in which commas separate the paths. */
  readonly filename: string | undefined;
  readonly command: readonly string[];
  /** Whether the project is given as `path` or `kustomize`. */
  readonly hasPath: boolean;
  /** False for the plain installation of `-f` or a command. */
  readonly hasPhases: boolean;
  readonly phases: readonly TryPhase[];
  /** If set, a command may share the terminal, and writes its output to this descriptor. */
  readonly terminal?: 1 | 2;
  /** Receives the output of a command in the terminal, which then writes to pipes. */
  readonly onTerminalLine?: ((line: string) => void) | undefined;
  readonly patterns: readonly IgnorePattern[];
  readonly timeoutMs: number;
  readonly simulatedNodes: number;
  readonly log: (line: string) => void;
}

/** Returns an option's name as the user writes it, such as `--fail-on-note` for `failOnNote`. */
export type OptionNamer = (option: keyof TryOptions) => string;

const oneOfTypes = (description: string, ...types: string[]): OptionType => ({
  description,
  accepts: (value) => types.includes(typeof value),
});
const aBoolean = oneOfTypes('true or false', 'boolean');
const paths: OptionType = {
  description: 'a string or an array of strings',
  accepts: (value) => strings.accepts([value].flat()),
};

const optionTypes: Readonly<Record<keyof TryOptions, OptionType>> = {
  path: aString,
  kustomize: aString,
  values: paths,
  set: paths,
  releaseName: aString,
  upgradeFrom: aString,
  upgradeValues: paths,
  upgradeSet: paths,
  before: aString,
  phases: strings,
  filename: paths,
  recursive: aBoolean,
  command: strings,
  namespace: aString,
  ignore: strings,
  failOnWarning: aBoolean,
  failOnNote: aBoolean,
  timeout: oneOfTypes('a duration or milliseconds', 'string', 'number'),
  simulatedNodes: oneOfTypes('a number', 'number'),
  simulationStrict: aBoolean,
  podBehaviorFile: aString,
  kubernetesVersion: aString,
  onProgress: aFunction,
  signal: aSignal,
};

/** @throws UsageError for an unknown, invalid or conflicting option. */
export function resolveOptions(options: TryOptions, nameOf: OptionNamer): TrySettings {
  checkTypes(options);
  const parse = <T>(option: keyof TryOptions, text: string, parser: (text: string) => T): T => {
    try {
      return parser(text);
    } catch (error) {
      const problem = `invalid value ${JSON.stringify(text)} for ${nameOf(option)}`;
      throw new UsageError(`${problem}: ${errorMessage(error)}`, option);
    }
  };
  const { command = [], ignore = [], timeout = '1m', simulatedNodes = 3 } = options;
  const filename = [options.filename ?? []].flat().join(',') || undefined;
  const hasPath = (options.path ?? options.kustomize) !== undefined;
  if (!hasPath && filename === undefined && command.length === 0)
    throw new UsageError(
      `nothing to try: give ${nameOf('path')}, ${nameOf('filename')} or ${nameOf('command')}`,
    );
  const hasPhases = hasPath || (options.before ?? options.phases) !== undefined;
  // Only the user knows how to upgrade or remove what a command has installed.
  const possible = allPhases.filter(
    (name) =>
      command.length === 0 ||
      (name === 'upgrade' ? options.before !== undefined : name !== 'uninstall'),
  );
  const chosen = options.phases?.map((name) => parse('phases', name, oneOf(...allPhases)));
  const impossible = chosen?.find((name) => !possible.includes(name));
  if (impossible !== undefined) {
    const needed = impossible === 'upgrade' ? `needs ${nameOf('before')}` : 'cannot run';
    throw new UsageError(`the phase ${impossible} ${needed} with ${nameOf('command')}`, 'phases');
  }
  const phases = possible.filter(
    (name) => name === 'install' || (chosen?.includes(name) ?? hasPhases),
  );
  checkCombinations(options, phases, nameOf);
  const duration = typeof timeout === 'number' ? `${timeout}ms` : timeout;
  return {
    ...options,
    filename,
    command,
    hasPath,
    hasPhases,
    phases,
    patterns: ignore.map((text) => parse('ignore', text, parseIgnorePattern)),
    timeoutMs: parse('timeout', duration, durationIn(0, 3600_000)),
    simulatedNodes: parse('simulatedNodes', String(simulatedNodes), integerIn(1, 5000)),
    kubernetesVersion:
      options.kubernetesVersion === undefined
        ? undefined
        : parse('kubernetesVersion', options.kubernetesVersion, parseRelease),
    log: options.onProgress ?? (() => undefined),
  };
}

/** Rejects the options that would have no effect, and paths that do not exist. */
function checkCombinations(
  options: TryOptions,
  phases: readonly TryPhase[],
  nameOf: OptionNamer,
): void {
  const { kustomize, path = kustomize, upgradeFrom } = options;
  const given = (...names: (keyof TryOptions)[]) =>
    names.filter((name) => [options[name] ?? []].flat().length > 0);
  const reject = ([option]: (keyof TryOptions)[], problem: string): void => {
    if (option !== undefined) throw new UsageError(`${nameOf(option)} ${problem}`, option);
  };
  for (const [first, ...others] of [
    given('path', 'kustomize', 'command'),
    given('upgradeFrom', 'before'),
  ])
    if (first !== undefined) reject(others, `cannot be combined with ${nameOf(first)}`);
  if (path === undefined) reject(given('upgradeFrom'), `needs ${nameOf('path')}`);
  if (!phases.includes('upgrade'))
    reject(
      given('upgradeFrom', 'upgradeValues', 'upgradeSet', 'before'),
      'needs the phase upgrade',
    );
  const requireExisting = (files: readonly string[]): void => {
    const missing = files.find((file) => !existsSync(file));
    if (missing !== undefined) throw new UsageError(`${missing} does not exist`);
  };
  requireExisting([path ?? [], upgradeFrom ?? []].flat());
  const isChart = options.path !== undefined && formatOf(options.path) === 'chart';
  if (!isChart)
    reject(
      given('values', 'set', 'releaseName', 'upgradeValues', 'upgradeSet'),
      `needs a chart as ${nameOf('path')}`,
    );
  if (upgradeFrom !== undefined && isChart !== (formatOf(upgradeFrom) === 'chart'))
    reject(['upgradeFrom'], `must be a chart if ${nameOf('path')} is one, and only then`);
  // Helm splits these values at commas, and downloads a URL.
  const values = [options.values ?? [], options.upgradeValues ?? []].flat();
  requireExisting(values.flatMap((it) => it.split(',')).filter((it) => !it.includes('://')));
}

function checkTypes(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw new UsageError(`tryInstall expects an options object, not ${formatOptionValue(options)}`);
  const names = Object.keys(optionTypes);
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`unknown option: ${unknown}${didYouMean(unknown, names)}`, unknown);
  const problem = findInvalidOption(options, optionTypes);
  if (problem !== undefined) throw new UsageError(problem.message, problem.option);
}
