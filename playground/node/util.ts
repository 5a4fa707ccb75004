// The parts of node:util that the server uses, for a browser.
import isEqual from 'fast-deep-equal';
import objectInspect from 'object-inspect';

export const isDeepStrictEqual = isEqual;

export const inspect = (value: unknown, options?: { readonly depth?: number }): string =>
  objectInspect(value, { depth: (options?.depth ?? 2) + 1 });

type Callback = (error: Error | null, result: unknown) => void;

export const promisify =
  (start: (argument: unknown, onDone: Callback) => void) =>
  (argument: unknown): Promise<unknown> =>
    new Promise((resolve, reject) => {
      start(argument, (error, result) => {
        if (error) reject(error);
        else resolve(result);
      });
    });

/** Removes only CSI sequences, such as color codes. */
export const stripVTControlCharacters = (text: string): string =>
  text.replace(/\x1b\[[0-?]*[ -/]*[@-~]/g, '');
