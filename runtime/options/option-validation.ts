// Runtime type checks for library options. JavaScript callers have no compiler to catch a wrong
// type, which would otherwise surface much later as an unrelated error. A format that users write in
// files has a JSON Schema instead (apiserver/schema/validate-input.ts).
import { inspect } from 'node:util';
import { UsageError } from './flag-parser.ts';
import { didYouMean } from '../text/suggest.ts';

export interface OptionType {
  readonly description: string;
  readonly accepts: (value: unknown) => boolean;
}

/** An option type that also narrows the value for the compiler. */
export interface NarrowingOptionType<T> extends OptionType {
  readonly accepts: (value: unknown) => value is T;
}

export const hasMethods = (value: unknown, ...names: readonly string[]): boolean =>
  typeof value === 'object' &&
  value !== null &&
  names.every((name) => typeof Reflect.get(value, name) === 'function');

export const aFunction: OptionType = {
  description: 'a function',
  accepts: (value) => typeof value === 'function',
};
export const aString: NarrowingOptionType<string> = {
  description: 'a string',
  accepts: (value) => typeof value === 'string',
};
export const strings: OptionType = {
  description: 'an array of strings',
  accepts: (value) => Array.isArray(value) && value.every(aString.accepts),
};
export const stringOrStrings: OptionType = {
  description: 'a string or an array of strings',
  accepts: (value) => strings.accepts([value].flat()),
};
/** Accepts a value whose `typeof` is one of `types`. */
export const oneOfTypes = (description: string, ...types: string[]): OptionType => ({
  description,
  accepts: (value) => types.includes(typeof value),
});
export const aClock: OptionType = {
  description: 'an object with the methods now, monotonic and after',
  accepts: (value) => hasMethods(value, 'now', 'monotonic', 'after'),
};
export const aSignal: OptionType = {
  description: 'an AbortSignal',
  accepts: (value) => hasMethods(value, 'addEventListener', 'throwIfAborted'),
};

/** Returns the first option with the wrong type. Undefined values count as not set. */
export function findInvalidOption(
  options: object,
  types: Readonly<Record<string, OptionType>>,
): { readonly option: string; readonly message: string } | undefined {
  for (const [option, { description, accepts }] of Object.entries(types)) {
    const value: unknown = Reflect.get(options, option);
    if (value === undefined || accepts(value)) continue;
    return {
      option,
      message: `invalid value ${formatOptionValue(value)} for ${option}: expected ${description}`,
    };
  }
  return undefined;
}

/** @throws UsageError for an option that `types` lacks, or one with the wrong type. */
export function checkOptionTypes(
  options: object,
  types: Readonly<Record<string, OptionType>>,
): void {
  const names = Object.keys(types);
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`unknown option: ${unknown}${didYouMean(unknown, names)}`, unknown);
  const problem = findInvalidOption(options, types);
  if (problem !== undefined) throw new UsageError(problem.message, problem.option);
}

/** Formats a value on one line for an error message. */
export const formatOptionValue = (value: unknown): string =>
  inspect(value, { depth: 1, breakLength: Infinity, maxStringLength: 100 });
