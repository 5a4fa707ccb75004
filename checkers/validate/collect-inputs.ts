// Turns the paths that the user names into inputs, in four steps: find the files, render the charts
// and deliveries that use them, build the kustomizations that use them, and give each remaining
// file an input of its own.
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
import { sortRenderedInputs, sortRenderedOutcomes } from './rendering-order.js';
import { describeOutsideLinks, searchPath, searchPaths, type PathSearch } from './search-paths.js';
import { realPathOf, surveyRepositories, type SurveyedRepository } from './survey.js';

export interface Inputs {
  readonly all: readonly Input[];
  /** The same inputs, in the order of the report's `files`, which is the same in each run. */
  readonly inFileOrder: readonly Input[];
  /**
   * The inputs of each named directory, each argument of `-k`, and standard input. A group without
   * any object is an error, because its path is probably wrong.
   */
  readonly groups: ReadonlyMap<string, readonly Input[]>;
  /**
   * The selected files, in the order of the report. A build may also have findings in other files.
   */
  readonly selectedNames: readonly string[];
  /** The number of roots that were built, or that needed no build. */
  readonly rootCount: number;
  /** The repositories of which only some kustomizations are checked. */
  readonly partlyCheckedRoots: ReadonlySet<string>;
  /** The inputs of the files beside a kustomization that no kustomization or delivery uses. */
  readonly unlisted: readonly Input[];
  /** The values files in a rendered chart that none of its cases has used. */
  readonly unusedValuesFiles: readonly string[];
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  readonly isExcluded: (file: string) => boolean;
  readonly repositories: readonly SurveyedRepository[];
  readonly trees: Pick<TreeInputs, 'listPostponedRoles' | 'isInUnbuiltTree' | 'lacksProgram'>;
  readonly host: Host;
  /** The charts and deliveries of each repository that has any. */
  readonly deployed: readonly Deployed[];
  readonly secrets: KnownSecrets;
  /** Removes the temporary files. */
  readonly close: () => void;
}

export interface InputOptions {
  readonly paths: readonly string[];
  readonly kustomize: readonly string[];
  readonly run: Run;
  readonly signal: AbortSignal | undefined;
  readonly host?: Host;
  readonly postpone?: RunContext['postpone'];
  /** An editor keeps the builds from one check to the next. */
  readonly builds?: BuildCache;
  /**
   * Whether kustomize and Helm must not run, as for an unsaved file in an editor. Charts and
   * deliveries are then not rendered, and edits are not checked for their effect.
   */
  readonly isWithoutPrograms?: boolean;
  /** The result of `searchPaths`, if the caller already has it. */
  readonly searches?: readonly PathSearch[] | undefined;
  /**
   * A chart that one of these paths names gets a warning for each unchecked part. Default: `paths`.
   */
  readonly namedPaths?: readonly string[];
}

export async function collectInputs(options: InputOptions): Promise<Inputs> {
  const { paths, run, host = createDiskHost() } = options;
  const searches = options.searches ?? (await searchPaths(paths, run.matchesExclude, host));
  const { roles } = host;
  const directories = ['.', ...searches.flatMap(({ directory }) => directory ?? [])];
  const isExcluded = (file: string): boolean =>
    file !== stdinName && directories.some((it) => run.matchesExclude(file, it));
  const repositories = await surveyRepositories(searches, isExcluded, host);
  const secrets = new KnownSecrets(hiddenValue);
  const hosted = {
    ...options,
    host,
    secrets,
    cache: new RenderCache(options.builds),
    onProgress: run.onProgress,
  };
  const deployed: Deployed[] = [];
  const renderedInputs: Input[][] = [];
  const close = (): void => {
    for (const each of deployed) each.close();
  };
  try {
    for (const surveyed of options.isWithoutPrograms === true ? [] : repositories) {
      const { charts, gitOps } = surveyed;
      const count = charts.length + gitOps.deliveries.size + gitOps.releases.size;
      // Even without a local chart, a kustomization may have remote `helmCharts` to download.
      if (count === 0 && !usesRemoteCharts(run)) continue;
      const { renderDeployed } = await import('./deployed/render-deployed.js');
      const rendered = await renderDeployed(surveyed, hosted);
      deployed.push(rendered);
      renderedInputs.push(sortRenderedInputs(rendered, surveyed));
    }
    const found = {
      searches,
      repositories,
      deployed,
      roles,
      renderedInputs: renderedInputs.flat(),
    };
    return { ...(await toInputs(found, hosted)), host, deployed, secrets, isExcluded, close };
  } catch (error) {
    close();
    throw hideSecretsInError(error, secrets);
  }
}

type HostedOptions = InputOptions & RunContext & { readonly host: Host };

