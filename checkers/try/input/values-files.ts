// Helm runs several times, but a values file may be a pipe that can be read only once. So each local
// values file is read once, and Helm gets a copy.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isUrl } from '../../repository/model/project-format.ts';
import { readInputFile, readInputStream } from '../../../runtime/files/read-input.ts';
import type { TryOptions } from '../types.ts';

/** Returns the values of an option that takes one string or several. */
export const listOf = (value: string | readonly string[] = []): string[] => [value].flat();

/** Returns the files that options name. Helm splits each value at commas. */
export const valuesFilesOf = (...options: TryOptions['values'][]): string[] =>
  options.flatMap((option) => listOf(option)).flatMap((value) => value.split(','));

export const isStandardInput = (file: string): boolean => file === '-' || file === '/dev/stdin';

/** Returns the path of each copy, by the name that the user has given. */
export async function copyValuesFiles(
  { values, upgradeValues }: TryOptions,
  directory: string,
): Promise<ReadonlyMap<string, string>> {
  const copies = new Map<string, string>();
  for (const file of new Set(valuesFilesOf(values, upgradeValues))) {
    if (isUrl(file)) continue;
    const copy = join(directory, `values-${copies.size}.yaml`);
    const content = isStandardInput(file)
      ? await readInputStream(process.stdin, 'standard input')
      : readInputFile(file);
    await writeFile(copy, content);
    copies.set(file, copy);
  }
  return copies;
}
