// Reads files that flags name, and reports failures as a UsageError that includes the flag.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { UsageError } from '../flags/config.ts';
import { readSettingsText, type ReadText } from '../../apiserver/apimachinery/settings-text.ts';

/** Reads the file and parses it with `parse`, which throws if the contents are invalid. */
export async function readFlagFile<T>(
  flag: string,
  path: string,
  parse: (text: string) => T | Promise<T>,
  read: ReadText = readSettingsText,
): Promise<T> {
  try {
    return await parse(await read(path));
  } catch (error) {
    throw flagFileError(flag, path, error);
  }
}

export function flagFileError(flag: string, path: string, error: unknown): UsageError {
  const reason = errorMessage(error);
  // System errors already include the path.
  return new UsageError(`--${flag}${reason.includes(path) ? '' : ` ${path}`}: ${reason}`);
}

export const readFlagFileText = (flag: string, path: string): Promise<string> =>
  readFlagFile(flag, path, (text) => text);