interface Found {
  readonly searches: readonly PathSearch[];
  readonly repositories: readonly SurveyedRepository[];
  readonly deployed: readonly Deployed[];
  /** The inputs of `deployed`, in the order of the report's `files`. */
  readonly renderedInputs: readonly Input[];
  readonly roles: FileRoles;
}

/** Builds the roots, and gives each file that no rendering covers an input of its own. */
async function toInputs(
  found: Found,
  options: HostedOptions,
): Promise<Omit<Inputs, 'host' | 'deployed' | 'secrets' | 'isExcluded' | 'close'>> {
  const { searches, repositories, deployed } = found;
  const { paths, kustomize, isWithoutPrograms = false } = options;
  const files = listFiles(searches);
  const selection = selectTrees(repositories, { isWithoutPrograms, deployed });
  const requests = kustomize.map(selectRequestedTree);
  const requested = requests.filter((it) => 'tree' in it);
  const requestErrors = requests.flatMap((it) => ('error' in it ? it.error : []));
  // A root that a delivery has built is not built again, because it may need that delivery's
  // patches.
  const roots = selection.trees.filter(({ tree }) => !deployed.some((it) => it.replaces(tree)));
  const trees = [...roots, ...requested];
  // A file's key is its real path, by which builds know it. If nothing is built, the absolute path
  // is enough, and saves resolving the links of thousands of files.
  const hasRenderings = trees.length + deployed.length + selection.unlistedPatches.size > 0;
  const keyOf = hasRenderings ? realPathOf : resolve;
  const namesByKey = new Map(files.toReversed().map((file) => [keyOf(file), file]));
  const fromTrees = await buildTrees(trees, deployed, namesByKey, options);

  const ownInputs = new Map<string, Input>();
  for (const file of files) {
    const key = keyOf(file);
    if (fromTrees.has(key)) continue;
    const input = inputOf(file, key, found, selection, options);
    if (input !== undefined) ownInputs.set(resolve(file), { ...input, deployedAs: [key] });
  }
  const groups = new Map<string, Input[]>();
  for (const { path, files: members, roots: searched } of searches) {
    if (searched.length === 0) continue;
    const own = members.flatMap((file) => ownInputs.get(resolve(file)) ?? []);
    const keys = members.map((file) => keyOf(file));
    const rendered = deployed.flatMap((it) => it.inputsFor(keys));
    groups.set(path, [...own, ...fromTrees.inputsFor(keys), ...rendered]);
  }
  for (const { tree, requestedAs = '' } of requested)
    groups.set(requestedAs, fromTrees.inputsFor([tree.top.file]));
  const streams = paths.includes('-') ? [await stdinInput()] : [];
  if (streams.length > 0) groups.set('standard input', streams);
  const isUnlisted = (key: string): boolean =>
    selection.unlistedFiles.has(key) && !deployed.some((it) => it.hasRendered(key));
  const { errors, warnings } = listRunProblems(found);
  const unsortedRendered = deployed.flatMap((it) => it.inputs);
  return {
    all: [...ownInputs.values(), ...fromTrees.inputs, ...unsortedRendered, ...streams],
    inFileOrder: [...ownInputs.values(), ...fromTrees.inputs, ...found.renderedInputs, ...streams],
    groups,
    repositories,
    trees: fromTrees,
    selectedNames: files.concat(
      streams.length > 0 ? stdinName : [],
      fromTrees.listFilesOfSelectedRoots(),
    ),
    rootCount: fromTrees.rootCount,
    partlyCheckedRoots: new Set([
      ...selection.partlyCheckedRoots,
      ...deployed.flatMap((it) => it.partlyCheckedRoot ?? []),
    ]),
    unlisted: [...ownInputs].filter(([file]) => isUnlisted(keyOf(file))).map(([, input]) => input),
    unusedValuesFiles: files.filter((it) => isUnusedValues(it, found) && !fromTrees.has(keyOf(it))),
    errors: [...errors, ...requestErrors, ...fromTrees.errors],
    warnings,
  };
}

const listRunProblems = ({ searches, deployed }: Found): Pick<Inputs, 'errors' | 'warnings'> => ({
  errors: [...searches, ...deployed].flatMap((it) => [...it.errors]),
  warnings: [
    ...searches.flatMap(describeOutsideLinks),
    ...deployed.flatMap((it) => [...it.warnings]),
  ],
});

const listFiles = (searches: readonly PathSearch[]): string[] =>
  uniqueBy(
    searches.flatMap((it) => it.files),
    (file) => resolve(file),
  );

