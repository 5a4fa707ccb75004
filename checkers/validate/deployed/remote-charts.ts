// Gives `validate` the remote charts of `try`'s store. Without a flag, not even the cache is read, so
// that a verdict does not depend on what another run has left there.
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

/** A failed pull is an error of the run, and not a mistake of the repository. */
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
