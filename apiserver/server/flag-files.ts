// Reads files that flags name, and reports failures as a UsageError that includes the flag.
import { readFile } from 'node:fs/promises';
import { UsageError } from '../flags/config.js';
import { decodeText } from '../apimachinery/text-encoding.js';

/** Reads the file and parses it with `read`, which throws if the contents are invalid. */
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
  // System errors already include the path.
  return new UsageError(`--${flag}${why.includes(path) ? '' : ` ${path}`}: ${why}`);
}

export const readNamedText = (flag: string, path: string): Promise<string> =>
  readNamed(flag, path, (text) => text);
