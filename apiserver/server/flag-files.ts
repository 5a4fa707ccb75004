// Files that flags name: one that cannot be used is a mistake of whoever started the server, told with its flag.
import { readFile } from 'node:fs/promises';
import { UsageError } from '../flags/config.js';
import { decodeText } from '../apimachinery/text-encoding.js';

/** `read` throws an Error that says what is wrong. */
export async function readNamed<T>(
  flag: string,
  path: string,
  read: (text: string) => T | Promise<T>,
): Promise<T> {
  try {
    return await read(decodeText(await readFile(path)));
  } catch (error) {
    throw unusable(flag, path, error);
  }
}

export function unusable(flag: string, path: string, error: unknown): UsageError {
  const why = error instanceof Error ? error.message : String(error);
  // The system names the file itself.
  return new UsageError(`--${flag}${why.includes(path) ? '' : ` ${path}`}: ${why}`);
}

export const readNamedText = (flag: string, path: string): Promise<string> =>
  readNamed(flag, path, (text) => text);
