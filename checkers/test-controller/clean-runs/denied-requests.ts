// Says what to do about a request that RBAC denies.
import { getObjects, getStrings } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { listLive, literalKeyOf } from './sign.ts';

const rbacGroup = 'rbac.authorization.k8s.io';

/** Some projects leave the namespace of their Roles to the installer, so those end up in `default`. */
export function adviseOnDenial(request: RequestRecord, snapshot: Snapshot): string {
  const { namespace } = request;
  const misplaced = listLive(snapshot, 'Role', rbacGroup).find(
    ({ latest }) => latest.metadata.namespace === 'default' && namesRequest(latest, request),
  );
  if (misplaced === undefined || namespace === '' || namespace === 'default')
    return "Add the permission to the controller's role.";
  return `${literalKeyOf(misplaced)} has the permission, but not in the namespace ${namespace}. If its manifest names no namespace, pass -n ${namespace}. Otherwise grant the permission there too.`;
}

const namesRequest = (role: KubeObject, { verb, resource, subresource }: RequestRecord): boolean =>
  getObjects(role, 'rules').some(
    (rule) =>
      getStrings(rule, 'verbs').includes(verb) &&
      getStrings(rule, 'resources').includes(subresource ? `${resource}/${subresource}` : resource),
  );
