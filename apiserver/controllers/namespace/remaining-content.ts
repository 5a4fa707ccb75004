// Lists the namespaced resources, and summarizes a terminating namespace's remaining objects and
// finalizers as status conditions.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import type { Resource } from '../../kinds/resource.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import type { Left } from '../framework/bulk-delete.js';

/** Returns the deletable namespaced resources, with one version of each. */
export async function namespacedKinds(rest: RestDeps): Promise<Resource[]> {
  const { catalog, layout } = rest;
  // Another server may already have served a new CRD and stored its objects, so sync CRDs first.
  const definitions = catalog.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (definitions !== undefined) await cacheOf(rest, definitions).ready({ type: 'fresh' });
  const kinds = new Map<string, Resource>();
  for (const row of catalog.all()) {
    if (row.scope !== 'Namespaced' || row.virtual || !row.verbs.includes('delete')) continue;
    const path = layout.path(row);
    if (!kinds.has(path)) kinds.set(path, row);
  }
  return [...kinds.values()];
}

/** The condition reason when a deletion is rejected. */
export const deletionFailed = 'ContentDeletionFailed';

/** Returns the five conditions of a terminating namespace. */
export function deletionConditions(left: readonly Left[], now: string): JsonObject[] {
  const kinds = tally(left.map(({ resource }) => nameOf(resource)));
  const finalizers = tally(left.flatMap((content) => content.finalizers));
  const condition = (
    type: string,
    status: 'True' | 'False',
    reason: string,
    message: string,
  ): JsonObject => ({ type, status, lastTransitionTime: now, reason, message });
  return [
    condition(
      'NamespaceDeletionDiscoveryFailure',
      'False',
      'ResourcesDiscovered',
      'All resources successfully discovered',
    ),
    condition(
      'NamespaceDeletionGroupVersionParsingFailure',
      'False',
      'ParsedGroupVersions',
      'All legacy kube types successfully parsed',
    ),
    condition('NamespaceDeletionContentFailure', ...contentFailure(left)),
    kinds.length === 0
      ? condition(
          'NamespaceContentRemaining',
          'False',
          'ContentRemoved',
          'All content successfully removed',
        )
      : condition(
          'NamespaceContentRemaining',
          'True',
          'SomeResourcesRemain',
          `Some resources are remaining: ${kinds.map(([kind, count]) => `${kind} has ${count} resource instances`).join(', ')}`,
        ),
    finalizers.length === 0
      ? condition(
          'NamespaceFinalizersRemaining',
          'False',
          'ContentHasNoFinalizers',
          'All content-preserving finalizers finished',
        )
      : condition(
          'NamespaceFinalizersRemaining',
          'True',
          'SomeFinalizersRemain',
          `Some content in the namespace has finalizers remaining: ${finalizers.map(([name, count]) => `${name} in ${count} resource instances`).join(', ')}`,
        ),
  ];
}

const objectionsShown = 5;
const objectionChars = 1_000;

/** Builds kube-controller-manager's failure message, which counts resource types. */
function contentFailure(
  left: readonly Left[],
): [status: 'True' | 'False', reason: string, message: string] {
  const kinds = new Set<Resource>();
  const texts: string[] = [];
  for (const { resource, objection } of left) {
    if (objection === undefined) continue;
    kinds.add(resource);
    texts.push(objection.message.slice(0, objectionChars));
  }
  if (texts.length === 0) {
    const message = 'All content successfully deleted, may be waiting on finalization';
    return ['False', 'ContentDeleted', message];
  }
  const [first = '', ...others] = [...new Set(texts)].sort().slice(0, objectionsShown);
  const told = others.length === 0 ? first : `[${[first, ...others].join(', ')}]`;
  const message = `Failed to delete all resource types, ${kinds.size} remaining: ${told}`;
  return ['True', deletionFailed, message];
}

const nameOf = ({ plural, group }: Resource): string => `${plural}.${group}`;

function tally(names: readonly string[]): [string, number][] {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
}
