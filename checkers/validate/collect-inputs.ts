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
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { hiddenValue } from '../../client/diagnostics/locator.ts';
import { uniqueBy } from '../../runtime/collections/collections.ts';
import { RenderCache, type BuildCache } from '../repository/model/render-cache.ts';
import { hideSecretsInError } from '../repository/secrets/hide-secrets.ts';
import { KnownSecrets } from '../repository/secrets/known-secrets.ts';
import type { Deployed } from './deployed/deployed.ts';
import { findUnmatchedEdits } from './effects/unmatched-edits.ts';
import { hasWholeObjects, type FileRoles } from './file-roles.ts';
import { createDiskHost, type Host } from './host.ts';
import {
  fileInput,
  skippedInput,
  stdinInput,
  stdinName,
  unrenderedDeliveryReason,
  type Input,
} from './input.ts';
import {
  createCompletingDeliveryFinder,
  findDeliveryEdits,
  listDeliveredNames,
  toFileOptions,
} from './kustomize/delivery-edits.ts';
import {
  selectRequestedTree,
  selectTrees,
  type SelectedTree,
  type Selection,
} from './kustomize/select-trees.ts';
import { toCandidate } from './kustomize/target.ts';
import { TreeInputs } from './kustomize/tree-inputs.ts';
import { findOutcomes, type RunContext } from './kustomize/tree-outcome.ts';
import type { MissingRenderer } from './missing-programs.ts';
import { usesRemoteCharts, type Run } from './prepare-run.ts';
import { describeOutsideLinks, searchPath, searchPaths, type PathSearch } from './search-paths.ts';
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
  /** The number of roots that were built, or that only list files and so needed no build. */
  readonly rootCount: number;
  /** The number of roots that were not built, as for a remote base or a missing program. */
  readonly unbuiltRootCount: number;
  /**
   * The repositories in which the run also looks for CRDs outside the selected files. Each entry is
   * the top directory of a repository that is only partly built or rendered.
   */
  readonly partlyCheckedRepositories: ReadonlySet<string>;
  /** The inputs of the files that lie beside a kustomization, but that nothing uses. */
  readonly unlisted: readonly Input[];
  /** The values files, such as `old-values.yaml`, that no rendering of their chart has used. */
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
  readonly trees: Pick<TreeInputs, 'listPostponedRoles' | 'isInUnbuiltTree'>;
  /** The programs that the run needed and could not start. */
  readonly missingPrograms: readonly MissingRenderer[];
  readonly host: Host;
  /** The results of step 2, with one entry for each repository that needed rendering. */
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
  // A file's key is its real path, because builds identify files that way. A run with no builds and
  // no unlisted patches uses the absolute path instead, which saves thousands of system calls.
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
    unbuiltRootCount: treeInputs.unbuiltRootCount,
    missingPrograms: [treeInputs, ...deployed].flatMap((it) => it.missingPrograms),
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
  // The roots that step 2 has built are left out. Such a root may be valid only with the patches of
  // its delivery.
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

function listUnlistedInputs(
  { standaloneInputs, keyOf }: InputSources,
  { unlistedFiles }: Selection,
  deployed: readonly Deployed[],
): Input[] {
  const isUnused = (key: string): boolean =>
    unlistedFiles.has(key) && !deployed.some((it) => it.hasRendered(key));
  return [...standaloneInputs].filter(([file]) => isUnused(keyOf(file))).map(([, input]) => input);
}

function groupInputs(
  { searches, deployed }: Found,
  { standaloneInputs, treeInputs, stdinInputs, requestedTrees, keyOf }: InputSources,
): Inputs['groups'] {
  const groups = new Map<string, readonly Input[]>();
  for (const { path, files, roots: searchedDirectories } of searches) {
    // Only directories get a group, because a named file is allowed to have no objects.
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
 * Runs kustomize on the trees. The result also has the builds of step 2, and a finding for each
 * edit that changes nothing, such as an `images` entry that matches no container.
 * @param names The path that the report shows for each selected file, by the file's key.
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

function isUnusedValuesFile(
  file: string,
  deployed: readonly Deployed[],
  roles: FileRoles,
): boolean {
  if (deployed.length === 0 || roles.of(file) !== 'chart-values') return false;
  // Helm reads `values.yaml` and `values.schema.json` without being told to.
  if (/^values\.yaml$|\.json$/.test(basename(file))) return false;
  const key = realPathOf(file);
  // `hasRendered` is true for each values file of a rendered chart, even for an unused one.
  return deployed.some((it) => it.hasRendered(key) && !it.usedValues.has(key));
}

/**
 * Returns the input for a file that no kustomization lists. The templates and values of a rendered
 * chart get none, because Helm's output is checked instead.
 * @param key The file's path from `keyOf`.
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
  // Without programs, the deliveries are not rendered, so the effect of their patches is estimated.
  // An unlisted Flux file needs no estimate, because its missing fields are only warnings.
  if (isWithoutPrograms && !unlistedFluxFiles.has(key)) {
    const [edits] = found.repositories.flatMap((it) => findDeliveryEdits(key, it, sources) ?? []);
    if (edits !== undefined)
      return {
        ...fileInput(file, toFileOptions(edits, key), unsavedText),
        listBuiltNames: (written) => listDeliveredNames(written, edits),
      };
  }
  // A file that a delivery has rendered must be complete, even if it is an unlisted Flux file. In
  // the other unlisted Flux files, the fact turns missing fields into warnings.
  if (isRendered()) return completeInput();
  if (unlistedFluxFiles.has(key)) return { ...completeInput(), facts: ['unlisted-flux-file'] };
  return createInputIfPatchedByDelivery(file, key, found, sources) ?? completeInput();
}

/**
 * Allows an object to lack fields that an unrendered delivery may add. For example, a Flux
 * Kustomization may patch in a Deployment's `image`. Returns undefined if no such delivery can
 * complete any object of the file.
 */
function createInputIfPatchedByDelivery(
  file: string,
  key: string,
  { repositories, deployed }: Found,
  sources: Host['sources'],
): Input | undefined {
  const [finder] = repositories.flatMap(
    (it) => createCompletingDeliveryFinder(key, it, sources, deployed) ?? [],
  );
  if (finder === undefined) return undefined;
  const findCompletingDelivery = (value: Json | undefined): string | undefined =>
    isJsonObject(value) ? finder(toCandidate(value, { file: key, value })) : undefined;
  const [completingDelivery] = sources
    .objectsOf(key)
    .flatMap(({ value }) => findCompletingDelivery(value) ?? []);
  if (completingDelivery === undefined) return undefined;
  const isComplete = (object: JsonObject): boolean => findCompletingDelivery(object) === undefined;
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
