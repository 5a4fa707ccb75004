// Decides which kustomizations must be built to check the files that the user has selected.
//
// For `validate base/deployment.yaml`, these are the overlays, such as prod and staging, that
// include the file. Only a root is built, which is a kustomization that no other includes. A root
// with all that it includes is a tree.
//
// A selected file that no kustomization lists is "unlisted", and is checked alone. This module also
// classifies those files, so that an unused patch is not checked as a complete object.
import { realpathSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import type { FileOptions } from '../../../client/diagnostics/check-file.ts';
import type { Problem } from '../../../client/diagnostics/problem.ts';
import { isInside } from '../../repository/files/root.ts';
import { KustomizationIndex } from '../../repository/kustomize/kustomization-index.ts';
import { isKustomizationFile, requireKustomization } from '../../repository/kustomize/program.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { readText, type SourceField } from '../../repository/files/source-files.ts';
import type { ClusterCoverage } from '../deployed/cluster-coverage.ts';
import { findGitRoot, realPathOf, type SurveyedRepository } from '../survey.ts';
import {
  createCompletingDeliveryFinder,
  findDeliveryEdits,
  findDeliveryWithComponents,
  type DeliveryEdits,
  type CompletingDeliveryFinder,
} from './delivery-edits.ts';
import type { Trace } from './trace-field.ts';

/**
 * A tree to check, with what is known about its deliveries: the Flux and Argo CD objects that apply
 * it, and that may add patches of their own.
 */
export interface SelectedTree {
  readonly tree: Tree;
  /** All kustomizations of the tree's repository, with their parsed files. */
  readonly index: KustomizationIndex;
  /** The argument of `-k`, if the user has named the tree with that flag. */
  readonly requestedAs?: string;
  /**
   * Returns the name of a delivery that could not be rendered, and whose patches may add fields to
   * an object. It is absent if no such delivery applies the tree.
   */
  readonly findCompletingDelivery?: CompletingDeliveryFinder | undefined;
  /** Returns the name of a delivery that adds components, whose objects a plain build lacks. */
  readonly findDeliveryWithComponents?: () => string | undefined;
  /** Whether Flux may build the tree, although no delivery that was rendered does. */
  readonly mayBeBuiltByFlux?: () => boolean;
  /**
   * An estimate of what the tree's deliveries change. Only an editor needs it, while it cannot
   * render them, as for an unsaved file.
   */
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
   * `targetNamespace`. The problem is then reported there, and not in the manifest or the patch
   * that `trace` has found.
   */
  findCause(problem: Problem, object: JsonObject, trace: Trace): SourceField | undefined;
}

export interface Selection {
  readonly trees: readonly SelectedTree[];
  /** The real paths of the unlisted files that look like patches. */
  readonly unlistedPatches: ReadonlySet<string>;
  /** The real paths of the unlisted files in a directory that has a kustomization. */
  readonly unlistedFiles: ReadonlySet<string>;
  /**
   * The real paths of the unlisted files that have Flux objects, and share a directory with a
   * listed file. Their missing fields are only warnings.
   */
  readonly unlistedFluxFiles: ReadonlySet<string>;
  /**
   * The root directories of the repositories that are only partly selected, and have a selected
   * tree. The run still loads the CRDs in their other parts.
   */
  readonly partlyCheckedRepositories: ReadonlySet<string>;
}

interface SelectOptions {
  /** Whether kustomize and Helm must not run, as in an editor while a file is unsaved. */
  readonly isWithoutPrograms?: boolean;
  /** For each repository, the deliveries that the run has rendered. */
  readonly deployed?: readonly { readonly coverage: ClusterCoverage }[];
}

/** Returns the trees that include a selected file, and the selected files that no tree includes. */
export function selectTrees(
  repositories: readonly SurveyedRepository[],
  options: SelectOptions = {},
): Selection {
  const trees: SelectedTree[] = [];
  const unlistedPatches = new Set<string>();
  const unlistedFiles = new Set<string>();
  const unlistedFluxFiles = new Set<string>();
  const partlyCheckedRepositories = new Set<string>();
  for (const survey of repositories) {
    const { repository, index, selectedFiles, isRootNamed } = survey;
    if (index === undefined) continue;
    const files = [...new Set(selectedFiles.map(realPathOf))];
    const unlisted = files.filter((file) => !index.treesByFile.has(file));
    const affected = findAffectedTrees(files, unlisted, index);
    for (const tree of affected) trees.push(toSelectedTree(tree, index, survey, options));
    if (affected.length > 0 && !isRootNamed) partlyCheckedRepositories.add(repository.root);
    const { patches, besideKustomization, withFluxObjects } = classifyUnlisted(unlisted, index);
    for (const file of patches) unlistedPatches.add(file);
    for (const file of besideKustomization) unlistedFiles.add(file);
    for (const file of withFluxObjects) unlistedFluxFiles.add(file);
  }
  return { trees, unlistedPatches, unlistedFiles, unlistedFluxFiles, partlyCheckedRepositories };
}

/** Returns the trees that include one of the files, or that probably should include one. */
function findAffectedTrees(
  files: readonly string[],
  unlisted: readonly string[],
  index: KustomizationIndex,
): Tree[] {
  const includingTrees = new Set(files.flatMap((file) => index.treesByFile.get(file) ?? []));
  // An unlisted file selects the nearest kustomization above it, if that kustomization is broken.
  // After `git mv a.yaml b.yaml`, a pre-commit hook passes only b.yaml, and the stale entry a.yaml
  // must still be reported.
  const aboveUnlisted = new Set(unlisted.map((file) => index.findDirectoryAround(file)));
  const isBrokenAboveUnlisted = (tree: Tree): boolean =>
    listBrokenDirectories(tree).some((directory) => aboveUnlisted.has(directory));
  return index.listTrees().filter((it) => includingTrees.has(it) || isBrokenAboveUnlisted(it));
}

function toSelectedTree(
  tree: Tree,
  index: KustomizationIndex,
  survey: SurveyedRepository,
  { isWithoutPrograms = false, deployed = [] }: SelectOptions,
): SelectedTree {
  const { directory } = tree.top;
  const deliveryEdits = isWithoutPrograms
    ? findDeliveryEdits(directory, survey, index.sources)
    : undefined;
  // If all edits are known, they show which fields are patched. The coarser
  // `findCompletingDelivery`, which judges whole objects, is then left out.
  const areAllEditsKnown = deliveryEdits?.hasUnknownEdits === false;
  return {
    tree,
    index,
    deliveryEdits,
    findCompletingDelivery: areAllEditsKnown
      ? undefined
      : createCompletingDeliveryFinder(directory, survey, index.sources, deployed),
    findDeliveryWithComponents: () => findDeliveryWithComponents(directory, survey, index.sources),
    mayBeBuiltByFlux: () => mayFluxBuild(tree, survey),
  };
}

/**
 * Whether Flux may build a tree. This matters because Flux, unlike kubectl, allows a kustomization
 * to list files outside its directory.
 */
function mayFluxBuild({ top, resources }: Tree, { index, gitOps }: SurveyedRepository): boolean {
  if (index?.usesFlux !== true) return false;
  // Flux can build two kinds of tree that no `spec.path` names: a Component, and a directory such
  // as clusters/prod, which lists the Flux Kustomizations themselves.
  if (top.isComponent || resources.some((it) => gitOps.deliveries.has(it))) return true;
  return (
    index.isBelowFluxPath(top.directory) ||
    // A FluxInstance of the Flux Operator names its directory in `spec.sync.path`.
    gitOps.bootstrap.syncedDirectories.some((it) => isInside(it, top.directory)) ||
    // This search of the text also finds a path with a variable, such as `./apps/${ENV}`.
    gitOps.listFilesNaming(top.directory, { includesRoot: false }).length > 0
  );
}

/** Returns the tree of an argument of `-k`, or the reason why it has none. */
export function selectRequestedTree(path: string): SelectedTree | { readonly error: string } {
  try {
    const directory = realpathSync.native(requireKustomization(path));
    const gitRoot = findGitRoot(requireKustomization(path));
    // Without git, the extent of the repository is unknown, so a base may be in any directory.
    const repository = { root: gitRoot ?? directory, trustsBases: gitRoot === undefined };
    const index = new KustomizationIndex(repository, []);
    const tree = index.findTree(directory);
    if (tree === undefined) return { error: `${path} leads out of the repository` };
    return { tree, index, requestedAs: path };
  } catch (error) {
    return { error: describeFailure(error).line };
  }
}

/** Sorts the unlisted files of one repository into the groups of `Selection`, which may overlap. */
function classifyUnlisted(
  unlisted: readonly string[],
  index: KustomizationIndex,
): Record<'patches' | 'besideKustomization' | 'withFluxObjects', string[]> {
  if (unlisted.length === 0) return { patches: [], besideKustomization: [], withFluxObjects: [] };
  // A file in a disabled entry, such as `#- path: patches/ca.yaml`, is taken for a patch.
  const commentedOut = index.listCommentedFiles();
  const listed = [...index.treesByFile.keys()];
  const directories = new Set(listed.filter(isKustomizationFile).map((it) => dirname(it)));
  return {
    patches: unlisted.filter((file) => commentedOut.has(file) || isEvidentPatch(file, index)),
    besideKustomization: unlisted.filter((file) => directories.has(dirname(file))),
    withFluxObjects: listUnlistedFluxFiles(unlisted, listed),
  };
}

/**
 * Returns the unlisted files that have Flux objects and share a directory with a listed file. Such
 * a file is probably a disabled app. It may lack required fields such as `interval`, because a
 * patch would add them once the file is listed again.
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
 * Returns the directories of a tree's kustomizations that have a mistake, such as a missing file or
 * a syntax error. Such a kustomization may be meant to list a file that appears to be unlisted.
 */
const listBrokenDirectories = ({ mistakes, layers }: Tree): string[] => [
  ...mistakes.map(({ at }) => dirname(at.file)),
  ...layers
    .filter(({ kustomization }) => kustomization.content.document.error !== undefined)
    .map(({ kustomization }) => kustomization.directory),
];

// The next three patterns match a path that is relative to the nearest kustomization.
/** Matches `patches/a.yaml`. */
const patchesDirectory = /(?:^|[\\/])patches[\\/]/i;
/** Matches `patch-a.yaml` or `a_patch.yaml` beside the kustomization. */
const patchFileName = /^patch(?:es)?[._-][^\\/]*$|^[^\\/]*[._-]patch(?:es)?\.\w+$/i;
/** Matches weaker signs of a patch, such as `patch/a.yaml` or `a-patch-v2.yaml`. */
const patchWordInPath = /(?:^|[\\/])patch[\\/]|[._-]patch(?:es)?[._-]/i;

const patchDirective = /^[ \t-]*\$patch:/m;

/**
 * Whether an unlisted file is evidently a patch, by its path or its content. For example,
 * Kubebuilder creates `patches/webhook_in_jobs.yaml`, which is unused at first.
 */
function isEvidentPatch(file: string, index: KustomizationIndex): boolean {
  const { sources } = index;
  const directory = index.findDirectoryAround(file);
  if (directory === undefined) return false;
  const path = relative(directory, file);
  if (patchesDirectory.test(path)) return true;
  const documents = sources.documentsOf(file);
  if (documents.some(({ document }) => patchDirective.test(document.text))) return true;

  // A file name alone proves nothing: `os-patch.yaml` may be a complete CronJob. The file must also
  // be a JSON patch, or have a possible target.
  const trees = index.listTrees();
  const hasPatchName = patchFileName.test(path);
  const isJsonPatch = documents.every(({ value }) => Array.isArray(value));
  if (hasPatchName && (isJsonPatch || hasUnknownObjects(directory, trees))) return true;

  // A broken kustomization is a sign too, because it may be meant to list the file as a patch.
  const mayBePatch =
    hasPatchName ||
    patchWordInPath.test(path) ||
    trees.flatMap(listBrokenDirectories).includes(directory);
  if (!mayBePatch) return false;
  // A strategic merge patch has the same kind and name as the resource that it patches.
  const ids = new Set(documents.map(kindAndNameOf));
  return trees
    .flatMap(({ resources }) => resources)
    .some((resource) => sources.objectsOf(resource).some((it) => ids.has(kindAndNameOf(it))));
}

/**
 * Whether the kustomization in a directory includes objects that cannot be read, such as those of a
 * remote base. A patch may be meant for any of them.
 */
const hasUnknownObjects = (directory: string, trees: readonly Tree[]): boolean =>
  trees.some(({ layers, buildBlockers }) =>
    layers
      .filter(({ kustomization }) => kustomization.directory === directory)
      .some(({ scope: includedFiles }) =>
        buildBlockers.some(({ at }) => includedFiles.has(at.file)),
      ),
  );

const kindAndNameOf = ({ value }: SourceField): string =>
  `${getString(value, 'kind')}/${getString(value, 'metadata', 'name')}`;

/**
 * Returns the top kustomization file of each tree, for `Input.deployedAs`. The list is empty if a
 * tree is an argument of `-k`. The user applies such a tree by hand, so it is never undeployed.
 */
export const listTops = (trees: readonly SelectedTree[]): string[] =>
  trees.some((it) => it.requestedAs !== undefined) ? [] : trees.map(({ tree }) => tree.top.file);

/**
 * Returns the options for checking an object that all of these trees include. Each option is the
 * strictest that a tree's delivery needs, because the object must be valid in every tree.
 */
export function applyingOf(trees: readonly SelectedTree[]): NonNullable<TreeDelivery['applying']> {
  const all = trees.flatMap(({ delivery }) => delivery?.applying ?? []);
  return {
    isServerSide: all.some((it) => it.isServerSide),
    needsNamespace: all.some((it) => it.needsNamespace),
    clusters: all.flatMap((it) => it.clusters ?? []),
  };
}
