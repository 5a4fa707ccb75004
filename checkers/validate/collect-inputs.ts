// Turns the paths that the user names into inputs. An input is one thing to check: a file, standard
// input, or one object that kustomize or Helm outputs. There are four steps:
//
// 1. Find the files at or below the paths. These are the "selected" files.
// 2. Render the charts and the deliveries (Flux and Argo CD objects) that use a selected file.
// 3. Build the roots (kustomizations that no other includes) that use a selected file, unless step
//    2 has built them. Also build each argument of `-k`.
// 4. Give each remaining file an input of its own.
//
// For example, `validate base/web.yaml job.yaml` builds `prod`, which includes `base`, and yields
// an input for each built object. No kustomization lists `job.yaml`, so that file is checked as
// written.
import { basename, resolve } from 'node:path';
import { hiddenValue } from '../../client/diagnostics/locator.ts';
import { getOrCompute } from '../../runtime/collections/collections.ts';
import { RenderCache, type BuildCache } from '../repository/model/render-cache.ts';
import { hideSecretsInError } from '../repository/secrets/hide-secrets.ts';
import { KnownSecrets } from '../repository/secrets/known-secrets.ts';
import type { Deployed } from './deployed/deployed.ts';
import { findUnmatchedEdits } from './effects/unmatched-edits.ts';
import { hasWholeObjects, type FileRoles } from './file-roles.ts';
import { createDiskHost, type Host } from './host.ts';
import { stdinInput, stdinName, type Input } from './input.ts';
import {
  selectRequestedTree,
  selectTrees,
  type SelectedTree,
  type Selection,
} from './kustomize/select-trees.ts';
import { TreeInputs } from './kustomize/tree-inputs.ts';
import { findOutcomes, type RunContext } from './kustomize/tree-outcome.ts';
import type { MissingRenderer } from './missing-programs.ts';
import { usesRemoteCharts, type Run } from './prepare-run.ts';
import { describeOutsideLinks, searchPath, searchPaths, type PathSearch } from './search-paths.ts';
import { createStandaloneInput, type SelectedFile } from './standalone-input.ts';
import { realPathOf, surveyRepositories, type SurveyedRepository } from './survey.ts';

export interface Inputs {
  /** All inputs, in the order in which they are checked. */
  readonly all: readonly Input[];
  /**
   * The inputs of each named directory, each argument of `-k`, and standard input. A group without
   * any object is an error, because its path is probably wrong.
   */
  readonly groups: ReadonlyMap<string, readonly Input[]>;
  /**
   * The selected files, in the order of the report. A build may have findings in other files too.
   */
  readonly selectedNames: readonly string[];
  /** The result of step 1. */
  readonly repositories: readonly SurveyedRepository[];
  /** The result of step 2, with one entry for each repository that needed rendering. */
  readonly deployed: readonly Deployed[];
  /** The result of step 3, which tells which kustomizations were built and which were not. */
  readonly trees: Pick<
    TreeInputs,
    'rootCount' | 'unbuiltRootCount' | 'listPostponedRoles' | 'isInUnbuiltTree'
  >;
  readonly leftOut: LeftOut;
  readonly problems: RunProblems;
  readonly isExcluded: (file: string) => boolean;
  readonly host: Host;
  /** The values of the Secrets that the run has rendered, which the report must hide. */
  readonly secrets: KnownSecrets;
  /** Removes the temporary files. */
  readonly close: () => void;
}

/** What the builds and renderings of a run have not covered. */
interface LeftOut {
  /** The inputs of the files that lie beside a kustomization, but that nothing uses. */
  readonly unlisted: readonly Input[];
  /** The values files, such as `old-values.yaml`, that no rendering of their chart has used. */
  readonly unusedValuesFiles: readonly string[];
  /**
   * The top directory of each repository that is only partly built or rendered. The run also looks
   * for CRDs there, outside the selected files.
   */
  readonly partlyCheckedRepositories: ReadonlySet<string>;
}

/** Problems of the run itself, such as a path that does not exist. */
interface RunProblems {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /** The programs that the run needed and could not start. */
  readonly missingPrograms: readonly MissingRenderer[];
}

