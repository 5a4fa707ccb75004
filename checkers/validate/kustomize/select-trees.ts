// Finds the roots that include the selected files, and which must therefore be built. It also
// classifies the selected files that no kustomization lists.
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
  /**
   * Present if a delivery applies the tree but could not be rendered, so its patches may add
   * fields.
   */
  readonly findCompletingDelivery?: CompletingDeliveryFinder | undefined;
  /** Whether Flux may build the tree, although no delivery that was rendered does. */
  readonly mayBeBuiltByFlux?: () => boolean;
  /** The estimated edits of the tree's deliveries, while an editor cannot render those. */
  readonly deliveryEdits?: DeliveryEdits | undefined;
  /** Present if the tree was built for a Flux or Argo CD object, with that object's settings. */
  readonly delivery?: TreeDelivery;
}

/** The additions of a Flux or Argo CD object to a build. */
export interface TreeDelivery {
  /** Whether no variables are substituted, so that `${NAME}` reaches the API server unchanged. */
  readonly isLiteral: boolean;
  /** How and where its objects are applied. */
  readonly applying?: Pick<FileOptions, 'isServerSide' | 'needsNamespace' | 'clusters'>;
  /** Returns the entries of its `patches`, where they are written. */
  listPatches(): SourceField[];
  /**
   * Returns the delivery's setting or variable that causes a problem, such as an invalid
   * `targetNamespace`. The problem is then reported there, and not at `trace`.
   */
  findCause(problem: Problem, object: JsonObject, trace: Trace): SourceField | undefined;
}

export interface Selection {
  readonly trees: readonly SelectedTree[];
  /** The real paths of the selected files that no kustomization lists, but that are patches. */
  readonly unlistedPatches: ReadonlySet<string>;
  /** The real paths of the selected files that lie beside a kustomization, but that none lists. */
  readonly unlistedFiles: ReadonlySet<string>;
  /** The real paths of the unlisted files with Flux objects that lie beside listed files. */
  readonly unlistedFluxFiles: ReadonlySet<string>;
  /** The roots of the repositories that have a selected tree, but were not searched as a whole. */
  readonly partlyCheckedRoots: ReadonlySet<string>;
}

/** Returns the trees that include a selected file. */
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
  const unlistedFluxFiles = new Set<string>();
  const partlyCheckedRoots = new Set<string>();
  for (const survey of repositories) {
    const { repository, index, selectedFiles, isSearched } = survey;
    if (index === undefined) continue;
    const files = new Set(selectedFiles.map(realPathOf));
    const all = index.listTrees();
    const { treesByFile } = index;
    const listing = new Set([...files].flatMap((file) => treesByFile.get(file) ?? []));
    const unlisted = [...files].filter((file) => !treesByFile.has(file));
    // After a rename, a pre-commit hook passes only the new name, while the kustomization still
    // lists the old one. So an unlisted file also selects a broken kustomization around it.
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
      // If all edits are known, `deliveryEdits` decides for each field, which is more exact.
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
      if (commented.has(file) || isEvidentPatch(file, index, all)) unlistedPatches.add(file);
      if (directories.has(dirname(file))) unlistedFiles.add(file);
    }
    for (const file of listUnlistedFluxFiles(unlisted, listed)) unlistedFluxFiles.add(file);
  }
  return { trees, unlistedPatches, unlistedFiles, unlistedFluxFiles, partlyCheckedRoots };
}

/**
 * Whether Flux may build a tree. Unlike kubectl, Flux allows files outside the tree's directory.
 */
function mayFluxBuild({ top, resources }: Tree, { index, gitOps }: SurveyedRepository): boolean {
  if (index?.usesFlux !== true) return false;
  // Flux can build a Component or a cluster's entrypoint although no `spec.path` names it.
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
function listUnlistedFluxFiles(unlisted: readonly string[], listed: readonly string[]): string[] {
  const directories = new Set(listed.map((file) => dirname(file)));
  return unlisted.filter(
    (file) =>
      directories.has(dirname(file)) &&
      /^apiVersion:.*\.toolkit\.fluxcd\.io\//m.test(readText(file)),
  );
}

/**
 * Returns the directories of a tree's faulty kustomizations, whose lists of files may be
 * incomplete.
 */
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

/**
 * Whether an unlisted file is evidently a patch, by its path or its content. For example,
 * Kubebuilder creates `patches/webhook_in_jobs.yaml`, which is unused at first.
 */
function isEvidentPatch(file: string, index: KustomizationIndex, trees: readonly Tree[]): boolean {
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

/**
 * Returns the top kustomizations, for `Input.deployedAs`. The list is empty for an argument of
 * `-k`, which the user applies by hand, so it never counts as undeployed.
 */
export const listTops = (trees: readonly SelectedTree[]): string[] =>
  trees.some((it) => it.requestedAs !== undefined) ? [] : trees.map(({ tree }) => tree.top.file);

/**
 * Combines how the trees are applied into the strictest options, because an object must pass in
 * each.
 */
export function applyingOf(trees: readonly SelectedTree[]): NonNullable<TreeDelivery['applying']> {
  const all = trees.flatMap(({ delivery }) => delivery?.applying ?? []);
  return {
    isServerSide: all.some((it) => it.isServerSide),
    needsNamespace: all.some((it) => it.needsNamespace),
    clusters: all.flatMap((it) => it.clusters ?? []),
  };
}
