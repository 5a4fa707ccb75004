// Turns the paths that the user names into inputs. An input is one thing to check: a file, standard
// input, or one object that kustomize or Helm outputs. There are four steps:
//
// 1. Find the files at or below the paths. These are the "selected" files.
// 2. Render the charts and the deliveries (Flux and Argo CD objects) that use a selected file.
// 3. Build the roots (kustomizations that no other includes) that use a selected file.
// 4. Give each remaining file an input of its own.
//
// For example, `validate base/web.yaml job.yaml` builds `prod`, which includes `base`, and yields
// an input for each built object. No kustomization lists `job.yaml`, so that file is checked as
// written.
import { basename, resolve } from 'node:path';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.js';
import { hiddenValue } from '../../client/diagnostics/locator.js';
import { uniqueBy } from '../../runtime/collections.js';
import { RenderCache, type BuildCache } from '../repository/model/render-cache.js';
import { hideSecretsInError } from '../repository/secrets/hide-secrets.js';
import { KnownSecrets } from '../repository/secrets/known-secrets.js';
import type { Deployed } from './deployed/deployed.js';
import { findUnmatchedEdits } from './effects/unmatched-edits.js';
import { hasWholeObjects, type FileRoles } from './file-roles.js';
import { createDiskHost, type Host } from './host.js';
import {
  fileInput,
  skippedInput,
  stdinInput,
  stdinName,
  unrenderedDeliveryReason,
  type Input,
} from './input.js';
import {
  createCompletingDeliveryFinder,
  findDeliveryEdits,
  listDeliveredNames,
  toFileOptions,
} from './kustomize/delivery-edits.js';
import {
  selectRequestedTree,
  selectTrees,
  type SelectedTree,
  type Selection,
} from './kustomize/select-trees.js';
import { toCandidate } from './kustomize/target.js';
import { TreeInputs } from './kustomize/tree-inputs.js';
import { findOutcomes, type RunContext } from './kustomize/tree-outcome.js';
import { usesRemoteCharts, type Run } from './prepare-run.js';
import { describeOutsideLinks, searchPath, searchPaths, type PathSearch } from './search-paths.js';
import { realPathOf, surveyRepositories, type SurveyedRepository } from './survey.js';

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
  /** The number of roots that were built, or that only list files and so needed no build. */
  readonly rootCount: number;
  /**
   * The top directory of each repository of which the run builds or renders only a part. The run
   * still loads the CRDs in the other parts.
   */
  readonly partlyCheckedRepositories: ReadonlySet<string>;
  /** The inputs of the files beside a kustomization that no kustomization or delivery uses. */
  readonly unlisted: readonly Input[];
  /** The values files in a rendered chart with which that chart was never rendered. */
  readonly unusedValuesFiles: readonly string[];
  /** Problems of the run itself, such as a path that does not exist. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  readonly isExcluded: (file: string) => boolean;
  readonly repositories: readonly SurveyedRepository[];
  /**
   * Tells which kustomizations were not built. An editor shows that to the user, and the baseline
   * keeps the entries that the run could not check.
   */
  readonly trees: Pick<TreeInputs, 'listPostponedRoles' | 'isInUnbuiltTree' | 'lacksProgram'>;
  readonly host: Host;
  /**
   * The rendered charts and deliveries (step 2), with one entry for each repository that has any.
   */
  readonly deployed: readonly Deployed[];
  /** The values of the Secrets that the run has rendered, which the report must hide. */
  readonly secrets: KnownSecrets;
  /** Removes the temporary files. */
  readonly close: () => void;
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
  /**
   * The paths that count as named by the user. Default: `paths`. If one is a chart or a file in it,
   * that chart gets a warning for each part that could not be checked.
   */
  readonly namedPaths?: readonly string[];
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
      const { renderDeployed } = await import('./deployed/render-deployed.js');
      deployed.push(await renderDeployed(repository, context));
    }
    const found = { searches, repositories, deployed };
    return { ...(await buildInputs(found, context)), host, deployed, secrets, isExcluded, close };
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
  found: Found,
  context: CollectContext,
): Promise<Omit<Inputs, 'host' | 'deployed' | 'secrets' | 'isExcluded' | 'close'>> {
  const { searches, repositories, deployed } = found;
  const { paths, host, isWithoutPrograms = false } = context;
  const files = listSelectedFiles(searches);

  // Step 3. A tree is a kustomization with all that it includes.
  const selection = selectTrees(repositories, { isWithoutPrograms, deployed });
  const { trees, requestedTrees, argumentErrors } = planBuilds(selection, deployed, context);
  // Builds know a file by its real path, so that path is the key by which the file is looked up.
  // If there is nothing to look up, the absolute path saves resolving thousands of paths.
  const needsRealPaths = trees.length + deployed.length + selection.unlistedPatches.size > 0;
  const keyOf = needsRealPaths ? realPathOf : resolve;
  // The list is reversed so that the first name wins if several links lead to one file.
  const namesByKey = new Map(files.toReversed().map((file) => [keyOf(file), file]));
  const treeInputs = await buildTrees(trees, deployed, namesByKey, context);

  // Step 4. A file that no tree includes is "standalone".
  const standaloneInputs = new Map<string, Input>();
  for (const file of files) {
    const key = keyOf(file);
    if (treeInputs.has(key)) continue;
    const input = createStandaloneInput(file, key, found, selection, context);
    if (input !== undefined) standaloneInputs.set(resolve(file), { ...input, deployedAs: [key] });
  }
  const stdinInputs = paths.includes('-') ? [await stdinInput()] : [];

  const sources = { standaloneInputs, treeInputs, stdinInputs, requestedTrees, keyOf };
  const renderedInputs = deployed.flatMap((it) => it.inputs);
  const { errors, warnings } = listRunProblems(found);
  return {
    all: [...standaloneInputs.values(), ...treeInputs.inputs, ...renderedInputs, ...stdinInputs],
    groups: groupInputs(found, sources),
    repositories,
    trees: treeInputs,
    selectedNames: files.concat(
      stdinInputs.length > 0 ? stdinName : [],
      treeInputs.listFilesOfSelectedRoots(),
    ),
    rootCount: treeInputs.rootCount,
    partlyCheckedRepositories: new Set([
      ...selection.partlyCheckedRepositories,
      ...deployed.flatMap((it) => it.partlyCheckedRepository ?? []),
    ]),
    unlisted: listUnlistedInputs(sources, selection, deployed),
    unusedValuesFiles: files.filter(
      (file) => isUnusedValuesFile(file, deployed, host.roles) && !treeInputs.has(keyOf(file)),
    ),
    errors: [...errors, ...argumentErrors, ...treeInputs.errors],
    warnings,
  };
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
  // A root that a delivery has built in step 2 is not built again on its own, because it may be
  // valid only with that delivery's patches.
  const roots = selection.trees.filter(({ tree }) => !deployed.some((it) => it.replaces(tree)));
  const kustomizeArguments = kustomize.map(selectRequestedTree);
  const requestedTrees = kustomizeArguments.filter((it) => 'tree' in it);
  const argumentErrors = kustomizeArguments.flatMap((it) => ('error' in it ? it.error : []));
  return { trees: [...roots, ...requestedTrees], requestedTrees, argumentErrors };
}

