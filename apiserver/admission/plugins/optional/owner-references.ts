// The OwnerReferencesPermissionEnforcement plugin. Changing ownerReferences can get an object
// garbage-collected, so it requires permission to delete the object. Setting blockOwnerDeletion
// delays the owner's deletion, so it requires permission to update the owner's finalizers.
import type { Authorizer, ResourceAttributes } from '../../../auth/authorization/authorizer.ts';
import type { ResourceRegistry } from '../../../kinds/resource-registry.ts';
import { quote } from '../../../apimachinery/api-error.ts';
import { equalJson } from '../../../apimachinery/json/json.ts';
import { parseApiVersion, type OwnerReference } from '../../../apimachinery/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import { admissionForbidden } from '../../plugin-helpers.ts';
import { yieldBeforeItem } from '../../../../runtime/scheduler/yield.ts';
import { markDenied } from '../../../auth/authorization/denial.ts';

type Owners = readonly OwnerReference[];
type AccessCheck = ResourceAttributes & { readonly verb: 'delete' | 'update' };

export const ownerReferences = (
  authorizer: Authorizer,
  resources: ResourceRegistry,
): AdmissionPlugin => ({
  name: 'OwnerReferencesPermissionEnforcement',
  validate: async (request) => {
    const { operation, object, oldObject } = request;
    if (operation !== 'CREATE' && operation !== 'UPDATE') return;
    const owners = object?.metadata.ownerReferences ?? [];
    const before = oldObject?.metadata.ownerReferences ?? [];
    if (equalJson([...owners], [...before])) return;
    const requirePermission = async (
      { verb, ...resource }: AccessCheck,
      message: string,
    ): Promise<void> => {
      const { user } = request;
      const { allowed, reason } = await authorizer.authorize({ user, verb, resource, path: '' });
      // kube-apiserver's message ends with the authorizer's error, which Go prints as `<nil>`.
      if (!allowed)
        throw markDenied(
          admissionForbidden(request, `${message}: ${reason}, <nil>`),
          verb,
          resource,
        );
    };
    if (operation === 'UPDATE')
      await requirePermission(
        deleteCheck(request),
        `cannot set an ownerRef on a resource you can't delete`,
      );
    const blocking = newlyBlockingOwners(owners, before);
    if (blocking.length === 0) return;
    // A user who may update finalizers on all resources needs no mapping of the owner's kind.
    const { allowed } = await authorizer.authorize({
      user: request.user,
      verb: 'update',
      path: '',
      resource: { ...allResources, subresource: 'finalizers', namespace: '' },
    });
    if (allowed) return;
    for (const owner of blocking) {
      await yieldBeforeItem();
      await requirePermission(
        finalizersCheck(request, owner, resources),
        `cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on`,
      );
    }
  },
});

const allResources = { group: '*', version: '*', plural: '*', name: '*' };

function deleteCheck(request: AdmissionRequest): AccessCheck {
  const { resource, subresource = '', namespace = '', name } = request;
  const { group, version, plural } = resource;
  return { verb: 'delete', group, version, plural, subresource, namespace, name };
}

/** Returns the references on which blockOwnerDeletion is newly set. */
function newlyBlockingOwners(owners: Owners, before: Owners): Owners {
  const isBlocking = ({ blockOwnerDeletion }: OwnerReference): boolean =>
    blockOwnerDeletion === true;
  const blocking = new Set(before.filter(isBlocking).map(({ uid }) => uid));
  return owners.filter((owner) => isBlocking(owner) && !blocking.has(owner.uid));
}

function finalizersCheck(
  request: AdmissionRequest,
  { apiVersion, kind, name }: OwnerReference,
  resources: ResourceRegistry,
): AccessCheck {
  const { group, version } = parseApiVersion(apiVersion);
  const resource = resources.findKind(group, version, kind);
  if (resource === undefined)
    throw admissionForbidden(
      request,
      `cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion ${apiVersion} Kind ${kind}: no matches for kind ${quote(kind)} in version ${quote(apiVersion)}`,
    );
  const namespace = resource.scope === 'Namespaced' ? (request.namespace ?? '') : '';
  const target = { group, version, plural: resource.plural, subresource: 'finalizers' };
  return { verb: 'update', ...target, namespace, name };
}
