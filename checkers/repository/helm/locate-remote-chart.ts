// Resolves a chart of a Helm repository or an OCI registry to a local archive.
import type { PulledChart, RemoteChart } from '../model/chart.ts';
import { MissingDependency } from './dependencies.ts';
import { ChartUnavailable } from './remote-chart.ts';
import type { ProjectContext } from '../model/delivery.ts';
import { LacksDependency, NotDownloaded, NotPublished } from '../model/not-rendered.ts';
import type { Location } from '../model/source-resolver.ts';

/** Turns `ChartUnavailable` into the error that the readers of Flux and Argo CD objects throw. */
export function rethrowAsNotRendered(error: unknown): never {
  if (!(error instanceof ChartUnavailable)) throw error;
  const position = error instanceof MissingDependency ? error.position : undefined;
  if (error.isUnpublished) throw new NotPublished(error.message, position);
  throw new (error instanceof MissingDependency ? LacksDependency : NotDownloaded)(error.message);
}

/** @throws NotRendered */
export async function locateRemoteChart(
  chart: RemoteChart,
  { charts }: ProjectContext,
): Promise<Location & { readonly pulled: PulledChart }> {
  const pulled = await charts.resolve(chart).catch(rethrowAsNotRendered);
  return { path: pulled.archive, assumedUrl: undefined, pulled };
}
