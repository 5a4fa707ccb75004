// Provides the charts that are not in the repository, such as that of a HelmRelease whose source is
// a HelmRepository. They are downloaded into a cache that `validate` shares with `try`.
//
// The user must ask for remote charts with --download, --download-from or --chart-cache. Without
// those flags, the cache is not read either, so that a verdict does not depend on an earlier run.
import { hasPlaceholder } from '../../../client/diagnostics/problem.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { ChartStore } from '../../repository/downloads/chart-store.ts';
import type { DownloadSettings } from '../../repository/downloads/download-options.ts';
import {
  ChartNotPulled,
  ChartUnavailable,
  describeChart,
} from '../../repository/helm/remote-chart.ts';
import type { ChartProvider } from '../../repository/model/chart.ts';
import { hasHiddenValue } from '../../repository/model/hidden-values.ts';
import { usesRemoteCharts, type Run } from '../prepare-run.ts';
import type { DeployedResults } from './deployed-results.ts';

const pullTimeoutMs = 120_000;

/**
 * Refuses each chart, so that the report lists its release as not checked. It leaves a repository
 * alias, as in `repository: "@bitnami"` of a Chart.yaml, unresolved.
 */
export const noRemoteCharts: ChartProvider = {
  resolve: (chart) =>
    Promise.reject(new ChartUnavailable(`the chart ${describeChart(chart)} is remote`)),
  findRepositoryUrl: (alias) => Promise.resolve(`@${alias}`),
};

/**
 * Returns the provider of remote charts for a run. A failed download is no mistake in the user's
 * files, so it is added to the run's `errors`, and not to its findings.
 */
export function openRemoteCharts(
  run: Run,
  { directory, errors, warnings }: DeployedResults,
): ChartProvider {
  if (!usesRemoteCharts(run)) return noRemoteCharts;
  const settings: DownloadSettings = {
    ...run.options,
    downloadPrefixes: run.settings.downloadFrom,
    startedAtMs: systemClock.now(),
    timeoutMs: pullTimeoutMs,
    log: (line) => run.onProgress?.(line),
  };
  const store = new ChartStore(settings, directory);
  return {
    findRepositoryUrl: (alias) => store.findRepositoryUrl(alias),
    resolve: async (chart) => {
      const name = describeChart(chart);
      // In `version: ${WEB_VERSION}`, the variable may be undefined or encrypted.
      if (hasPlaceholder(name) || hasHiddenValue(name))
        throw new ChartUnavailable(`the chart ${name} has an unknown variable`);
      const pulled = await store.resolve(chart).catch((error: unknown) => {
        if (error instanceof ChartNotPulled) errors.add(error.message);
        throw error;
      });
      // The cached chart is used, although the check for a newer one has failed.
      if (pulled.refreshFailure !== undefined)
        warnings.add(`used ${pulled.description}: ${pulled.refreshFailure}`);
      return pulled;
    },
  };
}
