// Runs kustomize on each tree (a kustomization with all that it includes) that a run has selected,
// and returns the outcome of each: its objects, its error, or the reason why it was not built.
//
// Kustomize does not run for a tree with a mistake, such as a missing file. Without `-k`, it does
// not run for a remote base either. A tree that only lists files, as in `resources: [a.yaml]`, is
// checked directly if that gives the same verdict (`canSkipBuild`).
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.ts';
import { DocumentTooLargeError } from '../../../apiserver/apimachinery/yaml/syntax-error.ts';
import { listClusterScopedKinds } from '../../../apiserver/kinds/built-in-resources.ts';
import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import { namespacedReferences } from '../../repository/kustomize/fields.ts';
import { BuildFailure, MissingProgram } from '../../repository/kustomize/program.ts';
import { hasOnlyFields, type Tree } from '../../repository/kustomize/tree.ts';
import { buildTree, type BuildContext } from '../../repository/overlay/build-tree.ts';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.ts';
import {
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { findNonStringKeys } from './build-failure.ts';
import { toBuiltObject, type BuiltObject } from './built-object.ts';
import type { SelectedTree } from './select-trees.ts';

export type TreeOutcome =
  | { readonly type: 'built'; readonly objects: readonly BuiltObject[] }
  | { readonly type: 'failed'; readonly failure: BuildFailure }
  /** Neither kubectl nor kustomize is installed. */
  | { readonly type: 'no-program' }
  /** The tree only lists files, so they are checked as they are written, without a build. */
  | { readonly type: 'listed' }
  /** The tree has a mistake such as a missing file, or a build blocker such as a remote base. */
  | { readonly type: 'unbuildable' }
  /** The build for a Flux or Argo CD object has failed. deployed/delivery-checks.ts reports why. */
  | { readonly type: 'undelivered' }
  /** The tree is a Component that nothing includes, so it has no objects to change. */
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
  // The given order is restored, because builds finish in any order. The order matters if trees
  // share a mistake: the report has the message of the first tree.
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

/** Returns the outcome of a tree that kustomize need not or must not build, or else undefined. */
function findOutcomeWithoutBuild(selected: SelectedTree): TreeOutcome | undefined {
  const { tree, index, requestedAs } = selected;
  const isArgumentOfK = requestedAs !== undefined;
  if (tree.top.isComponent && !isArgumentOfK) return { type: 'unused-component' };
  if (hasUnparsableSettings(tree, index.sources) || tree.mistakes.length > 0)
    return { type: 'unbuildable' };
  if (findOversizedResource(tree, index.sources) !== undefined) return { type: 'unbuildable' };
  if (tree.buildBlockers.length > 0) {
    // With `-k`, the user asks for the build of `kubectl apply -k`, which does fetch remote bases.
    // Some blockers, such as `helmCharts`, make that command fail too.
    const kubectlCanBuild = tree.buildBlockers.every((it) => it.failsPlainBuild !== true);
    return isArgumentOfK && kubectlCanBuild ? undefined : { type: 'unbuildable' };
  }
  // The fields that need no build are `apiVersion`, `kind`, `resources`, `bases` and `namespace`.
  const onlyListsFiles = tree.layers.every(({ kustomization }) =>
    hasOnlyFields(kustomization, 'needsNoBuild'),
  );
  return onlyListsFiles && canSkipBuild(tree, index.sources) ? { type: 'listed' } : undefined;
}

/**
 * Whether a kustomization or a plugin's configuration has a YAML syntax error. Kustomize may accept
 * the file, but must not run: its paths are unchecked, and may lead out of the repository.
 */
const hasUnparsableSettings = ({ roles }: Tree, sources: SourceFiles): boolean =>
  [...roles].some(
    ([file, role]) =>
      (role === 'kustomization' || role === 'plugin') &&
      sources.documentsOf(file).some(({ document }) => document.error !== undefined),
  );

/** Kustomize may take minutes for such a file, and its output could not be read either. */
export const findOversizedResource = (
  { resources }: Tree,
  sources: SourceFiles,
): SourceField | undefined =>
  resources
    .flatMap((file) => sources.documentsOf(file))
    .find(({ document }) => document.error instanceof DocumentTooLargeError);

/**
 * Whether a build adds no field to any object, apart from a namespace. That is so if the tree's
 * kustomizations have only fields such as `resources`, `namespace` and `sortOptions`.
 */
export const addsNoFields = ({ layers }: Tree): boolean =>
  layers.every(({ kustomization }) => hasOnlyFields(kustomization, 'needsNoBuild', 'keepsObjects'));

/**
 * Matches a line with a scalar that a build changes. In `a: yes`, kubectl reads a boolean but
 * kustomize a string. In `a: 2024-01-31`, kustomize turns the date into a timestamp.
 */
export const ambiguousScalar =
  /(?:[:-][ \t]|[[,])[ \t]*(?:y|n|yes|no|on|off|\d{4}-\d\d?-\d\d?)[ \t]*(?:[#,\]}]|$)/im;

/** Matches a DNS label, or the empty string of a kustomization that sets no namespace. */
const validNamespace = /^(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?)?$/;

/**
 * Whether a tree that only lists files has the same verdict without a build. The build is needed if
 * kustomize may fail, or may change whether an object is valid.
 */
function canSkipBuild({ layers, resources }: Tree, sources: SourceFiles): boolean {
  const kustomizations = layers.map(({ kustomization }) => kustomization.content);
  const namespaces = kustomizations.map((content) => selectString(content, 'namespace'));
  const setsNamespace = namespaces.some((namespace) => namespace !== '');
  const objects = resources.flatMap((file) => sources.objectsOf(file));
  const ids = objects.map((object) => builtIdOf(object, { setsNamespace }));
  const hasDuplicateObjects = new Set(ids).size < ids.length;
  const buildMayFail =
    kustomizations.some((content) => listsNothing(content) || hasRepeatedKey(content)) ||
    hasDuplicateObjects ||
    objects.some(({ value }) => getString(value, 'metadata', 'name') === '') ||
    objects.some((object) => findNonStringKeys(object).length > 0);
  if (buildMayFail) return false;
  const buildMayChangeValidity =
    namespaces.some((namespace) => !validNamespace.test(namespace)) ||
    (setsNamespace && objects.some(lacksNamespaceInReference)) ||
    objects.some(
      ({ document }) => ambiguousScalar.test(document.text) || document.changesKeys === true,
    );
  return !buildMayChangeValidity;
}

const listsNothing = (kustomization: SourceField): boolean =>
  ['resources', 'bases'].every((name) => selectFields(kustomization, name).length === 0);

const hasRepeatedKey = ({ document }: SourceField): boolean => document.overwritesKeys;

/**
 * Whether an object has a reference without a namespace, which the kustomization's `namespace` may
 * fill in. Examples are a webhook's Service, and a ServiceAccount among the subjects of a
 * ClusterRoleBinding. A User or a Group has no namespace.
 */
const lacksNamespaceInReference = (object: SourceField): boolean =>
  Object.entries(namespacedReferences)
    .filter(([kind]) => kind === getString(object.value, 'kind'))
    .flatMap(([, path]) => selectFields(object, path))
    .filter(({ value }) => !['User', 'Group'].includes(getString(value, 'kind')))
    .some(({ value }) => getString(value, 'namespace') === '');

let clusterScopedKinds: ReadonlySet<string> | undefined;

/** Returns an object's identity after the build. Kustomize fails if two objects share one. */
function builtIdOf({ value }: SourceField, { setsNamespace }: { setsNamespace: boolean }): string {
  const kind = getString(value, 'kind');
  // The `namespace` of a kustomization gives all Namespaces the same name, and moves all other
  // objects into the same namespace.
  if (setsNamespace && kind === 'Namespace') return kind;
  const { group } = parseApiVersion(getString(value, 'apiVersion'));
  clusterScopedKinds ??= new Set(listClusterScopedKinds());
  const ignoresNamespace = setsNamespace || clusterScopedKinds.has(kind);
  const namespace = ignoresNamespace ? '' : getString(value, 'metadata', 'namespace') || 'default';
  return [group, kind, namespace, getString(value, 'metadata', 'name')].join('/');
}
