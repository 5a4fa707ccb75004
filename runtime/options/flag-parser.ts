// Parses `--flag value`, `--flag=value` and FRONTDESK_* or ETCD_* environment variables against a
// table of flag definitions. Invalid input causes a UsageError with a one-line message.
import { errorMessage } from '../text/error-message.ts';
import { didYouMean } from '../text/suggest.ts';

export interface Flag<T> {
  /** The placeholder for the value in --help. It is empty for a flag that takes no value. */
  readonly value: string;
  /** Whether an empty environment variable counts as unset, and not as an empty value. */
  readonly ignoresEmptyVariable?: boolean;
  /** The one-letter form, such as `n` for `-n`. */
  readonly shorthand?: string;
  /** The default in command-line syntax, or undefined if the flag is unset by default. */
  readonly default: string | undefined;
  readonly help: string;
  /** If true, repeated values are joined with commas. Otherwise the last value wins. */
  readonly isRepeated?: boolean;
  /** Joins repeated values. The default is a comma. */
  readonly separator?: string;
  /** @throws Error that describes why the value is invalid. */
  readonly parse: (text: string) => T;
}

export type FlagTable = Readonly<Record<string, Flag<unknown>>>;
export type FlagValues<Table extends FlagTable> = {
  readonly [Name in keyof Table]: ReturnType<Table[Name]['parse']> | undefined;
};

export class UsageError extends Error {
  /** The unrecognized name, if that is the cause of the error. */
  readonly unknown: string | undefined;

  constructor(message: string, unknown?: string) {
    super(message);
    this.name = 'UsageError';
    this.unknown = unknown;
  }
}

export class UnknownFlagError extends UsageError {
  /** The flag as it was typed, such as `--port` or `-p`. */
  readonly flag: string;

  constructor(flag: string, suggestion: string) {
    super(`unknown flag: ${flag}${suggestion}`);
    this.flag = flag;
  }
}

/** Returns a `catch` handler that blames an error on `source`, such as a flag and its value. */
export const rethrowAsUsageError =
  (source: string) =>
  (error: unknown): never => {
    throw new UsageError(`${source}: ${errorMessage(error)}`);
  };

export function withUsageError<T>(source: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    return rethrowAsUsageError(source)(error);
  }
}

export interface Parsed<Table extends FlagTable> {
  readonly flags: FlagValues<Table>;
  /** The positional arguments, in order. */
  readonly positionals: readonly string[];
}

export function parseArguments<Table extends FlagTable>(
  table: Table,
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>> = {},
  envPrefix = 'FRONTDESK_',
): Parsed<Table> {
  const rawValues = new Map<string, string>();
  for (const [name, flag] of Object.entries(table)) {
    const variable = env[envVariableName(name, envPrefix)];
    const isUnset = variable === undefined || (variable === '' && flag.ignoresEmptyVariable);
    const text = isUnset === true ? flag.default : variable;
    if (text !== undefined) rawValues.set(name, text);
  }
  const positionals = readArguments(table, argv, rawValues);
  return { flags: valuesOf(table, rawValues), positionals };
}

/**
 * Parses each raw value with its flag's parser. Flags without a value are undefined.
 * @throws UsageError if a value is invalid.
 */
export function valuesOf<Table extends FlagTable>(
  table: Table,
  rawValues: ReadonlyMap<string, string>,
): FlagValues<Table> {
  const values: Record<string, unknown> = {};
  for (const [name, flag] of Object.entries(table)) {
    const text = rawValues.get(name);
    values[name] = text === undefined ? undefined : parseValue(name, flag, text);
  }
  // Safe because each value was returned by its own flag's parser.
  return values as FlagValues<Table>;
}

function readArguments(
  table: FlagTable,
  argv: readonly string[],
  rawValues: Map<string, string>,
): string[] {
  const positionals: string[] = [];
  const seen = new Set<string>();
  const setValue = (name: string, text: string): void => {
    const earlier =
      table[name]?.isRepeated === true && seen.has(name) ? rawValues.get(name) : undefined;
    rawValues.set(
      name,
      earlier === undefined ? text : earlier + (table[name]?.separator ?? ',') + text,
    );
    seen.add(name);
  };
  for (let i = 0; i < argv.length; i++) {
    const argument = argv[i] ?? '';
    if (argument === '--') return [...positionals, ...argv.slice(i + 1)];
    if (argument === '-' || !argument.startsWith('-')) {
      positionals.push(argument);
      continue;
    }
    const { name, text } = splitFlag(argument, table);
    const flag = Object.hasOwn(table, name) ? table[name] : undefined;
    if (flag === undefined) {
      const names = Object.keys(table);
      // A user who types --port is looking for --secure-port.
      const longer = names.find((candidate) => candidate.endsWith(`-${name}`));
      const suggestion = didYouMean(name, names, '--') || didYouMean(longer ?? '', names, '--');
      throw new UnknownFlagError(argument.split('=')[0] ?? argument, suggestion);
    }
    if (text !== undefined) setValue(name, text);
    else if (flag.value === '') setValue(name, 'true');
    else if (flag.value === 'BOOL' && !booleanLiteral.test(argv[i + 1] ?? ''))
      setValue(name, 'true');
    else {
      const next = argv[++i];
      if (next === undefined) throw new UsageError(`flag needs a value: --${name}`);
      setValue(name, next);
    }
  }
  return positionals;
}

/** The values that may follow a `BOOL` flag. Without one, the flag is true. */
const booleanLiteral = /^(?:[01tf]|true|false)$/i;

/** Splits `--name`, `--name=value`, `-n`, `-n=value` or `-nvalue`. */
function splitFlag(argument: string, table: FlagTable): { name: string; text: string | undefined } {
  if (argument.startsWith('--')) {
    const equals = argument.indexOf('=');
    return equals < 0
      ? { name: argument.slice(2), text: undefined }
      : { name: argument.slice(2, equals), text: argument.slice(equals + 1) };
  }
  const found = Object.entries(table).find(([, flag]) => flag.shorthand === argument.charAt(1));
  const name = found?.[0] ?? argument.slice(1);
  const attachedValue = argument.slice(2);
  return { name, text: attachedValue === '' ? undefined : attachedValue.replace(/^=/, '') };
}

const parseValue = (name: string, flag: Flag<unknown>, text: string): unknown =>
  withUsageError(`invalid value ${JSON.stringify(text)} for --${name}`, () => flag.parse(text));

/** Returns the value of a flag that has a default and is therefore always set. */
export function requireFlag<Values extends object, Name extends keyof Values & string>(
  values: Values,
  name: Name,
): NonNullable<Values[Name]> {
  const value = values[name];
  if (value === undefined || value === null) throw new UsageError(`--${name} needs a value`);
  return value;
}

/** --data-dir -> FRONTDESK_DATA_DIR */
export const envVariableName = (name: string, prefix = 'FRONTDESK_'): string =>
  `${prefix}${name.toUpperCase().replaceAll('-', '_')}`;