interface InputSources {
  /** The inputs of step 4, by absolute path. */
  readonly standaloneInputs: ReadonlyMap<string, Input>;
  readonly treeInputs: TreeInputs;
  readonly stdinInputs: readonly Input[];
  /** The trees that `-k` names. */
  readonly requestedTrees: readonly SelectedTree[];
  readonly keyOf: (file: string) => string;
}

/** Returns the inputs of the files that lie beside a kustomization, but that nothing uses. */
function listUnlistedInputs(
  { standaloneInputs, keyOf }: InputSources,
  { unlistedFiles }: Selection,
  deployed: readonly Deployed[],
): Input[] {
  const isUnused = (key: string): boolean =>
    unlistedFiles.has(key) && !deployed.some((it) => it.hasRendered(key));
  return [...standaloneInputs].filter(([file]) => isUnused(keyOf(file))).map(([, input]) => input);
}

/** Returns the inputs of each named directory, each argument of `-k`, and standard input. */
function groupInputs(
  { searches, deployed }: Found,
  { standaloneInputs, treeInputs, stdinInputs, requestedTrees, keyOf }: InputSources,
): Inputs['groups'] {
  const groups = new Map<string, readonly Input[]>();
  for (const { path, files, roots: searchedDirectories } of searches) {
    // A path that names only files gets no group, so such a file may have no objects.
    if (searchedDirectories.length === 0) continue;
    const keys = files.map((file) => keyOf(file));
    groups.set(path, [
      ...files.flatMap((file) => standaloneInputs.get(resolve(file)) ?? []),
      ...treeInputs.inputsFor(keys),
      ...deployed.flatMap((it) => it.inputsFor(keys)),
    ]);
  }
  for (const { tree, requestedAs = '' } of requestedTrees)
    groups.set(requestedAs, treeInputs.inputsFor([tree.top.file]));
  if (stdinInputs.length > 0) groups.set('standard input', stdinInputs);
  return groups;
}

const listRunProblems = ({ searches, deployed }: Found): Pick<Inputs, 'errors' | 'warnings'> => ({
  errors: [...searches, ...deployed].flatMap((it) => [...it.errors]),
  warnings: [
    ...searches.flatMap(describeOutsideLinks),
    ...deployed.flatMap((it) => [...it.warnings]),
  ],
});

const listSelectedFiles = (searches: readonly PathSearch[]): string[] =>
  uniqueBy(
    searches.flatMap((it) => it.files),
    (file) => resolve(file),
  );

/**
 * Runs kustomize on the trees, and returns their inputs together with those of the builds of step
 * 2. It also reports the edits that change nothing, such as an `images` entry that matches no
 * container.
 * @param names The name of each selected file, by its real path.
 */