/** @param names The name of each selected file, by its real path. */
async function buildTrees(
  trees: readonly SelectedTree[],
  deployed: readonly Deployed[],
  names: ReadonlyMap<string, string>,
  options: HostedOptions,
): Promise<TreeInputs> {
  const { run, isWithoutPrograms = false } = options;
  const built = await findOutcomes(trees, options);
  const outcomes = new Map([...built, ...deployed.flatMap(sortRenderedOutcomes)]);
  const inputs = new TreeInputs(outcomes, names);
  if (isWithoutPrograms) return inputs;
  const scope = {
    isNamed: (file: string) => names.has(file),
    hasAllUsers: run.settings.exclude.length === 0,
  };
  for (const problem of await findUnmatchedEdits(outcomes, scope, options))
    inputs.addSharedProblem(problem);
  return inputs;
}

/**
 * Returns the files of a path that have whole objects, and are not patches, data or templates.
 * @throws Error if the path cannot be read.
 */
export async function findManifests(path: string, mayRunGit: boolean): Promise<string[]> {
  const host = { ...createDiskHost(), mayRunGit };
  const found = await searchPath(path, () => false, host);
  if (found.errors.length > 0) throw new Error(found.errors.join('; '));
  const { roles } = host;
  const { trees, unlistedPatches } = selectTrees(
    await surveyRepositories([found], () => false, host),
  );
  return found.files.filter((file) => {
    const key = realPathOf(file);
    const uses = trees.flatMap(({ tree }) => tree.roles.get(key) ?? []);
    if (uses.length > 0) return uses.includes('resource');
    return hasWholeObjects(roles.of(file)) && !unlistedPatches.has(key);
  });
}

/** Whether a file such as `old-values.yaml` is in a rendered chart, but no case has used it. */
function isUnusedValues(file: string, { roles, deployed }: Found): boolean {
  const isFurtherValues =
    deployed.length > 0 &&
    roles.of(file) === 'chart-values' &&
    !/^values\.yaml$|\.json$/.test(basename(file));
  const key = isFurtherValues ? realPathOf(file) : undefined;
  return key !== undefined && deployed.some((it) => it.hasRendered(key) && !it.usedValues.has(key));
}

/**
 * Returns the input for a file that no kustomization lists, or undefined for a template or a values
 * file that the rendering of its chart has already checked.
 * @param key The file's real path.
 */
function inputOf(
  file: string,
  key: string,
  { roles, deployed, repositories }: Found,
  { unlistedPatches, unlistedFluxFiles }: Selection,
  { host: { sources }, isWithoutPrograms = false }: HostedOptions,
): Input | undefined {
  const unsavedText = sources.unsavedTexts.get(key);
  const role = roles.of(file);
  if (role === 'chart-template' || role === 'chart-values') {
    if (deployed.some((it) => it.hasRendered(key))) return undefined;
    return skippedInput(file, role === 'chart-template' ? role : 'other');
  }
  if (role === 'other') return skippedInput(file, role);
  if (role === 'chart-crd')
    return { ...fileInput(file, {}, unsavedText), facts: ['installed-by-helm'] };
  const patchInput = (incompleteReason: string): Input => ({
    ...fileInput(file, { completeness: 'patch' }, unsavedText),
    incompleteReason,
  });
  if (role === 'chart-data') return patchInput('a template of its chart reads this file');
  if (role === 'patch') return patchInput('this file is a patch for kubeadm');
  if (unlistedPatches.has(key))
    return { ...patchInput('no kustomization uses this patch'), facts: ['unused-patch'] };
  // An editor cannot render the file's deliveries now, so it estimates what their patches change.
  if (isWithoutPrograms && !unlistedFluxFiles.has(key)) {
    const [edits] = repositories.flatMap((it) => findDeliveryEdits(key, it, sources) ?? []);
    if (edits !== undefined)
      return {
        ...fileInput(file, toFileOptions(edits, key), unsavedText),
        listBuiltNames: (written) => listDeliveredNames(written, edits),
      };
  }
  const input = fileInput(file, {}, unsavedText);
  if (deployed.some((it) => it.hasRendered(key))) return input;
  if (unlistedFluxFiles.has(key)) return { ...input, facts: ['unlisted-flux-file'] };
  // If a delivery that could not be rendered patches an object, that object may lack fields.
  const [findCompletingDelivery] = repositories.flatMap(
    (it) => createCompletingDeliveryFinder(key, it, sources, deployed) ?? [],
  );
  if (findCompletingDelivery === undefined) return input;
  const deliveryOf = (value: Json | undefined): string | undefined =>
    isJsonObject(value)
      ? findCompletingDelivery(toCandidate(value, { file: key, value }))
      : undefined;
  const [completingDelivery] = sources
    .objectsOf(key)
    .flatMap(({ value }) => deliveryOf(value) ?? []);
  if (completingDelivery === undefined) return input;
  const isComplete = (object: JsonObject): boolean => deliveryOf(object) === undefined;
  return {
    ...fileInput(file, { completeness: 'partial', isComplete }, unsavedText),
    completingDelivery,
    incompleteReason: unrenderedDeliveryReason,
  };
}
