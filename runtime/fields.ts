// Reads the fields of an object that a user wrote, such as a rule. Each error names the field.
import { inspect } from 'node:util';

export class InputError extends Error {}

/** Describes a valid value, and converts one. `read` returns undefined for an invalid value. */
export type Field<T> = readonly [expected: string, read: (value: unknown) => T | undefined];

export interface FieldReader {
  <T>(key: string, field: Field<T>): T | undefined;
  /** The path of the object in its document, such as `action.`. */
  readonly prefix: string;
}

export const isString = (value: unknown): value is string => typeof value === 'string';
export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const show = (value: unknown): string =>
  isString(value) ? JSON.stringify(value) : inspect(value, { breakLength: Infinity });

export const string: Field<string> = ['a string', (value) => (isString(value) ? value : undefined)];
export const boolean: Field<boolean> = [
  'true or false',
  (value) => (typeof value === 'boolean' ? value : undefined),
];
export const integer = (min: number, max: number): Field<number> => [
  `an integer ${max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`}`,
  (value) =>
    Number.isInteger(value) && Number(value) >= min && Number(value) <= max
      ? Number(value)
      : undefined,
];
export const oneOf = <const T extends string | number>(...values: T[]): Field<T> => [
  `one of ${values.join(', ')}`,
  (value) => values.find((known) => known === value),
];

/** A list whose items `parse` converts. An error names the item, as in `faults[0]`. */
export const eachItem = <T>(key: string, parse: (item: unknown) => T): Field<T[]> => [
  'a list',
  (value) => {
    if (!Array.isArray(value)) return undefined;
    return value.map((item, at) => {
      try {
        return parse(item);
      } catch (error) {
        throw error instanceof InputError
          ? new InputError(`${key}[${at}]: ${error.message}`)
          : error;
      }
    });
  },
];

/** Checks that `input` is an object with only these keys, and returns a reader for its fields. */
export function fieldsOf(
  input: unknown,
  what: string,
  keys: readonly string[],
  prefix = '',
): FieldReader {
  const subject = `${/^[aeiou]/.test(what) ? 'an' : 'a'} ${what}`;
  if (!isRecord(input) || input instanceof Promise)
    throw new InputError(`expected ${subject}, not ${show(input)}`);
  const unknown = Object.keys(input).find((key) => !keys.includes(key));
  if (unknown !== undefined)
    throw new InputError(
      `unknown field ${show(prefix + unknown)}; ${subject} has ${keys.join(', ') || 'no fields'}`,
    );
  const readField = <T>(key: string, [expected, read]: Field<T>): T | undefined => {
    if (input[key] === undefined) return undefined;
    const value = read(input[key]);
    if (value !== undefined) return value;
    throw new InputError(`invalid ${prefix}${key} ${show(input[key])}: expected ${expected}`);
  };
  return Object.assign(readField, { prefix });
}

export function required<T>(reader: FieldReader, key: string, field: Field<T>): T {
  const value = reader(key, field);
  if (value !== undefined) return value;
  throw new InputError(`${reader.prefix}${key} is required: expected ${field[0]}`);
}