async function buildTrees(
  trees: readonly SelectedTree[],
  deployed: readonly Deployed[],
  names: ReadonlyMap<string, string>,
  context: CollectContext,
): Promise<TreeInputs> {
  const { run, isWithoutPrograms = false } = context;
  const built = await findOutcomes(trees, context);
  const outcomes = new Map([...built, ...deployed.flatMap((it) => [...it.outcomes])]);
  const inputs = new TreeInputs(outcomes, names);
  if (isWithoutPrograms) return inputs;
  const scope = {
    isNamed: (file: string) => names.has(file),
    // With --exclude, a kustomization that the run does not see may need an edit that seems unused.
    hasAllUsers: run.settings.exclude.length === 0,
  };
  for (const problem of await findUnmatchedEdits(outcomes, scope, context))
    inputs.addSharedProblem(problem);
  return inputs;
}

/**
 * Whether a file such as `old-values.yaml` is in a rendered chart, but no rendering has used it.
 */
function isUnusedValuesFile(
  file: string,
  deployed: readonly Deployed[],
  roles: FileRoles,
): boolean {
  if (deployed.length === 0 || roles.of(file) !== 'chart-values') return false;
  // Helm reads `values.yaml` and `values.schema.json` without being told to.
  if (/^values\.yaml$|\.json$/.test(basename(file))) return false;
  const key = realPathOf(file);
  return deployed.some((it) => it.hasRendered(key) && !it.usedValues.has(key));
}

/**
 * Returns the input for a file that no kustomization lists, or undefined for a template or a values
 * file that the rendering of its chart already covers.
 * @param key The file's real path.
 */
function createStandaloneInput(
  file: string,
  key: string,
  found: Found,
  { unlistedPatches, unlistedFluxFiles }: Selection,
  { host: { sources, roles }, isWithoutPrograms = false }: CollectContext,
): Input | undefined {
  const unsavedText = sources.unsavedTexts.get(key);
  const isRendered = (): boolean => found.deployed.some((it) => it.hasRendered(key));
  const completeInput = (): Input => fileInput(file, {}, unsavedText);
  const patchInput = (incompleteReason: string): Input => ({
    ...fileInput(file, { completeness: 'patch' }, unsavedText),
    incompleteReason,
  });

  switch (roles.of(file)) {
    case 'chart-template':
      return isRendered() ? undefined : skippedInput(file, 'chart-template');
    case 'chart-values':
      return isRendered() ? undefined : skippedInput(file, 'other');
    case 'other':
      return skippedInput(file, 'other');
    case 'chart-crd':
      // Helm writes no last-applied annotation, so this fact lifts kubectl's limit on the size.
      return { ...completeInput(), facts: ['installed-by-helm'] };
    case 'chart-data':
      return patchInput('a template of its chart reads this file');
    case 'patch':
      return patchInput('this file is a patch for kubeadm');
    case 'manifest':
      break;
  }
  if (unlistedPatches.has(key))
    return { ...patchInput('no kustomization uses this patch'), facts: ['unused-patch'] };
  // An editor cannot render the file's deliveries now, so it estimates what their patches change.
  // An unlisted Flux file needs no estimate, because its missing fields are only warnings.
  if (isWithoutPrograms && !unlistedFluxFiles.has(key)) {
    const [edits] = found.repositories.flatMap((it) => findDeliveryEdits(key, it, sources) ?? []);
    if (edits !== undefined)
      return {
        ...fileInput(file, toFileOptions(edits, key), unsavedText),
        listBuiltNames: (written) => listDeliveredNames(written, edits),
      };
  }
  // The fact `unlisted-flux-file` turns missing fields into warnings. A file that a delivery has
  // rendered is in use, and does not get it.
  if (isRendered()) return completeInput();
  if (unlistedFluxFiles.has(key)) return { ...completeInput(), facts: ['unlisted-flux-file'] };
  return createInputIfPatchedByDelivery(file, key, found, sources) ?? completeInput();
}

/**
 * Handles a file that a delivery patches, if that delivery could not be rendered. For example, a
 * Flux Kustomization may patch in a Deployment's `image`, so the file alone is allowed to lack that
 * field. Returns undefined if no unrendered delivery patches any object of the file.
 */
function createInputIfPatchedByDelivery(
  file: string,
  key: string,
  { repositories, deployed }: Found,
  sources: Host['sources'],
): Input | undefined {
  const [findCompletingDelivery] = repositories.flatMap(
    (it) => createCompletingDeliveryFinder(key, it, sources, deployed) ?? [],
  );
  if (findCompletingDelivery === undefined) return undefined;
  const findPatchingDelivery = (value: Json | undefined): string | undefined =>
    isJsonObject(value)
      ? findCompletingDelivery(toCandidate(value, { file: key, value }))
      : undefined;
  const [completingDelivery] = sources
    .objectsOf(key)
    .flatMap(({ value }) => findPatchingDelivery(value) ?? []);
  if (completingDelivery === undefined) return undefined;
  const isComplete = (object: JsonObject): boolean => findPatchingDelivery(object) === undefined;
  return {
    ...fileInput(file, { completeness: 'partial', isComplete }, sources.unsavedTexts.get(key)),
    completingDelivery,
    incompleteReason: unrenderedDeliveryReason,
  };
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
