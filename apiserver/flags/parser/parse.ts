// Parses `--flag value`, `--flag=value` and FRONTDESK_* or ETCD_* environment variables against a
// table of flag definitions. Invalid input causes a UsageError with a one-line message.
import { didYouMean } from './suggest.js';

export interface Flag<T> {
  /** The placeholder for the value in --help. It is empty for a flag that takes no value. */
  readonly value: string;
  /** The shorthand, such as `n` for `-n`. */
  readonly letter?: string;
  /** The default in command-line syntax, or undefined if the flag is unset by default. */
  readonly fallback: string | undefined;
  readonly help: string;
  /** If true, repeated values are joined with commas. Otherwise the last value wins. */
  readonly isRepeated?: boolean;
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

export interface Parsed<Table extends FlagTable> {
  readonly flags: FlagValues<Table>;
  /** The positional arguments, in order. */
  readonly words: readonly string[];
}

export function parseArguments<Table extends FlagTable>(
  table: Table,
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>> = {},
  envPrefix = 'FRONTDESK_',
): Parsed<Table> {
  const texts = new Map<string, string>();
  for (const [name, flag] of Object.entries(table)) {
    const text = env[variableOf(name, envPrefix)] ?? flag.fallback;
    if (text !== undefined) texts.set(name, text);
  }
  const words = readWords(table, argv, texts);
  return { flags: valuesOf(table, texts), words };
}

/**
 * Parses each raw value with its flag's parser. Flags without a value are undefined.
 * @throws UsageError if a value is invalid.
 */
export function valuesOf<Table extends FlagTable>(
  table: Table,
  texts: ReadonlyMap<string, string>,
): FlagValues<Table> {
  const values: Record<string, unknown> = {};
  for (const [name, flag] of Object.entries(table)) {
    const text = texts.get(name);
    values[name] = text === undefined ? undefined : parseValue(name, flag, text);
  }
  // Safe because each value was returned by its own flag's parser.
  return values as FlagValues<Table>;
}

function readWords(
  table: FlagTable,
  argv: readonly string[],
  texts: Map<string, string>,
): string[] {
  const words: string[] = [];
  const given = new Set<string>();
  const take = (name: string, text: string): void => {
    const before =
      table[name]?.isRepeated === true && given.has(name) ? texts.get(name) : undefined;
    texts.set(name, before === undefined ? text : `${before},${text}`);
    given.add(name);
  };
  for (let i = 0; i < argv.length; i++) {
    const word = argv[i] ?? '';
    if (word === '--') return [...words, ...argv.slice(i + 1)];
    if (word === '-' || !word.startsWith('-')) {
      words.push(word);
      continue;
    }
    const { name, text } = splitFlag(word, table);
    const flag = Object.hasOwn(table, name) ? table[name] : undefined;
    if (flag === undefined) {
      const advice = didYouMean(name, Object.keys(table), '--');
      throw new UsageError(`unknown flag: ${word.split('=')[0] ?? word}${advice}`);
    }
    if (text !== undefined) take(name, text);
    else if (flag.value === '') take(name, 'true');
    else if (flag.value === 'BOOL' && !isTruth.test(argv[i + 1] ?? '')) take(name, 'true');
    else {
      const next = argv[++i];
      if (next === undefined) throw new UsageError(`flag needs a value: --${name}`);
      take(name, next);
    }
  }
  return words;
}

/** The values that may follow a `BOOL` flag. Without one, the flag is true. */
const isTruth = /^(?:[01tf]|true|false)$/i;

/** Splits `--name`, `--name=value`, `-n`, `-n=value` or `-nvalue`. */
function splitFlag(word: string, table: FlagTable): { name: string; text: string | undefined } {
  if (word.startsWith('--')) {
    const equals = word.indexOf('=');
    return equals < 0
      ? { name: word.slice(2), text: undefined }
      : { name: word.slice(2, equals), text: word.slice(equals + 1) };
  }
  const found = Object.entries(table).find(([, { letter }]) => letter === word.charAt(1));
  const name = found?.[0] ?? word.slice(1);
  const rest = word.slice(2);
  return { name, text: rest === '' ? undefined : rest.replace(/^=/, '') };
}

function parseValue(name: string, flag: Flag<unknown>, text: string): unknown {
  try {
    return flag.parse(text);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new UsageError(`invalid value ${JSON.stringify(text)} for --${name}: ${why}`);
  }
}

/** Returns the value of a flag that has a default and is therefore always set. */
export function must<Values extends object, Name extends keyof Values & string>(
  values: Values,
  name: Name,
): NonNullable<Values[Name]> {
  const value = values[name];
  if (value === undefined || value === null) throw new UsageError(`--${name} needs a value`);
  return value;
}

/** --data-dir -> FRONTDESK_DATA_DIR */
export const variableOf = (name: string, prefix = 'FRONTDESK_'): string =>
  `${prefix}${name.toUpperCase().replaceAll('-', '_')}`;
