// Resolves a remote chart to a local archive: from the cache, or with `helm pull` if a flag allows
// it. The old and the new version of a project share one store, so a range gives both the same chart.
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { isRecord } from '../../../runtime/options/fields.ts';
import { userCacheDir } from '../../../runtime/files/user-cache-dir.ts';
import { readChartMetadata, unpackChart, UnsafeArchive } from '../helm/chart-files.ts';
import type { ChartProvider, PulledChart, RemoteChart } from '../model/chart.ts';
import type { DownloadSettings } from './download-options.ts';
import { ChartCache } from './chart-cache.ts';
import { ChartNotFound, HelmPuller, PullFailure } from './helm-puller.ts';
import { findPermission } from './permission.ts';
import {
  ChartNotPulled,
  ChartUnavailable,
  chartUrlOf,
  describeChart,
} from '../helm/remote-chart.ts';

export class ChartStore implements ChartProvider {
  readonly #settings: DownloadSettings;
  readonly #directory: string;
  readonly #cacheRoot: string;
  readonly #helm: HelmPuller;
  /** Failures stay too, so that a server gets one request for each source and version. */
  readonly #results = new Map<string, Promise<PulledChart>>();

  /** `directory` is for temporary files. */
  constructor(settings: DownloadSettings, directory: string) {
    this.#settings = settings;
    this.#directory = directory;
    this.#cacheRoot = resolve(settings.chartCache ?? join(userCacheDir(), 'frontdesk', 'charts'));
    this.#helm = new HelmPuller(settings, directory);
  }

  /** It may be called repeatedly and concurrently for one chart. @throws ChartUnavailable */
  resolve(chart: RemoteChart): Promise<PulledChart> {
    const key = JSON.stringify([chartUrlOf(chart), chart.version, chart.isInsecure === true]);
    return getOrCompute(this.#results, key, () => this.#findOrPull(chart));
  }

  async findRepositoryUrl(alias: string): Promise<string | undefined> {
    return (await this.#helm.listUserRepositories()).find((it) => it.alias === alias)?.url;
  }

  async #findOrPull(chart: RemoteChart): Promise<PulledChart> {
    const permission = findPermission(chart, this.#settings);
    const cache = new ChartCache(this.#cacheRoot, chart);
    const current = await (permission.type === 'allowed'
      ? this.#findConfirmed(chart, cache)
      : cache.findCurrent(this.#settings.startedAtMs));
    if (current !== undefined) return this.#open(chart, current);
    let failure: string | undefined;
    let reason: string;
    let isUnpublished = false;
    if (permission.type === 'denied') {
      reason = `is not in the cache; ${permission.advice}`;
    } else {
      try {
        return await this.#open(chart, await this.#pull(chart, cache, permission));
      } catch (error) {
        failure = this.#describeFailure(error);
        isUnpublished = error instanceof ChartNotFound;
        reason = `${isUnpublished ? 'does not exist' : 'could not be pulled'}: ${failure}`;
      }
    }
    const best = await cache.findBest();
    if (best === undefined) {
      const message = `the chart ${describeChart(chart)} ${reason}`;
      throw failure === undefined || isUnpublished
        ? new ChartUnavailable(message, { isUnpublished })
        : new ChartNotPulled(message);
    }
    const opened = await this.#open(chart, best);
    return {
      ...opened,
      description: `${opened.description}, as the cache resolves ${chart.version.text}`,
      ...(failure !== undefined && { refreshFailure: failure }),
    };
  }

  /** The cache has one entry for `v1.2.3` and `1.2.3`, of which a registry may have only one as a tag. */
  async #findConfirmed(chart: RemoteChart, cache: ChartCache): Promise<string | undefined> {
    const archive = await cache.findCurrent(this.#settings.startedAtMs);
    const isExactTag = chart.isTag === true && chart.version.type === 'exact';
    if (archive === undefined || !isExactTag || (await cache.hasResolved())) return archive;
    const { version } = await readChartMetadata(await unpackChart(archive, this.#directory));
    return version === chart.version.text ? archive : undefined;
  }

  /** Resolves to the archive in the cache. */
  #pull(chart: RemoteChart, cache: ChartCache, how: { usesPlainHttp: boolean }): Promise<string> {
    const { timeoutMs, signal, log } = this.#settings;
    const pull = async (): Promise<string> => {
      // Another process may have pulled it while this one waited for the lock.
      const current = await this.#findConfirmed(chart, cache);
      if (current !== undefined) return current;
      log(`frontdesk: pulling ${describeChart(chart)}`);
      const archive = await this.#helm.pull(chart, how);
      const { version } = await unpackChart(archive, this.#directory)
        .then(readChartMetadata)
        .catch((cause: unknown) => {
          const reason =
            cause instanceof UnsafeArchive
              ? `is refused: ${cause.reason}`
              : 'is not a complete chart archive';
          throw new PullFailure(`the download ${reason}`, { cause });
        });
      return cache.add(await readFile(archive), version);
    };
    return cache.withLock(pull, { maxWaitMs: timeoutMs, signal });
  }

  /** Rethrows an error that is neither Helm's nor the file system's. */
  #describeFailure(error: unknown): string {
    if (error instanceof PullFailure) return error.message;
    if (!isRecord(error) || error['syscall'] === undefined) throw error;
    return `${errorMessage(error)}; choose another directory with --chart-cache`;
  }

  async #open(chart: RemoteChart, archive: string): Promise<PulledChart> {
    const directory = await unpackChart(archive, this.#directory);
    const { version } = await readChartMetadata(directory);
    return { archive, directory, description: describeChart(chart, version) };
  }
}