export interface InputOptions {
  readonly paths: readonly string[];
  /** The arguments of `-k`. */
  readonly kustomize: readonly string[];
  readonly run: Run;
  readonly signal: AbortSignal | undefined;
  readonly host?: Host;
  /** Lets an editor put off the build of a kustomization that has unsaved files. */
  readonly postpone?: RunContext['postpone'];
  /** An editor keeps the builds from one check to the next. */
  readonly builds?: BuildCache;
  /**
   * Whether kustomize and Helm must not run, as for an unsaved file in an editor. Charts and
   * deliveries are then not rendered, and nothing checks whether a patch has any effect.
   */
  readonly isWithoutPrograms?: boolean;
  /** The result of `searchPaths`, if the caller already has it. */
  readonly searches?: readonly PathSearch[] | undefined;
}

export async function collectInputs(options: InputOptions): Promise<Inputs> {
  const { paths, run, host = createDiskHost(), isWithoutPrograms = false } = options;
  const searches = options.searches ?? (await searchPaths(paths, run.matchesExclude, host));
  // A pattern of --exclude may be relative to the working directory or to any named directory.
  const excludeBases = ['.', ...searches.flatMap(({ directory }) => directory ?? [])];
  const isExcluded = (file: string): boolean =>
    file !== stdinName && excludeBases.some((base) => run.matchesExclude(file, base));
  const repositories = await surveyRepositories(searches, isExcluded, host);
  const secrets = new KnownSecrets(hiddenValue);
  const context: CollectContext = {
    ...options,
    host,
    secrets,
    cache: new RenderCache(options.builds),
    onProgress: run.onProgress,
  };
  const deployed: Deployed[] = [];
  const close = (): void => {
    for (const each of deployed) each.close();
  };
  try {
    const toRender = isWithoutPrograms ? [] : repositories.filter((it) => needsRendering(it, run));
    for (const repository of toRender) {
      const { renderDeployed } = await import('./deployed/render-deployed.ts');
      deployed.push(await renderDeployed(repository, context));
    }
    const built = await buildInputs({ searches, repositories, deployed }, context);
    return { ...built, repositories, deployed, isExcluded, host, secrets, close };
  } catch (error) {
    close();
    throw hideSecretsInError(error, secrets);
  }
}

function needsRendering({ charts, gitOps }: SurveyedRepository, run: Run): boolean {
  const hasChartsOrDeliveries = charts.length + gitOps.deliveries.size + gitOps.releases.size > 0;
  // Even without a local chart, a kustomization may have remote `helmCharts` to download.
  return hasChartsOrDeliveries || usesRemoteCharts(run);
}

type CollectContext = InputOptions & RunContext & { readonly host: Host };

/** The results of steps 1 and 2. */
interface Found {
  readonly searches: readonly PathSearch[];
  readonly repositories: readonly SurveyedRepository[];
  readonly deployed: readonly Deployed[];
}

