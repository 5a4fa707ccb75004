// Lists the namespaced resources, and summarizes a terminating namespace's remaining objects and
// finalizers as status conditions.
import type { QualifiedResource } from '../../apiserver/apimachinery/api-error.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { RemainingObject } from '../framework/bulk-delete.ts';
import type { ControllerApi } from '../framework/controller-api.ts';
import { listerFor } from '../framework/listed-kinds.ts';

/** Returns the deletable namespaced resources, with one version of each. */
export async function listNamespacedResources(api: ControllerApi): Promise<Resource[]> {
  // Another server may already have served a new CRD and stored its objects, so sync CRDs first.
  await listerFor(api, 'CustomResourceDefinition').sync();
  const byStoragePath = new Map<string, Resource>();
  for (const resource of api.resources.all()) {
    if (resource.scope !== 'Namespaced' || resource.virtual || !resource.verbs.includes('delete'))
      continue;
    const path = api.storage.layout.path(resource);
    if (!byStoragePath.has(path)) byStoragePath.set(path, resource);
  }
  return [...byStoragePath.values()];
}

export const contentDeletionFailedReason = 'ContentDeletionFailed';

/** Returns the five conditions of a terminating namespace. `unavailable` lists group versions. */
export function deletionConditions(
  remaining: readonly RemainingObject[],
  unavailable: readonly string[],
  now: string,
): JsonObject[] {
  const condition = (type: string, [status, reason, message]: Finding): JsonObject => ({
    type,
    status,
    lastTransitionTime: now,
    reason,
    message,
  });
  return [
    condition('NamespaceDeletionDiscoveryFailure', discoveryFailure(unavailable)),
    condition('NamespaceDeletionGroupVersionParsingFailure', [
      'False',
      'ParsedGroupVersions',
      'All legacy kube types successfully parsed',
    ]),
    condition('NamespaceDeletionContentFailure', contentFailure(remaining)),
    condition('NamespaceContentRemaining', remainingContent(remaining)),
    condition('NamespaceFinalizersRemaining', remainingFinalizers(remaining)),
  ];
}

type Finding = [status: 'True' | 'False', reason: string, message: string];

function remainingContent(remaining: readonly RemainingObject[]): Finding {
  const kinds = tally(remaining.map(({ resource }) => `${resource.plural}.${resource.group}`));
  if (kinds.length === 0) return ['False', 'ContentRemoved', 'All content successfully removed'];
  const counts = kinds.map(([kind, count]) => `${kind} has ${count} resource instances`);
  return ['True', 'SomeResourcesRemain', `Some resources are remaining: ${counts.join(', ')}`];
}

function remainingFinalizers(remaining: readonly RemainingObject[]): Finding {
  const finalizers = tally(remaining.flatMap((content) => content.finalizers));
  if (finalizers.length === 0)
    return ['False', 'ContentHasNoFinalizers', 'All content-preserving finalizers finished'];
  const counts = finalizers.map(([name, count]) => `${name} in ${count} resource instances`);
  const message = `Some content in the namespace has finalizers remaining: ${counts.join(', ')}`;
  return ['True', 'SomeFinalizersRemain', message];
}

function discoveryFailure(unavailable: readonly string[]): Finding {
  if (unavailable.length === 0)
    return ['False', 'ResourcesDiscovered', 'All resources successfully discovered'];
  const causes = unavailable.map((name) => `${name}: stale GroupVersion discovery: ${name}`);
  const message = `Discovery failed for some groups, ${causes.length} failing: unable to retrieve the complete list of server APIs: ${causes.join(', ')}`;
  return ['True', 'DiscoveryFailed', message];
}

const maxReportedErrors = 5;
const maxErrorLength = 1_000;

/** Builds kube-controller-manager's failure message, which counts resource types. */
function contentFailure(remaining: readonly RemainingObject[]): Finding {
  const kinds = new Set<QualifiedResource>();
  const messages: string[] = [];
  for (const { resource, deletionError } of remaining) {
    if (deletionError === undefined) continue;
    kinds.add(resource);
    messages.push(deletionError.message.slice(0, maxErrorLength));
  }
  if (messages.length === 0) {
    const message = 'All content successfully deleted, may be waiting on finalization';
    return ['False', 'ContentDeleted', message];
  }
  const [first = '', ...others] = [...new Set(messages)].sort().slice(0, maxReportedErrors);
  const summary = others.length === 0 ? first : `[${[first, ...others].join(', ')}]`;
  const message = `Failed to delete all resource types, ${kinds.size} remaining: ${summary}`;
  return ['True', contentDeletionFailedReason, message];
}

function tally(names: readonly string[]): [string, number][] {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
}
