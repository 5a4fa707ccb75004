// Reloads certificates, keys and configuration files while the server runs. It polls, because file
// system notifications miss the symlink swap that updates a mounted volume.
import { stat } from 'node:fs/promises';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { readSettingsText, type ReadText } from '../../apiserver/apimachinery/settings-text.ts';
import type { CertificateSource } from './certs/certificate-source.ts';
import { warnOfValidity } from './certs/warn-of-validity.ts';
import type { Log } from './logger.ts';

const pollIntervalMs = 5_000;

export interface ReloadDeps {
  readonly log: Log;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Code that uses certificates adds a source, from which the metric of their expiry is computed. */
  readonly certificateSources?: CertificateSource[] | undefined;
}

export interface LoadOptions<T> {
  /** The flag that names the files. */
  readonly flag: string;
  /**
   * Builds the value from the files that it reads through `read`, which are then watched. If a
   * reload throws, the previous value stays in use.
   */
  readonly load: (read: ReadText) => Promise<T>;
  /** Called after each successful reload. */
  readonly onChange?: (value: T) => void;
}

/** Thrown by a reload if the files are valid but a dependency is unavailable. It is retried. */
export class RetryableReloadError extends Error {}

/** The text of each file by its path, or undefined for a file that could not be read. */
type Contents = Map<string, string | undefined>;

/**
 * Loads a value now, and again whenever one of its files changes, until the signal aborts. Returns
 * a getter for the value in use. Rejects if the first load does.
 */
export async function loadAndWatch<T>(options: LoadOptions<T>, deps: ReloadDeps): Promise<() => T> {
  const contents: Contents = new Map();
  let current: T = await options.load(recordInto(contents, readSettingsText));
  const onChange = (value: T): void => {
    current = value;
    options.onChange?.(value);
  };
  if (contents.size > 0) void poll({ ...options, onChange }, deps, contents);
  return () => current;
}

export interface FileWatchOptions<T> extends ReloadDeps, Omit<LoadOptions<T>, 'load'> {
  readonly paths: readonly string[];
  /** Parses the new contents. If it throws, the previous value stays in use. */
  readonly read: (contents: readonly string[]) => Promise<T> | T;
}

/** As `loadAndWatch`, for files that the caller has already loaded with the contents `inUse`. */
export function watchFiles<T>(
  options: FileWatchOptions<T>,
  inUse: readonly string[],
): Promise<void> {
  const { paths, read: parse } = options;
  const load = async (read: ReadText): Promise<T> => parse(await Promise.all(paths.map(read)));
  const contents = new Map(paths.map((path, index) => [path, inUse[index]]));
  return poll({ ...options, load }, options, contents);
}

async function poll<T>(
  { flag, load, onChange }: LoadOptions<T>,
  { clock, signal, log }: ReloadDeps,
  first: Contents,
): Promise<void> {
  // A pipe can be read only once, so it keeps its first contents.
  const read: ReadText = async (path) =>
    (await stat(path)).isFile() ? readSettingsText(path) : (first.get(path) ?? rejectPipe(path));
  const checkDates = (contents: Contents): void => {
    for (const [path, text = ''] of contents) warnOfValidity(flag, path, text, log);
  };
  checkDates(first);
  let attempted = first;
  let mustRetry = false;
  let wasMissing = false;
  for (;;) {
    await sleep(clock, pollIntervalMs, signal);
    if (signal.aborted) return;
    const paths = [...attempted.keys()];
    const texts = await Promise.all(paths.map((path) => read(path).catch(() => undefined)));
    const hasChanged = paths.some((path, index) => texts[index] !== attempted.get(path));
    // A file that is being replaced can be missing once.
    const isNewlyMissing: boolean = texts.includes(undefined) && !wasMissing;
    wasMissing = texts.includes(undefined);
    if (isNewlyMissing || !(hasChanged || mustRetry)) continue;
    attempted = new Map();
    mustRetry = false;
    const fields = { flag, file: paths.join(', ') };
    try {
      const value = await load(recordInto(attempted, read));
      onChange?.(value);
      log('file reloaded', fields);
      checkDates(attempted);
    } catch (error) {
      log('failed to reload file', { ...fields, error: errorMessage(error) });
      mustRetry = error instanceof RetryableReloadError;
    }
  }
}

const recordInto =
  (contents: Contents, read: ReadText): ReadText =>
  async (path) => {
    contents.set(path, undefined);
    const text = await read(path);
    contents.set(path, text);
    return text;
  };

function rejectPipe(path: string): never {
  throw new Error(`${path} is not a regular file`);
}

export const readFiles = (paths: readonly string[]): Promise<string[]> =>
  Promise.all(paths.map(readSettingsText));
