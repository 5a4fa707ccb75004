// Reloads files while the server runs. It polls, because file system notifications miss the symlink
// swap that updates a mounted volume.
import { readFile } from 'node:fs/promises';
import { sleep, type Clock } from '../../runtime/time/clock.js';
import { decodeText } from '../../apiserver/apimachinery/text-encoding.js';
import type { Log } from './logger.js';

const pollIntervalMs = 5_000;

export interface FileWatchOptions<T> {
  readonly paths: readonly string[];
  /** The flag that names the files. */
  readonly flag: string;
  readonly log: Log;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Parses the new contents. If it throws, the previous value stays in use. */
  readonly read: (contents: readonly string[]) => Promise<T> | T;
  readonly onChange: (value: T) => void;
}

/**
 * Thrown by `read` if the files are valid but a dependency is unavailable. The reload is retried.
 */
export class RetryableReloadError extends Error {}

/**
 * Polls until the signal aborts.
 * @param contentsInUse The contents that are currently in use.
 */
export async function watchFiles<T>(
  options: FileWatchOptions<T>,
  contentsInUse: readonly string[],
): Promise<void> {
  const { paths, flag, clock, signal, log, read, onChange } = options;
  const fields = { flag, file: paths.join(', ') };
  let lastContents: readonly string[] | undefined = contentsInUse;
  let failedReads = 0;
  for (;;) {
    await sleep(clock, pollIntervalMs, signal);
    if (signal.aborted) return;
    const contents = await readFiles(paths).catch((error: unknown) => {
      // A file that is being replaced can be missing once.
      if (++failedReads === 2) log('failed to reload file', fields, error);
      return undefined;
    });
    if (contents !== undefined) failedReads = 0;
    // A file that is missing or being replaced does not affect the value in use.
    if (contents === undefined || contents.every((text, index) => text === lastContents?.[index]))
      continue;
    lastContents = contents;
    try {
      onChange(await read(contents));
      log('file reloaded', fields);
    } catch (error) {
      log('failed to reload file', fields, error);
      if (error instanceof RetryableReloadError) lastContents = undefined;
    }
  }
}

export const readFiles = (paths: readonly string[]): Promise<string[]> =>
  Promise.all(paths.map(async (path) => decodeText(await readFile(path))));
