// Does the work of `helm dependency build` in a temporary copy of a chart. That command itself would
// write to the project, refresh all of the user's repositories, and contact any URL.
// https://helm.sh/docs/topics/charts/#chart-dependencies
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { ChartProvider, CompleteChart, OutdatedDependency } from '../model/chart.ts';
import { isArchive } from '../model/project-format.ts';
import {
  dependenciesOf,
  findLockedVersion,
  getText,
  hasLockFile,
  listSubcharts,
  positionOfDependency,
  readYamlOrEmpty,
  type ChartDependency,
  type Subchart,
} from './chart-dependencies.ts';
import { isInside } from '../files/root.ts';
import { copyChart, readHelmIgnore } from './chart-files.ts';
import { ChartUnavailable, isInRange, parseVersion } from './remote-chart.ts';

export interface DependencyContext {
  readonly charts: ChartProvider;
  /** A directory for temporary files. */
  readonly directory: string;
  /** Throws if the directory of a `file://` dependency must not be read. */
  readonly confine?: (directory: string) => void;
  /** Whether a file is absent from a fresh clone. */
  readonly isLocalOnly?: ((file: string) => boolean) | undefined;
  /** Whether an empty chart takes the place of a missing dependency. */
  readonly omitsMissing?: boolean;
}

export const unchanged = (path: string): CompleteChart => ({
  path,
  dependencies: [],
  outdated: [],
});

export class MissingDependency extends ChartUnavailable {
  /** The dependency's line in Chart.yaml. */
  readonly position: FilePosition;

  constructor(dependency: ChartDependency, cause: ChartUnavailable) {
    super(`its dependency ${dependency.name} is missing: ${cause.message}`, cause);
    this.position = positionOfDependency(dependency);
  }
}

/** A dependency's name becomes a file name in `charts/`, so it must not be a path such as `../x`. */
const safeFileName = /^\w[\w.-]*$/;

/** Helm's output names a subchart by its alias, so the subchart's directory in the copy does too. */
const addedNameOf = ({ name, alias }: ChartDependency, index: number): string =>
  `${safeFileName.test(alias) ? alias : name}-added-${index}`;

/** Removes from a path in the copy, or from Helm's error, the suffix that an added subchart has. */
export const withoutAddedSuffix = (text: string): string => text.replaceAll(/-added-\d+\b/g, '');

/** Returns the version in Chart.lock, unless Chart.yaml has moved on since the lock was written. */
function wantedVersionOf(dependency: ChartDependency): string {
  const isCurrent = (version: string): boolean => isInRange(version, dependency.version);
  return findLockedVersion(dependency, isCurrent) ?? dependency.version;
}

/** Whether an entry of `charts/` may be what `helm dependency build` would put there. */
export const provides = ({ name, version }: Subchart, dependency: ChartDependency): boolean =>
  name === dependency.name &&
  (parseVersion(version).type !== 'exact' || isInRange(version, wantedVersionOf(dependency)));

/**
 * @param parents The real paths of the charts that depend on this one.
 * @throws MissingDependency
 */
export async function addDependencies(
  chart: string,
  context: DependencyContext,
  parents: readonly string[] = [],
): Promise<CompleteChart> {
  const subcharts = listSubcharts(chart);
  const declared = dependenciesOf(chart);
  const chain = [...parents, await realpath(chart)];
  const added: { dependency: ChartDependency; found: CompleteChart }[] = [];
  const outdated: OutdatedDependency[] = [];
  // Helm reads the name inside an archive, so one with an unknown file name may be any dependency.
  const hasUnknownArchive = subcharts.some(
    ({ path, name }) => isArchive(path) && !declared.some((it) => it.name === name),
  );
  // An ignored archive of a local dependency is left from an earlier build, and may have its old text.
  const isLeftover = ({ path, name }: Subchart): boolean =>
    isArchive(path) &&
    declared.some((it) => it.name === name && it.directory !== undefined) &&
    context.isLocalOnly?.(path) === true;
  const isCurrent = (subchart: Subchart, dependency: ChartDependency): boolean =>
    provides(subchart, dependency) && !isLeftover(subchart);
  for (const dependency of declared) {
    const { name } = dependency;
    const present = subcharts.filter((it) => it.name === name);
    // A directory in `charts/` is the project's own code, whatever its version.
    if (present.some((it) => isCurrent(it, dependency) || !isArchive(it.path))) continue;
    try {
      added.push({ dependency, found: await findDependency(dependency, context, chain) });
      const description = describeRefusal(dependency);
      if (description !== undefined)
        outdated.push({ description, position: positionOfDependency(dependency), isRefused: true });
    } catch (error) {
      if (!(error instanceof ChartUnavailable)) throw error;
      const missing =
        error instanceof MissingDependency ? error : new MissingDependency(dependency, error);
      // Helm installs whichever version is in `charts/`.
      if (present.length > 0) outdated.push(describeOutdatedArchive(dependency, missing));
      else if (!hasUnknownArchive)
        added.push({ dependency, found: await omit(dependency, missing, context) });
    }
  }
  if (added.length === 0) return { ...unchanged(chart), outdated };

  const copy = await mkdtemp(join(context.directory, 'chart-'));
  await copyChart(chart, copy);
  await mkdir(join(copy, 'charts'), { recursive: true });
  const isOutdated = (subchart: Subchart): boolean =>
    added.some(({ dependency }) => dependency.name === subchart.name) &&
    !declared.some((dependency) => isCurrent(subchart, dependency));
  for (const { path } of subcharts.filter(isOutdated))
    await rm(join(copy, 'charts', basename(path)), { recursive: true, force: true });
  // Two aliases of one chart share a subchart, unless their versions differ.
  for (const [index, { dependency, found }] of added.entries()) {
    const isRepeat = added.slice(0, index).some((it) => it.found.path === found.path);
    if (isRepeat) continue;
    const target = join(copy, 'charts', addedNameOf(dependency, index));
    if (isArchive(found.path)) await copyChart(found.path, `${target}.tgz`);
    else await copyChart(found.path, target, readHelmIgnore(found.path));
  }
  return {
    path: copy,
    dependencies: added.flatMap(({ found }) => found.dependencies),
    outdated: [...outdated, ...added.flatMap(({ found }) => found.outdated)],
    omitted: added.flatMap(({ found }) => found.omitted ?? []),
  };
}

