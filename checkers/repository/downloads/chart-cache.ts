// The directory of --chart-cache, which several processes may use at once. Each chart URL has a
// directory, such as `web-3f9a1c20d4e5b6a7`, with these files:
//
//   KEY.SHA256.tgz   An archive. KEY is its version, or the digest or tag by which it was pulled.
//   HASH.json        The KEY to which a range or a tag last resolved, and when.
//   HASH.lock        Exists while a process pulls that version.
//
// A file gets its name by a rename, so an interrupted process leaves nothing incomplete.
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import compareLoose from 'semver/functions/compare-loose.js';
import { systemClock } from '../../../runtime/time/clock.ts';
import { isRecord } from '../../../runtime/options/fields.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { chartUrlOf, isInRange } from '../helm/remote-chart.ts';
import type { RemoteChart } from '../model/chart.ts';

const lockPollMs = 100;
const lockRefreshMs = 1000;
/** A lock that has not been refreshed for this long belongs to a process that was killed. */
const maxLockAgeMs = 10_000;

const sha256 = (content: string | Buffer): string =>
  createHash('sha256').update(content).digest('hex');
const shortHash = (text: string): string => sha256(text).slice(0, 16);
const toFileName = (text: string): string => text.replace(/[^\w.+-]/g, '-');

/** Helm takes `v1.2.3` and `1.2.3` for the same version. */
const keyOfVersion = (version: string): string => toFileName(version.replace(/^v/, ''));

interface Resolution {
  readonly key: string;
  readonly resolvedAtMs: number;
}

/** The cache's entries for one requested version of one chart. */
export class ChartCache {
  readonly #chart: RemoteChart;
  readonly #directory: string;
  /** The path of the request's `.json` and `.lock` files, without the extension. */
  readonly #requestPath: string;

  constructor(root: string, chart: RemoteChart) {
    this.#chart = chart;
    const name = toFileName(chart.name).slice(0, 60);
    this.#directory = join(root, `${name}-${shortHash(chartUrlOf(chart))}`);
    this.#requestPath = join(this.#directory, shortHash(JSON.stringify(chart.version)));
  }

  /** Resolves to the archive that needs no request: a pinned one, or one resolved since `sinceMs`. */
  async findCurrent(sinceMs: number): Promise<string | undefined> {
    const { type, text } = this.#chart.version;
    if (type === 'exact' || type === 'digest') return this.#findIntact(this.#keyFor(text));
    const resolution = await this.#readResolution();
    const isCurrent = resolution !== undefined && resolution.resolvedAtMs >= sinceMs;
    return isCurrent ? this.#findIntact(resolution.key) : undefined;
  }

  /** Whether this very request has been answered before, and not only one with another spelling. */
  async hasResolved(): Promise<boolean> {
    return (await this.#readResolution()) !== undefined;
  }

  /** Resolves to the best archive for a range or a tag, whose repository may have a newer one. */
  async findBest(): Promise<string | undefined> {
    const { type, text } = this.#chart.version;
    const keys = (await this.#listArchives()).map(({ key }) => key);
    const inRange = type === 'range' ? keys.filter((key) => isInRange(key, text)) : [];
    const lastKey = (await this.#readResolution())?.key ?? [];
    for (const key of inRange.sort(compareLoose).reverse().concat(lastKey)) {
      const archive = await this.#findIntact(key);
      if (archive !== undefined) return archive;
    }
    return undefined;
  }

  /** Stores the archive that the request has resolved to, and resolves to its path. */
  async add(content: Buffer, chartVersion: string): Promise<string> {
    const key = this.#keyFor(chartVersion);
    const archive = join(this.#directory, `${key}.${sha256(content)}.tgz`);
    await this.#writeByRename(archive, content);
    const resolution: Resolution = { key, resolvedAtMs: systemClock.now() };
    await this.#writeByRename(`${this.#requestPath}.json`, JSON.stringify(resolution));
    return archive;
  }

  /**
   * Runs `pull` when no other process pulls the same version, or after `maxWaitMs`. The lock only
   * saves requests, so it does no harm if two processes take over an abandoned one.
   */
  async withLock<T>(
    pull: () => Promise<T>,
    { maxWaitMs, signal }: { maxWaitMs: number; signal: AbortSignal | undefined },
  ): Promise<T> {
    const lock = `${this.#requestPath}.lock`;
    await mkdir(this.#directory, { recursive: true });
    const deadlineMs = systemClock.now() + maxWaitMs;
    while (!(await tryToLock(lock)) && systemClock.now() < deadlineMs) {
      await delay(lockPollMs);
      signal?.throwIfAborted();
    }
    const refresh = (): void => {
      const seconds = systemClock.now() / 1000;
      void utimes(lock, seconds, seconds).catch(() => undefined);
      stopRefreshing = systemClock.after(lockRefreshMs, refresh);
    };
    let stopRefreshing = systemClock.after(lockRefreshMs, refresh);
    try {
      return await pull();
    } finally {
      stopRefreshing();
      await rm(lock, { force: true });
    }
  }

  /** A chart that was pulled by a digest or a tag may differ from the release with its version. */
  #keyFor(chartVersion: string): string {
    const { type, text } = this.#chart.version;
    if (type === 'digest' || type === 'tag') return toFileName(`${type}-${text}`);
    return keyOfVersion(type === 'exact' ? text : chartVersion);
  }

  async #listArchives(): Promise<{ path: string; key: string; digest: string }[]> {
    const names = await readdir(this.#directory).catch(() => []);
    return names.flatMap((name) => {
      const [, key, digest = ''] = /^(.+)\.([\da-f]{64})\.tgz$/.exec(name) ?? [];
      return key === undefined ? [] : { path: join(this.#directory, name), key, digest };
    });
  }

  /** A tag that has moved, or a version that was published again, has several. The newest wins. */
  async #findIntact(key: string): Promise<string | undefined> {
    const intact = [];
    for (const { path, digest } of (await this.#listArchives()).filter((it) => it.key === key)) {
      const content = await readFile(path).catch(() => '');
      if (sha256(content) === digest) intact.push({ path, timeMs: (await stat(path)).mtimeMs });
    }
    return intact.sort((a, b) => b.timeMs - a.timeMs)[0]?.path;
  }

  async #readResolution(): Promise<Resolution | undefined> {
    const text = await readFile(`${this.#requestPath}.json`, 'utf8').catch(() => '');
    const value = fallBackOnError<unknown>(undefined, () => JSON.parse(text));
    if (!isRecord(value)) return undefined;
    return { key: String(value['key']), resolvedAtMs: Number(value['resolvedAtMs']) };
  }

  async #writeByRename(file: string, content: string | Buffer): Promise<void> {
    const temporary = join(this.#directory, `${randomUUID()}.tmp`);
    try {
      await writeFile(temporary, content);
      await rename(temporary, file);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}

async function tryToLock(lock: string): Promise<boolean> {
  const stats = await stat(lock).catch(() => undefined);
  if (stats !== undefined && systemClock.now() - stats.mtimeMs > maxLockAgeMs)
    await rm(lock, { force: true });
  try {
    await writeFile(lock, '', { flag: 'wx' });
    return true;
  } catch (error) {
    if (isRecord(error) && error['code'] === 'EEXIST') return false;
    throw error;
  }
}
