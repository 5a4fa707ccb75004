// Expands projects into cases. With `--each-values 'ci/*'`, `charts/web` gives a case such as
// `charts/web (ci/ha.yaml)` for each file. A project without such files is one case.
import { existsSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { expandGlob } from '../../../runtime/files/glob.ts';
import type { OptionNamer } from '../../option-table.ts';
import { readYamlOrEmpty } from '../../repository/helm/chart-dependencies.ts';
import { listNamedFiles } from '../../repository/kustomize/kustomization-index.ts';
import { chartPathOf, formatOf, isArchive } from '../../repository/model/project-format.ts';
import { readObjects } from '../../repository/files/source-files.ts';
import { chartOptions, resolveOptions, type CaseSettings } from '../input/options.ts';
import { locationOf } from '../../repository/helm/project-inputs.ts';
import { listOf } from '../input/values-files.ts';
import type { TryOptions } from '../types.ts';
import type { SkippedProject, TryRepositoryOptions } from './types.ts';

export type ProjectOptions = TryOptions & Pick<TryRepositoryOptions, 'eachValues'>;

/** Projects that share their options, such as one entry of the configuration file. */
export interface ProjectEntry {
  readonly paths: readonly string[];
  readonly options: ProjectOptions;
  /** The globs that `options.values` was expanded from, relative to the working directory. */
  readonly valuesGlobs?: readonly string[];
}

export interface PlannedCase {
  readonly name: string;
  readonly path: string | undefined;
  readonly valuesFile: string | undefined;
  readonly options: TryOptions;
  readonly settings?: CaseSettings;
}

/** An empty list counts as not given, except for `phases: []`, which asks for only `install`. */
const isGiven = ([option, value]: [string, unknown]): boolean =>
  Array.isArray(value) && option !== 'phases' ? value.length > 0 : value !== undefined;

/** Leaves out the options that are not set, so that they do not replace others in a spread. */
export const onlyGiven = <T extends object>(options: T): Partial<T> =>
  // Safe because the entries are those of `options`.
  Object.fromEntries(Object.entries(options).filter(isGiven)) as Partial<T>;

export const isGlob = (path: string): boolean => /[*?{]/.test(path) && !existsSync(path);

const isChart = (path: string): boolean => formatOf(path) === 'chart';

/** The globs of `eachValues` are relative to a chart's directory, or to the one that holds its archive. */
const valuesBaseOf = (chart: string): string =>
  isArchive(chart) ? dirname(chart) : chartPathOf(chart);

export async function findValuesFiles(project: string, pattern: string): Promise<string[]> {
  if (!isChart(project)) return [];
  const glob = isAbsolute(pattern) ? pattern : join(valuesBaseOf(project), pattern);
  const paths = await expandGlob(glob);
  return paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true);
}

/**
 * Returns the reason to skip a path, if there is one. A glob such as `charts/*` also matches a
 * README, values files, and charts that Helm cannot install. `all` has the paths of all projects.
 */
export function findSkipped(path: string, all: readonly string[]): SkippedProject | undefined {
  if (readYamlOrEmpty(join(chartPathOf(path), 'Chart.yaml'))['type'] === 'library')
    return { path, reason: 'a library chart' };
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  if (!isFile || formatOf(path) !== 'manifests') return undefined;
  if (!/\.(ya?ml|json)$/.test(path) || hasOnlyData(path))
    return { path, reason: 'not a chart, a kustomization or manifests' };
  const owner = all.find((project) => isNamedBy(project, path));
  return owner === undefined ? undefined : { path, reason: `a part of ${owner}` };
}

/** Whether a valid file has maps, of which none has any of the keys that mark an object. */
function hasOnlyData(file: string): boolean {
  const documents = readObjects(file);
  const objectKeys = ['apiVersion', 'kind', 'metadata', 'spec'];
  return documents.length > 0 && !documents.some((it) => objectKeys.some((key) => key in it));
}

/** Whether the project is a kustomization beside the file, and names it as a resource or a patch. */
function isNamedBy(project: string, file: string): boolean {
  const directory = resolve(dirname(file));
  if (resolve(locationOf(project)) !== directory) return false;
  return listNamedFiles(directory).includes(resolve(file));
}

/** @throws UsageError if an option is for charts, and would have no effect on any of the paths. */
export async function rejectUnusedChartOptions(
  paths: readonly string[],
  options: ProjectOptions,
  nameOf: OptionNamer,
): Promise<void> {
  const chartOption = chartOptions.find((option) => option in onlyGiven(options));
  if (chartOption !== undefined && !paths.some(isChart))
    throw new UsageError(`${nameOf(chartOption)} needs a chart as ${nameOf('path')}`, chartOption);
  if (options.phases?.includes('rollback') === true && !paths.some(isChart))
    throw new UsageError(`the phase rollback needs a chart as ${nameOf('path')}`, 'phases');
  for (const pattern of listOf(options.eachValues)) {
    const files = await Promise.all(paths.map((path) => findValuesFiles(path, pattern)));
    if (files.flat().length === 0)
      throw new UsageError(
        `${nameOf('eachValues')} ${JSON.stringify(pattern)} matches no file in any chart; it is relative to the chart's directory`,
        'eachValues',
      );
  }
}

function withoutChartOptions(options: TryOptions): TryOptions {
  const isChartOption = (name: string): boolean => chartOptions.some((option) => option === name);
  const others = Object.fromEntries(
    Object.entries(options).filter(([name]) => !isChartOption(name)),
  );
  // Only a chart can be rolled back. Another project gets the upgrade that this phase implies.
  return {
    ...others,
    phases: options.phases?.map((name) => (name === 'rollback' ? 'upgrade' : name)),
  };
}

/**
 * Resolving throws a UsageError for an invalid option. Its result is not needed until the case
 * runs.
 */
export function rejectInvalidOptions(options: TryOptions, nameOf: OptionNamer): void {
  resolveOptions(options, nameOf);
}

/** @throws UsageError if the options are invalid for this project. */
export async function expandProject(
  path: string,
  { eachValues, ...options }: ProjectOptions,
  nameOf: OptionNamer,
): Promise<PlannedCase[]> {
  // One set of options may cover both charts and other projects, as with `apps/* --set a=1`.
  const isOtherFormat = existsSync(path) && !isChart(path);
  const applicable = isOtherFormat ? withoutChartOptions(options) : options;
  // A project that is given as `kustomize` must not also be given as `path`.
  const projectOptions = options.kustomize === path ? applicable : { ...applicable, path };
  const matches = await Promise.all(listOf(eachValues).map((it) => findValuesFiles(path, it)));
  const cases = [...new Set(matches.flat())].map((valuesFile): PlannedCase => {
    const name = `${path} (${relative(valuesBaseOf(path), valuesFile)})`;
    const values = [...listOf(options.values), valuesFile];
    return { name, path, valuesFile, options: { ...projectOptions, values } };
  });
  if (cases.length === 0)
    cases.push({ name: path, path, valuesFile: undefined, options: projectOptions });
  for (const planned of cases) rejectInvalidOptions(planned.options, nameOf);
  return cases;
}
