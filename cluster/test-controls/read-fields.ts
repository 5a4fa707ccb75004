// Reads the options of a test control. They may come from a request's body, so an error is worded
// like those of the rules' JSON Schema, and shows a value as JSON.
import { InputError, isRecord, show } from '../../runtime/options/fields.ts';
import type { NarrowingOptionType } from '../../runtime/options/option-validation.ts';

type Fields = Readonly<Record<string, unknown>>;

/** @throws InputError unless `input` is an object with only these keys. */
export function readFields(input: unknown, subject: string, keys: readonly string[]): Fields {
  if (!isRecord(input) || input instanceof Promise)
    throw new InputError(`expected ${subject}, not ${show(input)}`);
  const unknown = Object.keys(input).find((key) => !keys.includes(key));
  if (unknown !== undefined)
    throw new InputError(
      `unknown field ${show(unknown)}; ${subject} has ${keys.join(', ') || 'no fields'}`,
    );
  return input;
}

/** @throws InputError if the field is set and has another type. */
export function readOptional<T>(
  fields: Fields,
  key: string,
  type: NarrowingOptionType<T>,
): T | undefined {
  const value = fields[key];
  if (value === undefined || type.accepts(value)) return value;
  throw new InputError(`invalid ${key} ${show(value)}: expected ${type.description}`);
}

/** @throws InputError if the field is missing or has another type. */
export function readRequired<T>(fields: Fields, key: string, type: NarrowingOptionType<T>): T {
  const value = readOptional(fields, key, type);
  if (value !== undefined) return value;
  throw new InputError(`${key} is required: expected ${type.description}`);
}
