// Runs kustomize on the selected trees. A tree is not built if it cannot be, or if it only lists
// files, which are faster to check directly.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.js';
import { listClusterScopedKinds } from '../../../apiserver/kinds/built-in-resources.js';
import { inParallel } from '../../../runtime/in-parallel.js';
import { namespacedReferences } from '../../repository/kustomize/fields.js';
import { BuildFailure, MissingProgram } from '../../repository/kustomize/program.js';
import { hasOnlyFields, type Tree } from '../../repository/kustomize/tree.js';
import { buildTree, type BuildContext } from '../../repository/overlay/build-tree.js';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.js';
import {
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import { findNonStringKeys } from './build-failure.js';
import { toBuiltObject, type BuiltObject } from './built-object.js';
import type { SelectedTree } from './select-trees.js';

export type TreeOutcome =
  | { readonly type: 'built'; readonly objects: readonly BuiltObject[] }
  | { readonly type: 'failed'; readonly failure: BuildFailure }
  /** Neither kubectl nor kustomize is installed. */
  | { readonly type: 'no-program' }
  /** The tree only lists files, so they are checked as they are written, without a build. */
  | { readonly type: 'listed' }
  /** The tree has a mistake such as a missing file, or a build blocker such as a remote base. */
  | { readonly type: 'unbuildable' }
  /** The build of the tree's delivery has failed. deployed/delivery-checks.ts reports why. */
  | { readonly type: 'undelivered' }
  /** A Component that nothing includes has no objects to change. */
  | { readonly type: 'unused-component' }
  /** An editor builds the tree later, when its files are saved. */
  | { readonly type: 'postponed' }
  /** The editor's workspace is not trusted, so kustomize must not run. */
  | { readonly type: 'untrusted' };

/** The state and callbacks that all builds of one run share. */
export interface RunContext extends Pick<BuildContext, 'signal' | 'cache' | 'secrets'> {
  readonly onProgress?: ((activity: string) => void) | undefined;
  /** If this returns an outcome, the tree is not built. An editor uses it for unsaved files. */
  readonly postpone?: ((tree: Tree) => TreeOutcome | undefined) | undefined;
}

export async function findOutcomes(
  selected: readonly SelectedTree[],
  context: RunContext,
): Promise<Map<SelectedTree, TreeOutcome>> {
  const outcomes = new Map<SelectedTree, TreeOutcome>();
  for (const each of selected) {
    const outcome = findOutcomeWithoutBuild(each) ?? context.postpone?.(each.tree);
    if (outcome !== undefined) outcomes.set(each, outcome);
  }
  const pending = selected.filter((each) => !outcomes.has(each));
  if (pending.length === 0) return outcomes;
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-validate-'));
  const build = async (each: SelectedTree): Promise<void> => {
    context.onProgress?.(`building ${portableNameOf(each.tree.top.directory)}`);
    outcomes.set(each, await buildRoot(each.tree, { ...context, directory, index: each.index }));
  };
  // The largest trees start first, so that none of them runs alone at the end.
  pending.sort((a, b) => b.tree.roles.size - a.tree.roles.size);
  try {
    await inParallel(pending, build, maxParallelRenderers);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  // If several roots share a mistake, the report has the message of the first. Builds finish in any
  // order, so the given order is restored to keep the report the same in each run.
  return new Map([...outcomes].sort(([a], [b]) => selected.indexOf(a) - selected.indexOf(b)));
}

async function buildRoot(tree: Tree, context: BuildContext): Promise<TreeOutcome> {
  try {
    const { manifests } = await buildTree(tree, context);
    return { type: 'built', objects: manifests.map((it) => toBuiltObject(it, tree)) };
  } catch (error) {
    if (error instanceof BuildFailure) return { type: 'failed', failure: error };
    if (error instanceof MissingProgram) return { type: 'no-program' };
    throw error;
  }
}

/**
 * Returns the outcome of a tree for which kustomize need not or must not run, or else undefined.
 */
function findOutcomeWithoutBuild(selected: SelectedTree): TreeOutcome | undefined {
  const { tree, index, requestedAs } = selected;
  if (tree.top.isComponent && requestedAs === undefined) return { type: 'unused-component' };
  // Kustomize accepts some files that our parser rejects. It must not run on those, because their
  // paths could not be read, and so may lead out of the repository.
  const hasSyntaxError = [...tree.roles].some(
    ([file, role]) =>
      (role === 'kustomization' || role === 'plugin') &&
      index.sources.documentsOf(file).some(({ document }) => document.error !== undefined),
  );
  if (hasSyntaxError || tree.mistakes.length > 0) return { type: 'unbuildable' };
  if (tree.buildBlockers.length > 0)
    return mayLeaveRepository(selected) ? undefined : { type: 'unbuildable' };
  const onlyLists = tree.layers.every(({ kustomization }) =>
    hasOnlyFields(kustomization, 'needsNoBuild'),
  );
  return onlyLists && canSkipBuild(tree, index.sources) ? { type: 'listed' } : undefined;
}

/** With `-k`, the user asks for the build of `kubectl apply -k`, which also fetches remote bases. */
const mayLeaveRepository = ({ tree, requestedAs }: SelectedTree): boolean =>
  requestedAs !== undefined &&
  !tree.buildBlockers.some(({ failsPlainBuild }) => failsPlainBuild === true);

/** Whether the objects of a tree have all their fields in their own files. */
export const addsNoFields = ({ layers }: Tree): boolean =>
  layers.every(({ kustomization }) => hasOnlyFields(kustomization, 'needsNoBuild', 'keepsObjects'));

/**
 * Matches a scalar that a build changes: `yes` is a boolean for kubectl but a string for kustomize,
 * and a date such as `2024-01-31` becomes a timestamp.
 */
export const ambiguousScalar =
  /(?:[:-][ \t]|[[,])[ \t]*(?:y|n|yes|no|on|off|\d{4}-\d\d?-\d\d?)[ \t]*(?:[#,\]}]|$)/im;
const validNamespace = /^(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?)?$/;

/**
 * Whether checking the listed files gives the same verdict as checking their build. Each condition
 * rules out one way in which kustomize would fail or change an object.
 */
function canSkipBuild({ layers, resources }: Tree, sources: SourceFiles): boolean {
  const contents = layers.map(({ kustomization }) => kustomization.content);
  const namespaces = contents.map((content) => selectString(content, 'namespace'));
  const objects = resources.flatMap((file) => sources.objectsOf(file));
  const setsNamespace = namespaces.some((namespace) => namespace !== '');
  const ids = objects.map((object) => idOf(object, setsNamespace));
  const hasResources = (content: SourceField): boolean =>
    ['resources', 'bases'].some((name) => selectFields(content, name).length > 0);
  return (
    contents.every((content) => hasResources(content) && !content.document.overwritesKeys) &&
    namespaces.every((namespace) => validNamespace.test(namespace)) &&
    new Set(ids).size === ids.length &&
    objects.every(({ value }) => getString(value, 'metadata', 'name') !== '') &&
    !(setsNamespace && objects.some(lacksNamespaceInReference)) &&
    objects.every((object) => findNonStringKeys(object).length === 0) &&
    !objects.some(({ document }) => ambiguousScalar.test(document.text))
  );
}

/**
 * Whether a reference, such as a binding's subject, lacks a namespace that the build may fill in.
 */
const lacksNamespaceInReference = (object: SourceField): boolean =>
  Object.entries(namespacedReferences)
    .filter(([kind]) => kind === getString(object.value, 'kind'))
    .flatMap(([, path]) => selectFields(object, path))
    .filter(({ value }) => !['User', 'Group'].includes(getString(value, 'kind')))
    .some(({ value }) => getString(value, 'namespace') === '');

let clusterScopedKinds: ReadonlySet<string> | undefined;

/** Returns an object's identity after the build. Kustomize fails if two objects share one. */
function idOf({ value }: SourceField, setsNamespace: boolean): string {
  const kind = getString(value, 'kind');
  // The `namespace` of a kustomization gives all Namespaces the same name.
  if (setsNamespace && kind === 'Namespace') return kind;
  const { group } = parseApiVersion(getString(value, 'apiVersion'));
  clusterScopedKinds ??= new Set(listClusterScopedKinds());
  const ignoresNamespace = setsNamespace || clusterScopedKinds.has(kind);
  const namespace = ignoresNamespace ? '' : getString(value, 'metadata', 'namespace') || 'default';
  return [group, kind, namespace, getString(value, 'metadata', 'name')].join('/');
}
