// Copies a chart out of the tag or commit that a delivery names, so that the delivery's values meet
// the templates that will get them. The user cannot edit the copy, so it counts as a pulled chart.
import { mkdir, mkdtemp, realpath, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { isInside } from '../files/root.ts';
import type { PulledChart } from '../model/chart.ts';
import type { DeliveryContext } from '../model/delivery.ts';
import { Pinned } from '../model/not-rendered.ts';
import type { Location } from '../model/source-resolver.ts';
import { GitRepository, type TreeEntry } from '../programs/git.ts';
import { dependenciesOf, listSubcharts } from './chart-dependencies.ts';
import { provides } from './dependencies.ts';

/** Many releases share one chart. */
const copiesByRun = new WeakMap<DeliveryContext['cache'], Map<string, Promise<string>>>();

/** @throws Pinned unless this clone has the revision, and the chart is complete in it. */
export async function locatePinnedChart(
  location: Location,
  context: DeliveryContext,
): Promise<Location & { readonly pulled: PulledChart }> {
  const { path, pinnedTo = '' } = location;
  const description = `${context.repository.describe(path)} at ${pinnedTo}`;
  const copies = getOrCompute(copiesByRun, context.cache, () => new Map());
  const directory = await getOrCompute(copies, `${path} ${pinnedTo}`, () =>
    copyFromGit(path, pinnedTo, context),
  );
  return {
    ...location,
    path: directory,
    pathInWorkTree: path,
    pulled: { archive: directory, directory, description },
  };
}

async function copyFromGit(
  chart: string,
  revision: string,
  context: DeliveryContext,
): Promise<string> {
  // git may be missing, and a shallow clone has no tags.
  const contents = await readFromGit(chart, revision, context.repository.root).catch(() => {
    throw new Pinned(chart);
  });
  const entries = [...contents.keys()];
  const isChart = entries.some(({ path }) => path === join(chart, 'Chart.yaml'));
  if (!isChart || entries.some(({ type }) => type !== 'file')) throw new Pinned(chart);
  const copy = await realpath(await mkdtemp(join(context.directory, 'pinned-')));
  for (const [{ path }, content] of contents) {
    const file = join(copy, relative(chart, path));
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, content);
  }
  const subcharts = listSubcharts(copy);
  const isComplete = dependenciesOf(copy).every((dependency) =>
    subcharts.some((it) => provides(it, dependency)),
  );
  if (!isComplete) throw new Pinned(chart);
  return copy;
}

async function readFromGit(
  directory: string,
  revision: string,
  root: string,
): Promise<Map<TreeEntry, Buffer>> {
  const git = await GitRepository.open(root);
  const entries = await git.listTree(await git.resolveCommit(revision));
  return git.readContents(entries.filter(({ path }) => isInside(directory, path)));
}
