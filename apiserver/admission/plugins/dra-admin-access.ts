// Restricts DRA admin access, which includes devices in use by others. A ResourceClaim may request
// or be allocated admin access only in a namespace with the admin-access label, because users who
// can write claims usually cannot label namespaces. This check is part of the API and cannot be
// disabled.
import { getObject, getObjects, getBool } from '../../apimachinery/field-accessors.ts';
import { forbiddenField, invalidObject } from '../../apimachinery/validation/field-error.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { requireInput } from '../inputs.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { type EntryGetter, namespaces } from '../listers.ts';

const label = 'resource.kubernetes.io/admin-access';

export const draAdminAccess = (getEntry: EntryGetter): AdmissionPlugin => ({
  name: 'DeviceAdminAccess',
  resources: [
    'resourceclaims.resource.k8s.io',
    'resourceclaims.resource.k8s.io/status',
    'resourceclaimtemplates.resource.k8s.io',
  ],
  validate: async (request) => {
    const { resource, object, namespace = '' } = request;
    if (object === undefined) return;
    const field = findAdminAccessField(request, object);
    if (field === undefined) return;
    const entry = await getEntry(namespaces, namespace);
    if (entry?.labels[label] !== 'true')
      throw invalidObject(resource, object.metadata.name ?? '', [
        forbiddenField(
          field,
          `admin access to devices requires the \`${label}: true\` label on the containing namespace`,
        ),
      ]);
    request.preconditions.push(requireInput(entry));
  },
});

/**
 * Returns the path of the first field that newly asks for admin access, if any. The spec is
 * immutable, so it is checked only on creation.
 */
function findAdminAccessField(
  { resource, subresource, operation, oldObject }: AdmissionRequest,
  object: KubeObject,
): string | undefined {
  const isClaim = resource.plural === 'resourceclaims';
  if (subresource === 'status') {
    // An allocation that already has admin access was checked when it was written.
    if (indexOfAdminAccess(allocationResults(oldObject)) >= 0) return undefined;
    return adminAccessPath(
      'status.allocation.devices.results',
      indexOfAdminAccess(allocationResults(object)),
    );
  }
  if (operation !== 'CREATE') return undefined;
  const spec = getObject(object, 'spec');
  const claimSpec = isClaim ? spec : getObject(spec, 'spec');
  // Versions before v1 have no `exactly` wrapper in a request.
  const requests = getObjects(claimSpec, 'devices', 'requests').map(
    (deviceRequest) => getObject(deviceRequest, 'exactly') ?? deviceRequest,
  );
  return adminAccessPath('spec.devices.requests', indexOfAdminAccess(requests));
}

const allocationResults = (claim: KubeObject | undefined): readonly JsonObject[] =>
  getObjects(claim, 'status', 'allocation', 'devices', 'results');

const indexOfAdminAccess = (devices: readonly JsonObject[]): number =>
  devices.findIndex((device) => getBool(device, 'adminAccess'));

const adminAccessPath = (list: string, index: number): string | undefined =>
  index < 0 ? undefined : `${list}[${index}].adminAccess`;
