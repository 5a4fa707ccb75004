// Removes a temporary directory in which the controller or the programs of Pods have written.
import { chmodSync, readdirSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../runtime/text/error-message.ts';

/** A synchronous removal would hold up all other runs, so that is only the fallback. */
export async function removeRunDirectory(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true }).catch(() => {
    removeDirectory(path);
  });
}

/** It is synchronous and never throws, because it also runs while the process exits. */
export function removeDirectory(path: string, onFailure?: (message: string) => void): void {
  const remove = (): void => {
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  };
  try {
    try {
      remove();
    } catch {
      // Only root can empty a read-only directory, such as a snapshot or Go's module cache.
      makeWritable(path);
      remove();
    }
  } catch (error) {
    onFailure?.(`cannot remove ${path}: ${errorMessage(error)}`);
  }
}

/** It does not follow links, because they may lead to the user's own directories. */
function makeWritable(directory: string): void {
  chmodSync(directory, 0o700);
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isDirectory()) makeWritable(join(directory, entry.name));
}
