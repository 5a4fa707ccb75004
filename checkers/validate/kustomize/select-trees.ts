// Finds the kustomizations through which the selected files are checked.
import { realpathSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { describeFailure } from '../../../client/describe-failure.js';
import type { FileOptions } from '../../../client/diagnostics/check-file.js';
import type { Problem } from '../../../client/diagnostics/problem.js';
import { isInside } from '../../repository/files/root.js';
import { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import { isKustomizationFile, requireKustomization } from '../../repository/kustomize/program.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { readText, type SourceField } from '../../repository/files/source-files.js';
import type { ClusterCoverage } from '../deployed/cluster-coverage.js';
import { findGitRoot, realPathOf, type SurveyedRepository } from '../survey.js';
import {
  createCompletingDeliveryFinder,
  findDeliveryEdits,
  type DeliveryEdits,
  type CompletingDeliveryFinder,
} from './delivery-edits.js';
import type { Trace } from './trace-field.js';

export interface SelectedTree {
  readonly tree: Tree;
  readonly index: KustomizationIndex;
  /** The argument of `-k`, if that has selected the tree. */
  readonly requestedAs?: string;
  /** It is set if a delivery that was not rendered names the tree. */
  readonly findCompletingDelivery?: CompletingDeliveryFinder | undefined;
  /** Whether Flux may build the tree, although no delivery that was rendered does. */
  readonly mayBeBuiltByFlux?: () => boolean;
  /** It is set in place of `delivery` while an editor cannot render the deliveries. */
  readonly deliveryEdits?: DeliveryEdits | undefined;
  /** It is set if a Flux or Argo CD object has built the tree, with settings of its own. */
  readonly delivery?: TreeDelivery;
}

/** The additions of a Flux or Argo CD object to a build. */
export interface TreeDelivery {
  /** Whether `${NAME}` in a built object is certainly sent as it is. */
  readonly isLiteral: boolean;
  /** How and where its objects are applied. */
  readonly applying?: Pick<FileOptions, 'isServerSide' | 'needsNamespace' | 'clusters'>;
  /** Returns the entries of its `patches`, where they are written. */
  listPatches(): SourceField[];
  /** Returns the setting or the variable that is responsible for a problem in place of `trace`. */
  findCause(problem: Problem, object: JsonObject, trace: Trace): SourceField | undefined;
}

export interface Selection {
  readonly trees: readonly SelectedTree[];
  /** The real paths of the selected files that no kustomization lists, but that are patches. */
  readonly unlistedPatches: ReadonlySet<string>;
  /** The real paths of the selected files that lie beside a kustomization, but that none lists. */
  readonly unlistedFiles: ReadonlySet<string>;
  /** The real paths of the other unlisted files that only a patch of Flux would complete. */
  readonly leftovers: ReadonlySet<string>;
  /** The roots of the repositories that have a selected tree, but were not searched as a whole. */
  readonly partlyCheckedRoots: ReadonlySet<string>;
}

/** Returns the trees that reach a selected file. */
export function selectTrees(
  repositories: readonly SurveyedRepository[],
  {
    isWithoutPrograms = false,
    deployed = [],
  }: {
    isWithoutPrograms?: boolean;
    deployed?: readonly { readonly coverage: ClusterCoverage }[];
  } = {},
): Selection {
  const trees: SelectedTree[] = [];
  const unlistedPatches = new Set<string>();
  const unlistedFiles = new Set<string>();
  const leftovers = new Set<string>();
  const partlyCheckedRoots = new Set<string>();
  for (const survey of repositories) {
    const { repository, index, selectedFiles, isSearched } = survey;
    if (index === undefined) continue;
    const files = new Set(selectedFiles.map(realPathOf));
    const all = index.listTrees();
    const { treesByFile } = index;
    const listing = new Set([...files].flatMap((file) => treesByFile.get(file) ?? []));
    const unlisted = [...files].filter((file) => !treesByFile.has(file));
    // After a file is renamed, a hook gets only the new name, which nothing lists.
    const nearUnlisted = new Set(unlisted.map((file) => index.findDirectoryAround(file)));
    const isReached = (tree: Tree): boolean =>
      listing.has(tree) ||
      listBrokenDirectories(tree).some((directory) => nearUnlisted.has(directory));
    const reached = all.filter(isReached);
    for (const tree of reached) {
      const { directory } = tree.top;
      const deliveryEdits = isWithoutPrograms
        ? findDeliveryEdits(directory, survey, index.sources)
        : undefined;
      // An editor judges each known edit itself.
      const findCompletingDelivery =
        deliveryEdits?.hasUnknownEdits === false
          ? undefined
          : createCompletingDeliveryFinder(directory, survey, index.sources, deployed);
      trees.push({
        tree,
        index,
        deliveryEdits,
        findCompletingDelivery,
        mayBeBuiltByFlux: () => mayFluxBuild(tree, survey),
      });
    }
    if (reached.length > 0 && !isSearched) partlyCheckedRoots.add(repository.root);
    if (unlisted.length === 0) continue;
    const commented = index.listCommentedFiles();
    const listed = [...treesByFile.keys()];
    const directories = new Set(listed.filter(isKustomizationFile).map((it) => dirname(it)));
    for (const file of unlisted) {
      if (commented.has(file) || isPlainlyPatch(file, index, all)) unlistedPatches.add(file);
      if (directories.has(dirname(file))) unlistedFiles.add(file);
    }
    for (const file of listLeftovers(unlisted, listed)) leftovers.add(file);
  }
  return { trees, unlistedPatches, unlistedFiles, leftovers, partlyCheckedRoots };
}

function mayFluxBuild({ top, resources }: Tree, { index, gitOps }: SurveyedRepository): boolean {
  if (index?.usesFlux !== true) return false;
  // No `path` names a Component, or the entrypoint of a cluster.
  if (top.isComponent || resources.some((it) => gitOps.deliveries.has(it))) return true;
  return (
    index.isBelowFluxPath(top.directory) ||
    gitOps.bootstrap.syncedDirectories.some((it) => isInside(it, top.directory)) ||
    gitOps.listFilesNaming(top.directory, { includesRoot: false }).length > 0
  );
}

/** Returns the tree of an argument of `-k`, or the reason why it has none. */
export function selectRequestedTree(path: string): SelectedTree | { readonly error: string } {
  try {
    const directory = realpathSync.native(requireKustomization(path));
    const root = findGitRoot(requireKustomization(path));
    const repository = { root: root ?? directory, trustsBases: root === undefined };
    const index = new KustomizationIndex(repository, []);
    const tree = index.findTree(directory);
    if (tree === undefined) return { error: `${path} leads out of the repository` };
    return { tree, index, requestedAs: path };
  } catch (error) {
    return { error: describeFailure(error).line };
  }
}

/**
 * Returns the unlisted files with Flux objects that lie among listed ones. Patches often supply
 * fields such as `interval`, so those files are not meant to be complete.
 */
function listLeftovers(unlisted: readonly string[], listed: readonly string[]): string[] {
  const directories = new Set(listed.map((file) => dirname(file)));
  return unlisted.filter(
    (file) =>
      directories.has(dirname(file)) &&
      /^apiVersion:.*\.toolkit\.fluxcd\.io\//m.test(readText(file)),
  );
}

/** A kustomization with a mistake may be meant to list more files than it does. */
const listBrokenDirectories = ({ mistakes, layers }: Tree): string[] => [
  ...mistakes.map(({ at }) => dirname(at.file)),
  ...layers
    .filter(({ kustomization }) => kustomization.content.document.error !== undefined)
    .map(({ kustomization }) => kustomization.directory),
];

const patchesDirectory = /(?:^|[\\/])patches[\\/]/i;
/** Matches `patch-a.yaml` or `a_patch.yaml` beside the kustomization. */
const patchFileName = /^patch(?:es)?[._-][^\\/]*$|^[^\\/]*[._-]patch(?:es)?\.\w+$/i;
const patchDirective = /^[ \t-]*\$patch:/m;

/** Operator scaffolds have patches that are not used yet, such as `patches/webhook_in_jobs.yaml`. */
function isPlainlyPatch(file: string, index: KustomizationIndex, trees: readonly Tree[]): boolean {
  const { sources } = index;
  const directory = index.findDirectoryAround(file);
  if (directory === undefined) return false;
  const path = relative(directory, file);
  if (patchesDirectory.test(path)) return true;
  const documents = sources.documentsOf(file);
  if (documents.some(({ document }) => patchDirective.test(document.text))) return true;

  const hasPatchName = patchFileName.test(path);
  const isJsonPatch = documents.every(({ value }) => Array.isArray(value));
  if (hasPatchName && (isJsonPatch || hasUnknownObjects(directory, trees))) return true;

  // Otherwise, a name such as `os-patch.yaml` counts only if there is an object to patch.
  const mayBePatch =
    hasPatchName ||
    /(?:^|[\\/])patch[\\/]|[._-]patch(?:es)?[._-]/i.test(path) ||
    trees.flatMap(listBrokenDirectories).includes(directory);
  if (!mayBePatch) return false;
  const ids = new Set(documents.map(kindAndNameOf));
  return trees
    .flatMap(({ resources }) => resources)
    .some((resource) => sources.objectsOf(resource).some((it) => ids.has(kindAndNameOf(it))));
}

/** Whether the kustomization of a directory includes what cannot be read, such as a remote base. */
const hasUnknownObjects = (directory: string, trees: readonly Tree[]): boolean =>
  trees.some(({ layers, buildBlockers }) =>
    layers
      .filter(({ kustomization }) => kustomization.directory === directory)
      .some(({ scope }) => buildBlockers.some(({ at }) => scope.has(at.file))),
  );

const kindAndNameOf = ({ value }: SourceField): string =>
  `${getString(value, 'kind')}/${getString(value, 'metadata', 'name')}`;

/** The user applies an argument of `-k` by hand, so it needs no cluster. */
export const listTops = (trees: readonly SelectedTree[]): string[] =>
  trees.some((it) => it.requestedAs !== undefined) ? [] : trees.map(({ tree }) => tree.top.file);

/** An object must pass in each of its deliveries. */
export function applyingOf(trees: readonly SelectedTree[]): NonNullable<TreeDelivery['applying']> {
  const all = trees.flatMap(({ delivery }) => delivery?.applying ?? []);
  return {
    isServerSide: all.some((it) => it.isServerSide),
    needsNamespace: all.some((it) => it.needsNamespace),
    clusters: all.flatMap((it) => it.clusters ?? []),
  };
}