/** Performs steps 3 and 4, and puts the inputs of all steps together. */
async function buildInputs(
  { searches, repositories, deployed }: Found,
  context: CollectContext,
): Promise<Pick<Inputs, 'all' | 'groups' | 'selectedNames' | 'trees' | 'leftOut' | 'problems'>> {
  const { paths, host, isWithoutPrograms = false } = context;

  // Step 3. A tree is a kustomization with all that it includes.
  const selection = selectTrees(repositories, { isWithoutPrograms, deployed });
  const { trees, requestedTrees, argumentErrors } = planBuilds(selection, deployed, context);
  // A run with no builds and no unlisted patches leaves the links in its keys unresolved, which
  // saves thousands of system calls.
  const needsRealPaths = trees.length + deployed.length + selection.unlistedPatches.size > 0;
  const filesBySearch = selectFiles(searches, needsRealPaths ? realPathOf : resolve);
  const files = [...new Set([...filesBySearch.values()].flat())];
  const treeInputs = await buildTrees(trees, deployed, files, context);

  // Step 4. A file that no tree includes is "standalone".
  const standaloneFiles = files.filter(({ key }) => !treeInputs.has(key));
  const standaloneContext = { repositories, deployed, selection, host, isWithoutPrograms };
  const standaloneInputs = new Map<SelectedFile, Input>();
  for (const file of standaloneFiles) {
    const input = createStandaloneInput(file, standaloneContext);
    if (input !== undefined) standaloneInputs.set(file, { ...input, deployedAs: [file.key] });
  }
  const stdinInputs = paths.includes('-') ? [await stdinInput()] : [];

  const sources = { standaloneInputs, treeInputs, deployed, stdinInputs, requestedTrees };
  const renderedInputs = deployed.flatMap((it) => it.inputs);
  return {
    all: [...standaloneInputs.values(), ...treeInputs.inputs, ...renderedInputs, ...stdinInputs],
    groups: groupInputs(filesBySearch, sources),
    selectedNames: [
      ...files.map(({ name }) => name),
      ...(stdinInputs.length > 0 ? [stdinName] : []),
      ...treeInputs.listFilesOfSelectedRoots(),
    ],
    trees: treeInputs,
    leftOut: {
      unlisted: listUnlistedInputs(sources, selection),
      unusedValuesFiles: standaloneFiles
        .filter((file) => isUnusedValuesFile(file, deployed, host.roles))
        .map(({ name }) => name),
      partlyCheckedRepositories: new Set([
        ...selection.partlyCheckedRepositories,
        ...deployed.flatMap((it) => it.partlyCheckedRepository ?? []),
      ]),
    },
    problems: listRunProblems(searches, argumentErrors, sources),
  };
}

/** A file that several searches find, as `a.yaml` and `./a.yaml` for example, is one object. */
function selectFiles(
  searches: readonly PathSearch[],
  keyOf: (name: string) => string,
): Map<PathSearch, SelectedFile[]> {
  const known = new Map<string, SelectedFile>();
  const select = (name: string): SelectedFile =>
    getOrCompute(known, resolve(name), () => ({ name, key: keyOf(name) }));
  return new Map(searches.map((search) => [search, search.files.map(select)]));
}

interface BuildPlan {
  /** All trees to build: the roots that use a selected file, and `requestedTrees`. */
  readonly trees: readonly SelectedTree[];
  /** The trees that `-k` names. */
  readonly requestedTrees: readonly SelectedTree[];
  /** A message for each argument of `-k` that cannot be read as a kustomization. */
  readonly argumentErrors: readonly string[];
}

function planBuilds(
  selection: Selection,
  deployed: readonly Deployed[],
  { kustomize }: InputOptions,
): BuildPlan {
  // The roots that step 2 has built are left out. Such a root may be valid only with the patches of
  // its delivery.
  const roots = selection.trees.filter(({ tree }) => !deployed.some((it) => it.replaces(tree)));
  const kustomizeArguments = kustomize.map(selectRequestedTree);
  const requestedTrees = kustomizeArguments.filter((it) => 'tree' in it);
  const argumentErrors = kustomizeArguments.flatMap((it) => ('error' in it ? it.error : []));
  return { trees: [...roots, ...requestedTrees], requestedTrees, argumentErrors };
}

interface InputSources {
  readonly deployed: readonly Deployed[];
  readonly treeInputs: TreeInputs;
  /** The trees that `-k` names. */
  readonly requestedTrees: readonly SelectedTree[];
  readonly standaloneInputs: ReadonlyMap<SelectedFile, Input>;
  readonly stdinInputs: readonly Input[];
}

function listUnlistedInputs(
  { standaloneInputs, deployed }: InputSources,
  { unlistedFiles }: Selection,
): Input[] {
  const isUnused = ({ key }: SelectedFile): boolean =>
    unlistedFiles.has(key) && !deployed.some((it) => it.hasRendered(key));
  return [...standaloneInputs].filter(([file]) => isUnused(file)).map(([, input]) => input);
}

