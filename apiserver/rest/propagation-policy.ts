// Turns the propagation policy of a deletion into the garbage collector's finalizers. See
// deletionFinalizersForGarbageCollection in k8s.io/apiserver. Namespaces and CRDs have a Delete of
// their own there.
import { isNamespaces } from '../apimachinery/api-error.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { isPolicyFinalizer, policyFinalizers } from '../apimachinery/policy-finalizers.ts';
import type { Resource } from '../kinds/resource.ts';
import type { DeleteOptions } from './delete-options.ts';
import type { RestDeps } from './rest-deps.ts';

/** Returns the finalizers that the stored object has after a DELETE with these options. */
export function propagationFinalizers(
  resource: Resource,
  stored: KubeObject,
  options: DeleteOptions,
  { ignoresPropagationPolicy = false }: Pick<RestDeps, 'ignoresPropagationPolicy'> = {},
): string[] {
  const { finalizers = [] } = stored.metadata;
  if (ignoresPropagationPolicy && !isNamespaces(resource)) return [...finalizers];
  if (isEvent(resource)) return finalizers.filter((name) => !isPolicyFinalizer(name));
  const policy = requestedPolicy(options) ?? defaultPolicy(resource, finalizers);
  if (policy === undefined || ignoresPolicy(resource, stored, policy)) return [...finalizers];
  const wanted = policy === 'Background' ? undefined : policyFinalizers[policy];
  const kept = finalizers.filter((name) => name === wanted || !isPolicyFinalizer(name));
  return wanted === undefined || kept.includes(wanted) ? kept : [...kept, wanted];
}

type Policy = DeleteOptions['propagation'];

function requestedPolicy({ propagation, orphanDependents }: DeleteOptions): Policy {
  if (orphanDependents === undefined) return propagation;
  return orphanDependents ? 'Orphan' : 'Background';
}

const defaultPolicy = ({ orphansByDefault }: Resource, finalizers: readonly string[]): Policy =>
  orphansByDefault === undefined || finalizers.some(isPolicyFinalizer) ? undefined : 'Orphan';

/**
 * The first DELETE of a CRD ignores the policies Foreground and Background, as in kube-apiserver.
 * frontdesk deliberately honors Orphan, for which kube-apiserver deletes the dependents that the
 * client asked to keep.
 */
function ignoresPolicy(resource: Resource, stored: KubeObject, policy: Policy): boolean {
  const isRepeated = stored.metadata.deletionTimestamp !== undefined;
  return isCrd(resource) && !isRepeated && policy !== 'Orphan';
}

export const isCrd = ({ group, plural }: Resource): boolean =>
  group === 'apiextensions.k8s.io' && plural === 'customresourcedefinitions';

/** Events have no dependents, so a deletion leaves them none of the collector's finalizers. */
const isEvent = ({ group, plural }: Resource): boolean =>
  plural === 'events' && (group === '' || group === 'events.k8s.io');
