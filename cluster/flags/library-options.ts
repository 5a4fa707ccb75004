// Derives the options of startCluster from the flag table: `--secure-port 0` becomes `securePort:
// 0`. The table supplies the help and validation; this file maps names and value types.
import { buildConfig, type Config } from './config.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import { UsageError, valuesOf, type Flag } from '../../runtime/options/flag-parser.ts';
import { processFlags } from './process-flags.ts';
import { flags } from './server-flags.ts';

type Flags = typeof flags;

/** `secure-port` -> `securePort` */
type CamelCase<Name extends string> = Name extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name;

/** Excludes process flags and flags that are accepted only for kube-apiserver compatibility. */
type IsOption<Name extends keyof Flags> = Name extends keyof typeof processFlags
  ? never
  : Flags[Name]['help'] extends `Accepted and not used${string}`
    ? never
    : Name;

/**
 * Numbers, booleans, lists and enums keep their types. A duration is a string such as `1m30s` or a
 * number of milliseconds. Other values use their command-line syntax.
 */
type OptionValue<Definition extends Flag<unknown>> = Definition['value'] extends 'DURATION'
  ? string | number
  : ReturnType<Definition['parse']> extends number | boolean | string | readonly string[]
    ? ReturnType<Definition['parse']>
    : string;

/**
 * One camelCase option for each server flag, such as `securePort` for `--secure-port`. A duration
 * is a string such as `1m30s` or a number of milliseconds.
 */
export type FlagOptions = {
  readonly [Name in keyof Flags as CamelCase<IsOption<Name>>]?:
    | OptionValue<Flags[Name]>
    | undefined;
};

/** `secure-port` -> `securePort` */
const toOptionName = (flag: string): string =>
  flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

export interface OptionFlag extends Flag<unknown> {
  readonly flag: string;
}

/** Unlike the CLI, the library defaults to a free port and writes nothing to disk. */
const libraryDefaults: Readonly<Record<string, string | undefined>> = {
  'secure-port': '0',
  'data-dir': undefined,
  'in-memory': undefined,
  'snapshot-interval': '0s',
};

/** The options of startCluster that are not flags. They are used for typo suggestions. */
const nonFlagOptions = [
  'crds',
  'objects',
  'log',
  'clock',
  'random',
  'signal',
  'podBehavior',
  'podBehaviorRules',
];

export const optionRows: ReadonlyMap<string, OptionFlag> = new Map(
  Object.entries<Flag<unknown>>(flags)
    .filter(([name]) => !Object.hasOwn(processFlags, name))
    .filter(([, { help }]) => !help.startsWith('Accepted and not used'))
    .map(([flag, definition]) => {
      const value = Object.hasOwn(libraryDefaults, flag)
        ? libraryDefaults[flag]
        : definition.default;
      return [toOptionName(flag), { ...definition, flag, default: value }];
    }),
);

/** Replaces flag names in a message with option names, and calls `onOption` for each one. */
export const replaceFlagsWithOptions = (
  text: string,
  onOption: (option: string) => void = () => undefined,
): string =>
  text.replace(/--([a-z][a-z0-9-]*)/g, (match, flag: string) => {
    const option = toOptionName(flag);
    if (!optionRows.has(option)) return match;
    onOption(option);
    return option;
  });

/** @throws UsageError for an unknown, invalid or conflicting option. */
export function configFromOptions(options: FlagOptions): Config {
  const rawValues = new Map<string, string>();
  for (const definition of optionRows.values()) {
    if (definition.default !== undefined) rawValues.set(definition.flag, definition.default);
  }
  const inMemory = options.dataDir === undefined && options.etcdServers === undefined;
  rawValues.set('in-memory', String(inMemory));
  for (const [option, value] of Object.entries(options)) {
    const definition = optionRows.get(option);
    if (definition === undefined) {
      const suggestion = didYouMean(option, [...optionRows.keys(), ...nonFlagOptions]);
      throw new UsageError(`unknown option: ${option}${suggestion}`, option);
    }
    if (value === undefined) continue;
    const text = toFlagValue(value, definition);
    checkType(value, text, definition);
    rawValues.set(definition.flag, text);
  }
  if (options.inMemory === false && inMemory)
    throw new UsageError('--data-dir is required when --in-memory is false');
  return buildConfig(valuesOf(flags, rawValues));
}

const typeDescriptions: Readonly<Record<string, string>> = {
  boolean: 'true or false',
  list: 'an array of strings',
  number: 'a number',
  string: 'a string',
};

const typeNameOf = (value: unknown): string => (Array.isArray(value) ? 'list' : typeof value);

/**
 * Checks that the value has the type that the flag's parser returns. Otherwise stringification
 * would turn `dataDir: 5` into a valid path.
 */
function checkType(value: unknown, text: string, { flag, parse }: OptionFlag): void {
  if (typeof value === 'string') return;
  let typeName: string;
  try {
    typeName = typeNameOf(parse(text));
  } catch {
    return; // valuesOf reports the parse error.
  }
  const expected = typeDescriptions[typeName] ?? 'a string';
  if (typeName !== typeNameOf(value))
    throw new UsageError(
      `invalid value ${formatOptionValue(value)} for --${flag}: expected ${expected}`,
    );
}

function toFlagValue(value: unknown, { value: placeholder }: Flag<unknown>): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  return typeof value === 'number' && placeholder === 'DURATION' ? `${value}ms` : String(value);
}
