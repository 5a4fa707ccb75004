// Reads the options of a function or a route. Each error names the field. A format that users write
// in files has a JSON Schema instead (apiserver/schema/validate-input.ts).
import { inspect } from 'node:util';

export class InputError extends Error {}

/** Describes a valid value, and converts one. `read` returns undefined for an invalid value. */
export type Field<T> = readonly [expected: string, read: (value: unknown) => T | undefined];

export type FieldReader = <T>(key: string, field: Field<T>) => T | undefined;

export const isString = (value: unknown): value is string => typeof value === 'string';
export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const show = (value: unknown): string =>
  isString(value) ? JSON.stringify(value) : inspect(value, { breakLength: Infinity });

export const string: Field<string> = ['a string', (value) => (isString(value) ? value : undefined)];
export const integer = (min: number, max: number): Field<number> => [
  `an integer ${max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`}`,
  (value) =>
    Number.isInteger(value) && Number(value) >= min && Number(value) <= max
      ? Number(value)
      : undefined,
];

/** Runs `read`, and starts the message of its InputError with `place`, such as `faults[0]`. */
export function within<T>(place: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof InputError ? new InputError(`${place}: ${error.message}`) : error;
  }
}

/** Checks that `input` is an object with only these keys, and returns a reader for its fields. */
export function fieldsOf(input: unknown, what: string, keys: readonly string[]): FieldReader {
  const subject = `${/^[aeiou]/.test(what) ? 'an' : 'a'} ${what}`;
  if (!isRecord(input) || input instanceof Promise)
    throw new InputError(`expected ${subject}, not ${show(input)}`);
  const unknown = Object.keys(input).find((key) => !keys.includes(key));
  if (unknown !== undefined)
    throw new InputError(
      `unknown field ${show(unknown)}; ${subject} has ${keys.join(', ') || 'no fields'}`,
    );
  return <T>(key: string, [expected, read]: Field<T>): T | undefined => {
    if (input[key] === undefined) return undefined;
    const value = read(input[key]);
    if (value !== undefined) return value;
    throw new InputError(`invalid ${key} ${show(input[key])}: expected ${expected}`);
  };
}

export function required<T>(reader: FieldReader, key: string, field: Field<T>): T {
  const value = reader(key, field);
  if (value !== undefined) return value;
  throw new InputError(`${key} is required: expected ${field[0]}`);
}