function groupInputs(
  filesBySearch: ReadonlyMap<PathSearch, readonly SelectedFile[]>,
  { standaloneInputs, treeInputs, deployed, stdinInputs, requestedTrees }: InputSources,
): Inputs['groups'] {
  const groups = new Map<string, readonly Input[]>();
  for (const [{ path, roots: searchedDirectories }, files] of filesBySearch) {
    // Only directories get a group, because a named file is allowed to have no objects.
    if (searchedDirectories.length === 0) continue;
    const keys = files.map(({ key }) => key);
    groups.set(path, [
      ...files.flatMap((file) => standaloneInputs.get(file) ?? []),
      ...treeInputs.inputsFor(keys),
      ...deployed.flatMap((it) => it.inputsFor(keys)),
    ]);
  }
  for (const { tree, requestedAs = '' } of requestedTrees)
    groups.set(requestedAs, treeInputs.inputsFor([tree.top.file]));
  if (stdinInputs.length > 0) groups.set('standard input', stdinInputs);
  return groups;
}

const listRunProblems = (
  searches: readonly PathSearch[],
  argumentErrors: readonly string[],
  { deployed, treeInputs }: InputSources,
): RunProblems => ({
  errors: [
    ...[...searches, ...deployed].flatMap((it) => [...it.errors]),
    ...argumentErrors,
    ...treeInputs.errors,
  ],
  warnings: [
    ...searches.flatMap(describeOutsideLinks),
    ...deployed.flatMap((it) => [...it.warnings]),
  ],
  missingPrograms: [treeInputs, ...deployed].flatMap((it) => it.missingPrograms),
});

/**
 * Runs kustomize on the trees. The result also has the builds of step 2, and a finding for each
 * edit that changes nothing, such as an `images` entry that matches no container.
 */
async function buildTrees(
  trees: readonly SelectedTree[],
  deployed: readonly Deployed[],
  files: readonly SelectedFile[],
  context: CollectContext,
): Promise<TreeInputs> {
  const { run, isWithoutPrograms = false } = context;
  const built = await findOutcomes(trees, context);
  const outcomes = new Map([...built, ...deployed.flatMap((it) => [...it.outcomes])]);
  // The list is reversed so that the first name wins if several links lead to one file.
  const namesByKey = new Map(files.toReversed().map(({ name, key }) => [key, name]));
  const inputs = new TreeInputs(outcomes, namesByKey);
  if (isWithoutPrograms) return inputs;
  const scope = {
    isNamed: (key: string) => namesByKey.has(key),
    // With --exclude, a kustomization that the run does not see may need an edit that seems unused.
    hasAllUsers: run.settings.exclude.length === 0,
  };
  for (const problem of await findUnmatchedEdits(outcomes, scope, context))
    inputs.addSharedProblem(problem);
  return inputs;
}

function isUnusedValuesFile(
  { name, key }: SelectedFile,
  deployed: readonly Deployed[],
  roles: FileRoles,
): boolean {
  if (deployed.length === 0 || roles.of(name) !== 'chart-values') return false;
  // Helm reads `values.yaml` and `values.schema.json` without being told to.
  if (/^values\.yaml$|\.json$/.test(basename(name))) return false;
  // `hasRendered` is true for each values file of a rendered chart, even for an unused one.
  return deployed.some((it) => it.hasRendered(key) && !it.usedValues.has(key));
}

/**
 * Returns the files of a path that have whole objects, and are not patches, data or templates. The
 * option --crds uses it, so that a patch for a CRD is not loaded as a CRD.
 * @throws Error if the path cannot be read.
 */
export async function findManifests(path: string, mayRunGit: boolean): Promise<string[]> {
  const host = { ...createDiskHost(), mayRunGit };
  const excludesNothing = (): boolean => false;
  const search = await searchPath(path, excludesNothing, host);
  if (search.errors.length > 0) throw new Error(search.errors.join('; '));
  const repositories = await surveyRepositories([search], excludesNothing, host);
  const { trees, unlistedPatches } = selectTrees(repositories);
  return search.files.filter((file) => {
    const key = realPathOf(file);
    const rolesInTrees = trees.flatMap(({ tree }) => tree.roles.get(key) ?? []);
    if (rolesInTrees.length > 0) return rolesInTrees.includes('resource');
    return hasWholeObjects(host.roles.of(file)) && !unlistedPatches.has(key);
  });
}
