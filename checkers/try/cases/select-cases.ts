// Combines the options with .frontdesk.yaml into a list of cases. For example, `charts/web
// --each-values 'ci/*'` gives one case for each file in charts/web/ci. All cases are validated
// before any cluster starts.
//
// The `request` has the caller's options. A `ProjectEntry` has paths that share their settings,
// like an item of the file's `projects`. `nameOf` spells an option as the caller wrote it, for
// errors.
import { existsSync, statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, normalize, relative, resolve } from 'node:path';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { expandGlob } from '../../../runtime/files/glob.ts';
import type { OptionNamer } from '../../option-table.ts';
import { repositoryOptionTable } from '../input/option-table.ts';
import { needsUpgrade, requireOldVersion } from '../input/options.ts';
import { findRepositoryRoot } from '../../repository/files/root.ts';
import { isStandardInput, listOf, valuesFilesOf } from '../input/values-files.ts';
import type { TryOptions } from '../types.ts';
import { settingsFileName } from '../../repository/files/settings-file.ts';
import { isOnlyForValidate, loadClusterConfig, loadConfig, type Config } from './config-file.ts';
import { confineInputs, rejectComma } from '../input/confinement.ts';
import {
  expandProject,
  findSkipped,
  isGlob,
  onlyGiven,
  rejectInvalidOptions,
  rejectUnusedChartOptions,
  type PlannedCase,
  type ProjectEntry,
  type ProjectOptions,
} from './projects.ts';
import type { SkippedProject, TryRepositoryOptions } from './types.ts';

/** The command line can also give a kustomization or a command. */
export type RepositoryRequest = TryRepositoryOptions & Pick<TryOptions, 'kustomize' | 'command'>;

export interface Selection {
  /** Whether the request is for one case, whose report is then shown without a list of cases. */
  readonly isSingle: boolean;
  readonly cases: readonly PlannedCase[];
  readonly skipped: readonly SkippedProject[];
  readonly config: Config | undefined;
  /** Whether the caller has named the projects, so that the repository may have others. */
  readonly hasNamedProjects?: boolean;
  /** The value of --base, which `upgradeFromRef` and `changedSince` then have too. */
  readonly base?: string | undefined;
  /** The git ref that has the old version of each project, from which it is upgraded. */
  readonly upgradeFromRef: string | undefined;
  /** If set, only the projects that have changed since this git ref are run. */
  readonly changedSince: string | undefined;
  readonly onlyChanged: boolean;
  /** The maximum number of cases that run at once. */
  readonly parallel: number;
}

/** Each case takes about 300 MiB. */
const maxDefaultParallel = 8;

const hasPathOrCommand = ({ paths, kustomize, command }: RepositoryRequest): boolean =>
  listOf(paths).length > 0 || kustomize !== undefined || listOf(command).length > 0;

const hasSettingsForTry = (file: string): boolean => existsSync(file) && !isOnlyForValidate(file);

/** The whole default file is read only if the caller has named nothing to try. */
function configFileOf(request: RepositoryRequest): string | undefined {
  if (request.config !== undefined) return request.config;
  const hasInput = hasPathOrCommand(request) || listOf(request.filename).length > 0;
  return !hasInput && hasSettingsForTry(settingsFileName) ? settingsFileName : undefined;
}

/** A project that the caller names is checked against the same cluster as those that the file lists. */
async function loadSettings(request: RepositoryRequest): Promise<Config | undefined> {
  const file = configFileOf(request);
  if (file !== undefined) return loadConfig(file);
  // With a command, the server would call the webhooks among the file's manifests.
  if (listOf(request.command).length > 0) return undefined;
  const nearest = listSettingsDirectories()
    .map((directory) => join(directory, settingsFileName))
    .find(hasSettingsForTry);
  return nearest === undefined ? undefined : loadClusterConfig(nearest);
}

const listSettingsDirectories = (): string[] => [
  '.',
  relative('.', findRepositoryRoot('.') ?? '.'),
];

/** Whether the request is for several cases, as far as that shows without reading a file. */
export function asksForSeveral(request: RepositoryRequest): boolean {
  const paths = listOf(request.paths);
  if (paths.length > 1 || paths.some(isGlob) || listOf(request.eachValues).length > 0) return true;
  if (hasPathOrCommand(request)) return false;
  // The projects of a configuration file count as several, even if it turns out to list only one.
  return configFileOf(request) !== undefined;
}

/** `eachValues` stays, because a project may have its own. */
const selectionOptions = Object.keys(repositoryOptionTable).filter((it) => it !== 'eachValues');

const caseOptionsOf = (options: RepositoryRequest = {}): ProjectOptions =>
  Object.fromEntries(Object.entries(options).filter(([name]) => !selectionOptions.includes(name)));

