// Each checker describes its options once, in a table. The flags, their help, the type checks of
// the library and the parsed values all derive from it. For example:
//
//   timeBudget: {
//     type: aDuration,
//     flag: textFlag('DURATION', 'Stop after this time.'),
//     parse: durationIn(1, dayMs),
//   },
//
// gives the library option `timeBudget` and the flag `--time-budget`. A library value is turned into
// the text of its flag before it is parsed, so that `5000` and `--time-budget 5s` go through the
// same parser. `--help` loads the table, so its file must not import the engine.
import { errorMessage } from '../runtime/text/error-message.ts';
import { UsageError, type Flag, type FlagTable } from '../runtime/options/flag-parser.ts';
import {
  checkOptionTypes,
  oneOfTypes,
  type OptionType,
} from '../runtime/options/option-validation.ts';

export interface Option {
  /** The type that the library accepts. */
  readonly type: OptionType;
  /**
   * Its `parse` turns the argument into a value of `type`, and its `default` is the library's too.
   * An option without a flag is a positional argument, or exists only in the library.
   */
  readonly flag?: Flag<unknown>;
  /** Parses the option's one value. It throws an Error that says why the text is invalid. */
  readonly parse?: (text: string) => unknown;
  /** Like `parse`, for each of several values. If it returns arrays, they are concatenated. */
  readonly parseEach?: (text: string) => unknown;
}

/** A table with a row for each of the public `Options`. Declare it with `satisfies`. */
export type OptionTable<Options = Record<string, unknown>> = Readonly<
  Record<keyof Options, Option>
>;

/** Returns an option's name as the user writes it: `asPod` in the library, `--as-pod` in a shell. */
export type OptionNamer = (option: string) => string;

/** A number means milliseconds. */
export const aDuration = oneOfTypes('a duration or milliseconds', 'string', 'number');

/** The part of a repeatable flag whose values may contain commas. No argument can contain `\0`. */
export const separateValues = {
  isRepeated: true,
  separator: '\0',
  parse: (text: string): string[] => text.split('\0'),
};

const flagNameOf = (option: string): string =>
  option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

export const flagOf: OptionNamer = (option) => `--${flagNameOf(option)}`;

/** Returns the flags of the options, for `parseArguments` and for the help. */
export const flagsOf = (table: OptionTable): FlagTable =>
  Object.fromEntries(
    Object.entries(table).flatMap(([option, { flag }]) =>
      flag === undefined ? [] : [[flagNameOf(option), flag]],
    ),
  );

/** Turns the flags that `parseArguments` has read into the library's options. */
export function optionsFromFlags<Options>(
  table: OptionTable<Options>,
  flags: Readonly<Record<string, unknown>>,
): Partial<Options> {
  const entries = Object.entries<Option>(table)
    .filter(([, { flag }]) => flag !== undefined)
    .map(([option]) => [option, flags[flagNameOf(option)]]);
  // Safe because each flag parses to its option's type, which `parseOptions` checks again.
  return Object.fromEntries(entries) as Partial<Options>;
}

/** Returns the values of an option as they would follow its flag, one for each repetition. */
export function textsOf({ type }: Option, value: unknown): string[] {
  const values: unknown[] = [value ?? []].flat();
  const unitOf = (item: unknown): string =>
    type === aDuration && typeof item === 'number' ? 'ms' : '';
  return values.map((item) => `${String(item)}${unitOf(item)}`);
}

type Parser<Value> = (text: string) => Value;

/** The result of `parse` or `parseEach`, for each option that has one of them. */
export type ParsedOptions<Table> = {
  readonly [
    Name in keyof Table as Table[Name] extends { parse: unknown } | { parseEach: unknown }
      ? Name
      : never
  ]: ParsedValue<Table[Name]>;
};

type ParsedValue<Row> = Row extends { parseEach: Parser<infer Value> }
  ? readonly (Value extends readonly (infer Item)[] ? Item : Value)[]
  : Row extends { parse: Parser<infer Value> }
    ? Value | (Row extends { flag: { default: string } } ? never : undefined)
    : never;

/** @throws UsageError for an unknown option, a wrong type or an invalid value. */
export function parseOptions<Table extends OptionTable>(
  table: Table,
  options: object,
  nameOf: OptionNamer,
): ParsedOptions<Table> {
  const rows = Object.entries(table);
  checkOptionTypes(options, Object.fromEntries(rows.map(([option, { type }]) => [option, type])));
  const parsed: Record<string, unknown> = {};
  for (const [option, row] of rows) {
    const parser = row.parseEach ?? row.parse;
    if (parser === undefined) continue;
    const texts = textsOf(row, Reflect.get(options, option) ?? row.flag?.default);
    const values = texts.map((text) => parseOptionValue(option, text, parser, nameOf));
    parsed[option] = row.parseEach === undefined ? values[0] : values.flat();
  }
  // Safe because each value was returned by its own row's parser.
  return parsed as ParsedOptions<Table>;
}

/**
 * Parses one value of an option. A checker calls it directly if the parser needs the engine.
 * @throws UsageError if the value is invalid.
 */
export function parseOptionValue<Value>(
  option: string,
  text: string,
  parse: Parser<Value>,
  nameOf: OptionNamer,
): Value {
  try {
    return parse(text);
  } catch (error) {
    const problem = `invalid value ${JSON.stringify(text)} for ${nameOf(option)}`;
    throw new UsageError(`${problem}: ${errorMessage(error)}`, option);
  }
}
