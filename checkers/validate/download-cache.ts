// A disk cache for the downloads of --crds and --schema-location, which makes a check fast and lets
// it work without a network. An entry is a file that is named after the hash of its URL. An empty
// entry records a 404.
//
// A download is cached for a day, and a 404 for an hour. If refreshing an expired entry fails with
// anything but a 404, that entry is used with a warning. The `Download` function does any retries.
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemClock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { HttpStatusError } from '../../runtime/net/download.ts';
import { userCacheDir } from '../../runtime/files/user-cache-dir.ts';

const maxAgeMs = 24 * 3600_000;
/** A 404 expires sooner, so that a schema that has just been published is soon found. */
const maxNotFoundAgeMs = 3600_000;

/** A parser throws this for a response such as an HTML page, which some servers send for a 404. */
export class WrongContentError extends Error {}

/**
 * An editor downloads in the background. Its `Download` function rejects with this error until the
 * file has arrived.
 */
export class DownloadPendingError extends Error {}

export type Download = (url: string) => Promise<Buffer>;

/** Whether the server is unreachable or overloaded. A 404 or 403 concerns only one file. */
export const isOutage = (error: unknown): boolean =>
  !(error instanceof HttpStatusError) || error.isTemporary;

type Parser<T> = (text: string) => T;

interface CacheEntry<T> {
  /** The parsed body, or undefined for a cached 404. */
  readonly value: T | undefined;
  readonly isExpired: boolean;
}

export interface DownloadCacheDeps {
  readonly download: Download;
  readonly onWarning: (message: string) => void;
}

/** An instance serves one run. A body is stored only if its parser accepts it. */
export class DownloadCache {
  readonly #deps: DownloadCacheDeps;
  /** The error of each server that is down, so that the run waits for only one timeout from it. */
  readonly #outages = new Map<string, unknown>();
  #hasPendingDownloads = false;

  constructor(deps: DownloadCacheDeps) {
    this.#deps = deps;
  }

  get hasPendingDownloads(): boolean {
    return this.#hasPendingDownloads;
  }

  /**
   * Reads a file that must exist, such as a URL of --crds. A 404 is an error, and is not cached.
   */
  async get<T>(url: string, parse: Parser<T>): Promise<T> {
    const entry = await readEntry(url, parse);
    if (entry?.value !== undefined && !entry.isExpired) return entry.value;
    try {
      return await this.#refresh(url, parse);
    } catch (error) {
      // An expired copy replaces a failed download, unless the server says that the file is gone.
      if (entry?.value === undefined || isNotFound(error)) throw error;
      this.#warnOfExpiry(url, error);
      return entry.value;
    }
  }

  /**
   * Reads a file that may not exist, such as a kind's schema in a catalog. A 404 yields undefined.
   */
  async find<T>(url: string, parse: Parser<T>): Promise<T | undefined> {
    const entry = await readEntry(url, parse);
    if (entry !== undefined && !entry.isExpired) return entry.value;
    try {
      return await this.#refresh(url, parse);
    } catch (error) {
      if (isNotFound(error)) {
        await writeEntry(url, '');
        return undefined;
      }
      if (error instanceof WrongContentError && entry?.value === undefined) {
        // With no older copy, the response counts as a 404. The entry is written as expired so that
        // the next run tries again, because the response may be a captive portal's login page.
        await writeEntry(url, '', { isExpired: true });
        this.#deps.onWarning(`ignoring a response of ${new URL(url).origin}: ${error.message}`);
        return undefined;
      }
      if (entry === undefined) throw error;
      this.#warnOfExpiry(url, error);
      return entry.value;
    }
  }

  /** Downloads and parses a file, and then stores it. */
  async #refresh<T>(url: string, parse: Parser<T>): Promise<T> {
    const { origin } = new URL(url);
    if (this.#outages.has(origin)) throw this.#outages.get(origin);
    const body = await this.#deps.download(url).catch((error: unknown) => {
      if (error instanceof DownloadPendingError) this.#hasPendingDownloads = true;
      else if (isOutage(error)) this.#outages.set(origin, error);
      throw error;
    });
    const text = new TextDecoder().decode(body);
    const value = parse(text);
    await writeEntry(url, text);
    return value;
  }

  #warnOfExpiry(url: string, error: unknown): void {
    if (error instanceof DownloadPendingError) return;
    this.#deps.onWarning(
      `using expired downloads from ${new URL(url).origin}: ${errorMessage(error)}`,
    );
  }
}

const isNotFound = (error: unknown): boolean =>
  error instanceof HttpStatusError && error.status === 404;

const entryPathOf = (url: string): string =>
  join(userCacheDir(), 'frontdesk', 'schemas', createHash('sha256').update(url).digest('hex'));

async function readEntry<T>(url: string, parse: Parser<T>): Promise<CacheEntry<T> | undefined> {
  try {
    const ageMs = systemClock.now() - (await stat(entryPathOf(url))).mtimeMs;
    const text = await readFile(entryPathOf(url), 'utf8');
    return text === ''
      ? { value: undefined, isExpired: ageMs >= maxNotFoundAgeMs }
      : { value: parse(text), isExpired: ageMs >= maxAgeMs };
  } catch {
    // A missing or damaged entry is downloaded again.
    return undefined;
  }
}

async function writeEntry(url: string, text: string, { isExpired = false } = {}): Promise<void> {
  try {
    const file = entryPathOf(url);
    // The rename keeps a concurrent run from reading a half-written entry.
    const temporary = `${file}.${randomUUID()}`;
    await mkdir(dirname(file), { recursive: true });
    await writeFile(temporary, text, { mode: 0o600 });
    if (isExpired) await utimes(temporary, 0, 0);
    await rename(temporary, file);
  } catch {
    // An unwritable cache only makes the next run slower.
  }
}