/** @throws UsageError for an invalid option or configuration file. */
export async function selectCases(
  request: RepositoryRequest,
  nameOf: OptionNamer,
): Promise<Selection> {
  const { base } = request;
  // An error about an option that --base implies must name --base.
  const nameOfGiven: OptionNamer = (option) =>
    nameOf(base !== undefined && option === 'upgradeFromRef' ? 'base' : option);
  const selection = await planSelection(withImpliedOptions(request, nameOf), nameOfGiven);
  for (const { valuesFile = '' } of selection.cases) rejectComma(valuesFile);
  await confineInputs(
    selection.cases.map(({ options }) => options),
    nameOf('confineToRepository'),
    selection.skipped.map(({ path }) => path),
  );
  const settings = { base };
  return { ...selection, base, cases: selection.cases.map((it) => ({ ...it, settings })) };
}

function withImpliedOptions(request: RepositoryRequest, nameOf: OptionNamer): RepositoryRequest {
  const { base, onlyChanged = true, onlyNewFindings = true } = request;
  if (base === undefined) return request;
  for (const option of ['upgradeFromRef', 'changedSince'] as const)
    if ((request[option] ?? base) !== base)
      throw new UsageError(`${nameOf('base')} cannot be combined with ${nameOf(option)}`, option);
  return { ...request, upgradeFromRef: base, changedSince: base, onlyChanged, onlyNewFindings };
}

async function planSelection(request: RepositoryRequest, nameOf: OptionNamer): Promise<Selection> {
  const config = await loadSettings(request);
  const parallel = request.parallel ?? Math.min(maxDefaultParallel, availableParallelism());

  const entries = await selectEntries(request, config);
  if (entries.length === 0) {
    return {
      isSingle: true,
      cases: [planWithoutProject(request, config, nameOf)],
      skipped: [],
      config,
      upgradeFromRef: undefined,
      changedSince: undefined,
      onlyChanged: false,
      parallel,
    };
  }

  // The caller can supply the old version with `upgradeFrom`, or with the command `before` that
  // installs it. Either replaces the file's `upgradeFromRef`.
  const hasOldVersion = (request.upgradeFrom ?? request.before) !== undefined;
  const defaultUpgradeRef = hasOldVersion ? undefined : config?.options.upgradeFromRef;
  const upgradeFromRef = request.upgradeFromRef ?? defaultUpgradeRef;
  const changedSince = request.changedSince ?? config?.options.changedSince;
  const { onlyChanged = false } = request;
  if (onlyChanged && changedSince === undefined)
    throw new UsageError(`${nameOf('onlyChanged')} needs ${nameOf('changedSince')}`, 'onlyChanged');
  if (upgradeFromRef === undefined) requireOldVersion(request, nameOf, 'upgradeFromRef');
  return {
    ...(await planProjects(entries, request, config, nameOf)),
    config,
    hasNamedProjects: hasPathOrCommand(request),
    upgradeFromRef,
    changedSince,
    onlyChanged,
    parallel,
  };
}

/** The caller's paths, kustomization or command replace the projects of the configuration file. */
async function selectEntries(
  request: RepositoryRequest,
  config: Config | undefined,
): Promise<readonly ProjectEntry[]> {
  if (!hasPathOrCommand(request)) return config?.projects ?? [];
  const paths = listOf(request.paths);
  if (paths.length > 0) return findEntries(paths, config);
  if (request.kustomize !== undefined) return findEntries(listOf(request.kustomize), config);
  // The request has only a command, which runs without a project.
  return [];
}

/** Expands the given paths. One that the configuration file also lists gets its settings there. */
async function findEntries(
  patterns: readonly string[],
  config: Config | undefined,
): Promise<ProjectEntry[]> {
  // The keys make two spellings of a path, such as `web` and `./web`, count once.
  const pathsByAbsolute = new Map<string, string>();
  for (const pattern of patterns) {
    const matches = isGlob(pattern) ? await expandGlob(pattern) : [];
    // A plain path is kept as it is. So is a glob without a match, which is later reported as a path
    // that does not exist.
    const paths = matches.length > 0 ? matches.map(normalize) : [pattern];
    for (const path of paths) pathsByAbsolute.set(resolve(path), path);
  }
  return [...pathsByAbsolute].flatMap(([absolute, path]): ProjectEntry[] => {
    const listed = (config?.projects ?? []).filter((entry) =>
      entry.paths.some((it) => resolve(it) === absolute),
    );
    if (listed.length === 0) return [{ paths: [path], options: {} }];
    return listed.map(({ options }) => ({ paths: [path], options }));
  });
}

/** Turns the entries into validated cases. */
async function planProjects(
  entries: readonly ProjectEntry[],
  request: RepositoryRequest,
  config: Config | undefined,
  nameOf: OptionNamer,
): Promise<Pick<Selection, 'isSingle' | 'cases' | 'skipped'>> {
  // The file can turn one path into several cases: by listing it twice, or with `eachValues`.
  const hasVariants = entries.length > 1 || entries.some(({ options }) => options.eachValues);
  const isSingle = !asksForSeveral(request) && !hasVariants;
  const allPaths = entries.flatMap((entry) => entry.paths);
  // A glob can match what cannot be installed, such as a README. A single path is always tried.
  const skipped = isSingle
    ? []
    : [...new Set(allPaths)].flatMap((it) => findSkipped(it, allPaths) ?? []);

  // `onlyGiven` drops the options without a value, which would otherwise override those of the file.
  const given = onlyGiven(caseOptionsOf(request));
  const defaults = caseOptionsOf(config?.options);
  const cases: PlannedCase[] = [];
  for (const entry of entries) {
    const kept = entry.paths.filter((path) => !skipped.some((it) => it.path === path));
    cases.push(...(await expandEntry({ ...entry, paths: kept }, defaults, given, nameOf)));
  }

  await rejectUnusedChartOptions(allPaths, given, nameOf);
  if (!isSingle) rejectPipes(given);
  rejectOldVersionConflicts(request, cases, nameOf);
  return { isSingle, cases: withUniqueNames(cases), skipped };
}

