// Decides whether a tree needs a build, and runs the builds.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.js';
import { listClusterScopedKinds } from '../../../apiserver/kinds/built-in-resources.js';
import { inParallel } from '../../../runtime/in-parallel.js';
import { buildTree, type Build } from '../../repository/kustomize/build-tree.js';
import { namespacedReferences } from '../../repository/kustomize/fields.js';
import { hasOnlyFields, type Tree } from '../../repository/kustomize/tree.js';
import { maxParallelRenderers } from '../../repository/run-renderer.js';
import {
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../../repository/source-files.js';
import { portableNameOf } from '../../repository/working-directory.js';
import { findNonStringKeys } from './build-failure.js';
import type { SelectedTree } from './select-trees.js';

export type TreeOutcome =
  | Build
  /** The build would return the files as they are. */
  | { readonly type: 'listed' }
  /** The tree has a mistake or an obstacle, or a kustomization that does not parse. */
  | { readonly type: 'unbuildable' }
  /** A delivery has failed, and reports the reason itself. */
  | { readonly type: 'undelivered' }
  /** A Component that nothing includes has no objects to change. */
  | { readonly type: 'unused-component' }
  /** An editor builds the tree later, when its files are saved. */
  | { readonly type: 'postponed' }
  /** The editor allows no program to run. */
  | { readonly type: 'untrusted' };

export async function findOutcomes(
  selected: readonly SelectedTree[],
  signal: AbortSignal | undefined,
  onProgress?: (activity: string) => void,
): Promise<Map<SelectedTree, TreeOutcome>> {
  const outcomes = new Map<SelectedTree, TreeOutcome>();
  for (const each of selected) {
    const outcome = findOutcomeWithoutBuild(each);
    if (outcome !== undefined) outcomes.set(each, outcome);
  }
  const pending = selected.filter((each) => !outcomes.has(each));
  if (pending.length === 0) return outcomes;
  const temporaryDirectory = await mkdtemp(join(tmpdir(), 'frontdesk-validate-'));
  const build = async (each: SelectedTree): Promise<void> => {
    const { sources } = each.index;
    onProgress?.(`building ${portableNameOf(each.tree.top.directory)}`);
    outcomes.set(
      each,
      await buildTree(each.tree, {
        sources,
        temporaryDirectory,
        signal,
      }),
    );
  };
  // The largest trees start first, so that none of them runs alone at the end.
  pending.sort((a, b) => b.tree.roles.size - a.tree.roles.size);
  try {
    await inParallel(pending, build, maxParallelRenderers);
  } finally {
    await rm(temporaryDirectory, { recursive: true, force: true });
  }
  // The first root words a mistake that several share, so the order must not be that of the builds.
  return new Map([...outcomes].sort(([a], [b]) => selected.indexOf(a) - selected.indexOf(b)));
}

/** Returns undefined if only a build can tell. */
export function findOutcomeWithoutBuild(selected: SelectedTree): TreeOutcome | undefined {
  const { tree, index, requestedAs } = selected;
  if (tree.top.isComponent && requestedAs === undefined) return { type: 'unused-component' };
  // Kustomize reads some files that are not valid YAML. Their paths have not been checked.
  const hasSyntaxError = [...tree.roles].some(
    ([file, role]) =>
      (role === 'kustomization' || role === 'plugin') &&
      index.sources.documentsOf(file).some(({ document }) => document.error !== undefined),
  );
  if (hasSyntaxError || tree.mistakes.length > 0) return { type: 'unbuildable' };
  if (tree.obstacles.length > 0)
    return mayLeaveRepository(selected) ? undefined : { type: 'unbuildable' };
  const onlyLists = tree.layers.every(({ kustomization }) =>
    hasOnlyFields(kustomization, 'needsNoBuild'),
  );
  return onlyLists && isUnambiguous(tree, index.sources) ? { type: 'listed' } : undefined;
}

/** With `-k`, the user asks for the build of `kubectl apply -k`, which also fetches remote bases. */
const mayLeaveRepository = ({ tree, requestedAs }: SelectedTree): boolean =>
  requestedAs !== undefined &&
  !tree.obstacles.some(({ failsPlainBuild }) => failsPlainBuild === true);

/** Whether the objects of a tree have all their fields in their own files. */
export const addsNoFields = ({ layers }: Tree): boolean =>
  layers.every(({ kustomization }) => hasOnlyFields(kustomization, 'needsNoBuild', 'keepsObjects'));

/** Kustomize reads YAML 1.2, in which `yes` is a string, and it rewrites a date as a timestamp. */
export const ambiguousScalar =
  /(?:[:-][ \t]|[[,])[ \t]*(?:y|n|yes|no|on|off|\d{4}-\d\d?-\d\d?)[ \t]*(?:[#,\]}]|$)/im;
const validNamespace = /^(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?)?$/;

/** Whether kustomize accepts a list of files whenever the API server accepts their objects. */
function isUnambiguous({ layers, resources }: Tree, sources: SourceFiles): boolean {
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

const lacksNamespaceInReference = (object: SourceField): boolean =>
  Object.entries(namespacedReferences)
    .filter(([kind]) => kind === getString(object.value, 'kind'))
    .flatMap(([, path]) => selectFields(object, path))
    .filter(({ value }) => !['User', 'Group'].includes(getString(value, 'kind')))
    .some(({ value }) => getString(value, 'namespace') === '');

let clusterScopedKinds: ReadonlySet<string> | undefined;

/** Two objects with the same ID may conflict in the build. */
function idOf({ value }: SourceField, setsNamespace: boolean): string {
  const kind = getString(value, 'kind');
  if (setsNamespace && kind === 'Namespace') return kind;
  const { group } = parseApiVersion(getString(value, 'apiVersion'));
  clusterScopedKinds ??= new Set(listClusterScopedKinds());
  const ignoresNamespace = setsNamespace || clusterScopedKinds.has(kind);
  const namespace = ignoresNamespace ? '' : getString(value, 'metadata', 'namespace') || 'default';
  return [group, kind, namespace, getString(value, 'metadata', 'name')].join('/');
}
