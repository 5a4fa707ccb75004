// The error for invalid input, and the predicates with which input of an unknown type is read.
import { inspect } from 'node:util';

export class InputError extends Error {}

export const isString = (value: unknown): value is string => typeof value === 'string';
export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const show = (value: unknown): string =>
  isString(value) ? JSON.stringify(value) : inspect(value, { breakLength: Infinity });

/** Runs `read`, and starts the message of its InputError with `place`, such as `faults[0]`. */
export function within<T>(place: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof InputError ? new InputError(`${place}: ${error.message}`) : error;
  }
}