/** The options `given` by the caller override the entry's, which override the file's `defaults`. */
async function expandEntry(
  { paths, options }: ProjectEntry,
  defaults: TryOptions,
  given: ProjectOptions,
  nameOf: OptionNamer,
): Promise<PlannedCase[]> {
  const merged = { ...defaults, ...options, ...given };
  // The entry's `ignore` accepts findings of that one project, so it adds to the general list.
  const ignore = [...(given.ignore ?? defaults.ignore ?? []), ...(options.ignore ?? [])];
  const cases: PlannedCase[] = [];
  for (const path of paths)
    cases.push(...(await expandProject(path, { ...merged, ignore }, nameOf)));
  return cases;
}

/** Plans the run of a command, or of only the manifests of `-f`. */
function planWithoutProject(
  request: RepositoryRequest,
  config: Config | undefined,
  nameOf: OptionNamer,
): PlannedCase {
  const hasInput = listOf(request.filename).length > 0 || listOf(request.command).length > 0;
  const file = configFileOf(request);
  if (!hasInput && file !== undefined)
    throw new UsageError(`nothing to try: ${file} has no projects`);
  if (!hasInput)
    throw new UsageError(
      `nothing to try: give ${nameOf('path')}, ${nameOf('filename')} or ${nameOf('command')}, or list projects in ${settingsFileName}${mentionUnreadConfig(nameOf)}`,
    );
  for (const option of ['eachValues', 'upgradeFromRef', 'changedSince'] as const)
    if (option in onlyGiven(request))
      throw new UsageError(`${nameOf(option)} needs ${nameOf('path')}`, option);
  if (request.onlyChanged === true)
    throw new UsageError(`${nameOf('onlyChanged')} needs ${nameOf('path')}`, 'onlyChanged');
  requireOldVersion(request, nameOf, 'before');
  const options = { ...caseOptionsOf(config?.options), ...onlyGiven(caseOptionsOf(request)) };
  rejectInvalidOptions(options, nameOf);
  return { name: listOf(options.filename).join(), path: undefined, valuesFile: undefined, options };
}

/** Returns a message suffix if a configuration file has a similar name, or is in the repository's root. */
function mentionUnreadConfig(nameOf: OptionNamer): string {
  const names = [settingsFileName, '.frontdesk.yml', 'frontdesk.yaml', 'frontdesk.yml'];
  const file = listSettingsDirectories()
    .flatMap((directory) => names.map((name) => join(directory, name)))
    .find(hasSettingsForTry);
  return file === undefined ? '' : `; to read ${file}, give it as ${nameOf('config')}`;
}

/** A pipe can be read only once, but each case reads its files again in another process. */
function rejectPipes({ values, upgradeValues, filename, podBehaviorFile }: TryOptions): void {
  const isPipe = (file: string): boolean =>
    isStandardInput(file) || (existsSync(file) && statSync(file).isFIFO());
  const pipe = valuesFilesOf(values, upgradeValues, filename, podBehaviorFile).find(isPipe);
  if (pipe !== undefined)
    throw new UsageError(`several cases cannot all read ${pipe}; save its content in a file`);
}

function rejectOldVersionConflicts(
  request: RepositoryRequest,
  cases: readonly PlannedCase[],
  nameOf: OptionNamer,
): void {
  const refOption = nameOf('upgradeFromRef');
  for (const option of ['upgradeFrom', 'before'] as const) {
    if (request[option] === undefined) continue;
    if (request.upgradeFromRef !== undefined)
      throw new UsageError(`${refOption} cannot be combined with ${nameOf(option)}`, option);
    if (new Set(cases.map(({ path }) => path)).size > 1)
      throw new UsageError(`${nameOf(option)} needs a single project; use ${refOption}`, option);
  }
  if (request.upgradeFromRef !== undefined && cases.length > 0 && !cases.some(hasUpgrade))
    throw new UsageError(`${refOption} needs the phase upgrade`, 'upgradeFromRef');
}

export const hasUpgrade = ({ options }: PlannedCase): boolean =>
  options.phases === undefined || needsUpgrade(options.phases);

/** A file can list a project twice, with different settings. */
function withUniqueNames(cases: readonly PlannedCase[]): PlannedCase[] {
  const counts = new Map<string, number>();
  return cases.map((planned) => {
    const count = (counts.get(planned.name) ?? 0) + 1;
    counts.set(planned.name, count);
    return count === 1 ? planned : { ...planned, name: `${planned.name} #${count}` };
  });
}
