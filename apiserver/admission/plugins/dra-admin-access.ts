// Restricts DRA admin access, which includes devices in use by others. A ResourceClaim may request
// or be allocated admin access only in a namespace with the admin-access label, because users who
// can write claims usually cannot label namespaces. This check is part of the API and cannot be
// disabled.
import { child, children, flag } from '../../kinds/validation/field-accessors.js';
import { forbiddenField, invalidObject } from '../../apimachinery/validation/field-error.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { unchanged } from '../../storage/preconditions.js';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.js';
import type { Lookup } from '../listers.js';

const label = 'resource.kubernetes.io/admin-access';
const namespaces = { group: '', version: 'v1', plural: 'namespaces' };

export const deviceAdminAccess = (look: Lookup): AdmissionPlugin => ({
  name: 'DeviceAdminAccess',
  validate: async (request) => {
    const { resource, object, namespace = '' } = request;
    if (resource.group !== 'resource.k8s.io' || object === undefined) return;
    const field = adminField(request, object);
    if (field === undefined) return;
    const entry = await look(namespaces, namespace);
    if (entry?.labels[label] !== 'true')
      throw invalidObject(resource, object.metadata.name ?? '', [
        forbiddenField(
          field,
          `admin access to devices requires the \`${label}: true\` label on the containing namespace`,
        ),
      ]);
    request.guards.push(unchanged(entry));
  },
});

/**
 * Returns the path of the first field that newly asks for admin access, if any. The spec is
 * immutable, so it is checked only on creation.
 */
function adminField(
  { resource, subresource, operation, oldObject }: AdmissionRequest,
  object: KubeObject,
): string | undefined {
  const isClaim = resource.plural === 'resourceclaims';
  if (isClaim && subresource === 'status') {
    if (firstAdmin(resultsOf(oldObject)) >= 0) return undefined;
    return fieldAt('status.allocation.devices.results', firstAdmin(resultsOf(object)));
  }
  if (operation !== 'CREATE' || subresource !== undefined) return undefined;
  const spec = child(object, 'spec');
  const asked = isClaim ? spec : child(spec, 'spec');
  // Versions before v1 have no `exactly` wrapper in a request.
  const requests = children(asked, 'devices', 'requests').map(
    (each) => child(each, 'exactly') ?? each,
  );
  return fieldAt('spec.devices.requests', firstAdmin(requests));
}

const resultsOf = (claim: KubeObject | undefined): readonly JsonObject[] =>
  children(claim, 'status', 'allocation', 'devices', 'results');

const firstAdmin = (devices: readonly JsonObject[]): number =>
  devices.findIndex((device) => flag(device, 'adminAccess'));

const fieldAt = (list: string, index: number): string | undefined =>
  index < 0 ? undefined : `${list}[${index}].adminAccess`;