/** Resolves to an empty chart. @throws MissingDependency unless the context permits that. */
async function omit(
  dependency: ChartDependency,
  missing: MissingDependency,
  context: DependencyContext,
): Promise<CompleteChart> {
  const { name, condition, directory, repository } = dependency;
  if (context.omitsMissing !== true || missing.isUnpublished || !safeFileName.test(name))
    throw missing;
  const path = await mkdtemp(join(context.directory, 'chart-'));
  await writeFile(
    join(path, 'Chart.yaml'),
    JSON.stringify({ apiVersion: 'v2', name, version: '0.0.0' }),
  );
  const description = `${refusalOf(name)}: ${repository} does not exist`;
  const isRefused = directory !== undefined && !existsSync(directory);
  return {
    ...unchanged(path),
    outdated: isRefused ? [{ description, position: missing.position, isRefused }] : [],
    omitted: [{ reason: missing.message, condition }],
  };
}

const refusalOf = (name: string): string =>
  `the dependency ${name}, which helm dependency build refuses`;

function describeOutdatedArchive(
  { name, version, repository }: ChartDependency,
  { message, position, isUnpublished }: MissingDependency,
): OutdatedDependency {
  const reason =
    repository === ''
      ? `its dependency ${name} has no repository from which to pull ${version}`
      : message;
  return {
    description: `an outdated archive in charts/, because ${reason}`,
    position,
    isUnpublished,
  };
}

/** Says why `helm dependency build` would refuse a dependency that has been found. */
function describeRefusal(dependency: ChartDependency): string | undefined {
  const { name, version: range, directory } = dependency;
  const refused = refusalOf(name);
  // With a lock file, Helm does not parse the range.
  if (directory !== undefined && range === '')
    return hasLockFile(dependency) ? undefined : `${refused}: its entry needs a version`;
  const local = directory && getText(readYamlOrEmpty(join(directory, 'Chart.yaml')), 'version');
  if (local !== undefined && parseVersion(local).type === 'exact' && !isInRange(local, range))
    return `${refused}: its version ${local} is not in the range ${range}`;
  const locked = findLockedVersion(dependency, (it) => it === range || isInRange(it, range));
  if (locked !== undefined || !hasLockFile(dependency)) return undefined;
  return `${refused}: the lock file does not have ${range}; run: helm dependency update`;
}

/** @throws ChartUnavailable */
async function findDependency(
  dependency: ChartDependency,
  context: DependencyContext,
  parents: readonly string[],
): Promise<CompleteChart> {
  const { name, directory } = dependency;
  if (!safeFileName.test(name)) throw new ChartUnavailable('that is not the name of a chart');
  if (directory === undefined) {
    const repository = await findRepository(dependency, context.charts);
    const version = parseVersion(wantedVersionOf(dependency));
    const pulled = await context.charts.resolve({ repository, name, version });
    return { path: pulled.archive, dependencies: [pulled], outdated: [] };
  }
  if (!existsSync(join(directory, 'Chart.yaml')))
    throw new ChartUnavailable(`${dependency.repository} has no Chart.yaml`);
  context.confine?.(directory);
  const realDirectory = await realpath(directory);
  if (parents.includes(realDirectory)) throw new ChartUnavailable('its dependencies form a cycle');
  if (isInside(realDirectory, context.directory))
    throw new ChartUnavailable(`${dependency.repository} contains the temporary directory`);
  const complete = await addDependencies(directory, context, parents);
  // The condition of a nested dependency is no path in the parent's values.
  const { condition } = dependency;
  return { ...complete, omitted: (complete.omitted ?? []).map((it) => ({ ...it, condition })) };
}

/** `@NAME` and `alias:NAME` stand for a repository of `helm repo add`. */
async function findRepository({ repository }: ChartDependency, charts: ChartProvider) {
  if (repository === '') throw new ChartUnavailable('it has no repository, and is not in charts/');
  const alias = /^(?:@|alias:)(.*)/.exec(repository)?.[1];
  const url = alias === undefined ? repository : await charts.findRepositoryUrl(alias);
  if (url !== undefined) return url;
  throw new ChartUnavailable(`Helm has no repository ${repository}; add it with: helm repo add`);
}
