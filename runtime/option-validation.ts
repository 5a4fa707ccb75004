// Runtime type checks for library options. JavaScript callers have no compiler to catch a wrong
// type, which would otherwise surface much later as an unrelated error.
import { inspect } from 'node:util';

export interface OptionType {
  readonly what: string;
  readonly fits: (value: unknown) => boolean;
}

const hasMethods = (value: unknown, ...names: readonly string[]): boolean =>
  typeof value === 'object' &&
  value !== null &&
  names.every((name) => typeof Reflect.get(value, name) === 'function');

export const aFunction: OptionType = {
  what: 'a function',
  fits: (value) => typeof value === 'function',
};
export const aString: OptionType = { what: 'a string', fits: (value) => typeof value === 'string' };
export const strings: OptionType = {
  what: 'an array of strings',
  fits: (value) => Array.isArray(value) && value.every(aString.fits),
};
export const aClock: OptionType = {
  what: 'an object with the methods now, monotonic and after',
  fits: (value) => hasMethods(value, 'now', 'monotonic', 'after'),
};
export const aSignal: OptionType = {
  what: 'an AbortSignal',
  fits: (value) => hasMethods(value, 'addEventListener', 'throwIfAborted'),
};

/** Returns the first option with the wrong type. Undefined values count as not set. */
export function findInvalidOption(
  options: object,
  types: Readonly<Record<string, OptionType>>,
): { readonly option: string; readonly message: string } | undefined {
  for (const [option, { what, fits }] of Object.entries(types)) {
    const value: unknown = Reflect.get(options, option);
    if (value === undefined || fits(value)) continue;
    return {
      option,
      message: `invalid value ${formatOptionValue(value)} for ${option}: expected ${what}`,
    };
  }
  return undefined;
}

/** Formats a value on one line for an error message. */
export const formatOptionValue = (value: unknown): string =>
  inspect(value, { depth: 1, breakLength: Infinity, maxStringLength: 100 });
