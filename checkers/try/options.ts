// Validates the options of a run, for both the library and the command line.
import { durationIn, integerIn } from '../../cluster/flags/parser/value-parsers.js';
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
import type { TryOptions } from './types.js';
import { parseRelease } from './versions/features.js';

export interface TrySettings extends TryOptions {
  /** The value of `-f`, in which commas separate the paths. */
  readonly filename: string | undefined;
  readonly command: readonly string[];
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
  if (filename === undefined && command.length === 0)
    throw new UsageError(`nothing to try: give ${nameOf('filename')} or ${nameOf('command')}`);
  const duration = typeof timeout === 'number' ? `${timeout}ms` : timeout;
  return {
    ...options,
    filename,
    command,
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
