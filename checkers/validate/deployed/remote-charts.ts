// Provides remote charts, from the cache that `validate` shares with `try`. Without --download,
// --download-from or --chart-cache, the cache is not read either, so that a verdict does not depend
// on an earlier run.
import { hasPlaceholder } from '../../../client/diagnostics/problem.js';
import { systemClock } from '../../../runtime/clock.js';
import { ChartStore } from '../../repository/downloads/chart-store.js';
import type { DownloadSettings } from '../../repository/downloads/download-options.js';
import {
  ChartNotPulled,
  ChartUnavailable,
  describeChart,
} from '../../repository/helm/remote-chart.js';
import type { ChartProvider } from '../../repository/model/chart.js';
import { hasHiddenValue } from '../../repository/model/hidden-values.js';
import { usesRemoteCharts, type Run } from '../prepare-run.js';
import type { DeployedResults } from './deployed-results.js';

const pullTimeoutMs = 120_000;

export const noRemoteCharts: ChartProvider = {
  resolve: (chart) =>
    Promise.reject(new ChartUnavailable(`the chart ${describeChart(chart)} is remote`)),
  findRepositoryUrl: (alias) => Promise.resolve(`@${alias}`),
};

/**
 * Returns the run's provider. A failed download goes into the report's `errors`, and is not a
 * finding.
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
      if (hasPlaceholder(name) || hasHiddenValue(name))
        throw new ChartUnavailable(`the chart ${name} has an unknown variable`);
      const pulled = await store.resolve(chart).catch((error: unknown) => {
        if (error instanceof ChartNotPulled) errors.add(error.message);
        throw error;
      });
      if (pulled.refreshFailure !== undefined)
        warnings.add(`used ${pulled.description}: ${pulled.refreshFailure}`);
      return pulled;
    },
  };
}
