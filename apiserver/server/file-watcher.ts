// A file whose changes take effect while the server runs. It is looked at every few seconds: what announces changes misses those of
// mounted volumes, where a link is turned to another folder.
import { readFile } from 'node:fs/promises';
import { pause, type Clock } from '../../store/index.js';
import { decodeText } from '../apimachinery/text-encoding.js';
import type { Log } from './logger.js';

const lookEveryMs = 5_000;

export interface FollowedFiles<T> {
  readonly paths: readonly string[];
  /** That names them. */
  readonly flag: string;
  readonly log: Log;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Of what the files hold now. Rejects for what cannot be used: what was used before stays in use. */
  readonly read: (contents: readonly string[]) => Promise<T> | T;
  readonly changed: (value: T) => void;
}

/** Thrown by `read`: there is nothing wrong with the files, but with their surroundings. They are read again until they can be used. */
export class NotUsableYet extends Error {}

/** Ends with the signal. `known`: what the files held when they were last used. */
export async function followFiles<T>(
  followed: FollowedFiles<T>,
  known: readonly string[],
): Promise<void> {
  const { paths, flag, clock, signal, log, read, changed } = followed;
  const fields = { flag, file: paths.join(', ') };
  let last: readonly string[] | undefined = known;
  for (;;) {
    await pause(clock, lookEveryMs, signal);
    if (signal.aborted) return;
    const contents = await readFiles(paths).catch(() => undefined);
    // Being replaced; or gone, which changes nothing for who has read it.
    if (contents === undefined || contents.every((text, at) => text === last?.[at])) continue;
    last = contents;
    try {
      changed(await read(contents));
      log('changed file is in use', fields);
    } catch (error) {
      log('changed file cannot be used', fields, error);
      if (error instanceof NotUsableYet) last = undefined;
    }
  }
}

export const readFiles = (paths: readonly string[]): Promise<string[]> =>
  Promise.all(paths.map(async (path) => decodeText(await readFile(path))));
