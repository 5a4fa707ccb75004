// Writes a file under a temporary name and then renames it, so that its path only ever holds
// complete, durable contents.
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncIfPossible } from './sync-path.ts';

export type FileContents = string | AsyncIterable<Uint8Array>;

export interface ReplaceOptions {
  /** The permissions before the umask. The default is 0o666. */
  readonly mode?: number | undefined;
  /** Reads the complete temporary file. If it rejects, nothing is replaced. */
  readonly verify?: ((path: string) => Promise<void>) | undefined;
}

/** A temporary file is named `PATH.RANDOM.part`, so that concurrent writers never share one. */
export const partSuffix = '.part';

const partialFiles = new Set<string>();

/** The caller must know that `path` is its own to replace. A link is replaced, not followed. */
export async function replaceFile(
  path: string,
  contents: FileContents,
  { mode, verify }: ReplaceOptions = {},
): Promise<void> {
  const partial = `${path}.${randomBytes(4).toString('hex')}${partSuffix}`;
  const file = await open(partial, 'wx', mode);
  partialFiles.add(partial);
  try {
    try {
      await writeFile(file, contents);
      await file.sync();
    } finally {
      await file.close();
    }
    await verify?.(partial);
    await rename(partial, path);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  } finally {
    partialFiles.delete(partial);
  }
  syncIfPossible(dirname(path));
}

/** Deletes the temporary files of the writes in progress, before a signal ends the process. */
export function removePartialFiles(): void {
  for (const path of partialFiles) rmSync(path, { force: true });
}
