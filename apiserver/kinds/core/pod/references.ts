// Enumerates the objects that a Pod references in its namespace. A kubelet needs exactly these to
// run the Pod.
import { getObject, getObjects, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import type { MemberSelection } from '../../../apimachinery/json/member-reader.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';

export type PodReferenceResource =
  | 'configmaps'
  | 'persistentvolumeclaims'
  | 'resourceclaims'
  | 'secrets'
  | 'serviceaccounts';

/** A callback avoids allocating per reference, because a Pod can have thousands. */
export type PodReferenceVisitor = (plural: PodReferenceResource, name: string) => void;

const containerMembers: MemberSelection = { envFrom: 'value', env: { valueFrom: 'value' } };

/** The members of a Pod that `visitPodReferences` reads. */
export const podReferenceMembers = {
  metadata: { name: 'value' },
  spec: {
    serviceAccountName: 'value',
    imagePullSecrets: 'value',
    initContainers: containerMembers,
    containers: containerMembers,
    ephemeralContainers: containerMembers,
    volumes: 'value',
    resourceClaims: 'value',
  },
  status: { resourceClaimStatuses: 'value', extendedResourceClaimStatus: 'value' },
} as const satisfies MemberSelection;

/** Calls `visit` for each reference. The same object may be visited more than once. */
export function visitPodReferences(pod: KubeObject, visit: PodReferenceVisitor): void {
  const add: PodReferenceVisitor = (plural, name) => {
    if (name !== '') visit(plural, name);
  };
  const spec = getObject(pod, 'spec');
  add('serviceaccounts', getString(spec, 'serviceAccountName'));
  for (const secret of getObjects(spec, 'imagePullSecrets'))
    add('secrets', getString(secret, 'name'));
  for (const list of ['initContainers', 'containers', 'ephemeralContainers'])
    for (const container of getObjects(spec, list)) visitEnvReferences(container, add);
  for (const volume of getObjects(spec, 'volumes'))
    visitVolumeReferences(volume, pod.metadata.name ?? '', add);
  visitResourceClaims(spec, getObject(pod, 'status'), add);
}

function visitEnvReferences(container: JsonObject, add: PodReferenceVisitor): void {
  for (const source of getObjects(container, 'envFrom')) {
    add('secrets', getString(source, 'secretRef', 'name'));
    add('configmaps', getString(source, 'configMapRef', 'name'));
  }
  for (const variable of getObjects(container, 'env')) {
    const from = getObject(variable, 'valueFrom');
    if (from === undefined) continue;
    add('secrets', getString(from, 'secretKeyRef', 'name'));
    add('configmaps', getString(from, 'configMapKeyRef', 'name'));
  }
}

/**
 * Paths at which volume sources name a Secret, such as `azureFile.secretName` and
 * `rbd.secretRef.name`.
 */
const secretFields = [['secretName'], ['secretRef', 'name'], ['nodePublishSecretRef', 'name']];

function visitVolumeReferences(
  volume: JsonObject,
  podName: string,
  add: PodReferenceVisitor,
): void {
  for (const source of Object.values(volume)) {
    if (!isJsonObject(source)) continue;
    for (const [field = '', ...rest] of secretFields)
      add('secrets', getString(source, field, ...rest));
  }
  for (const source of getObjects(volume, 'projected', 'sources')) {
    add('secrets', getString(source, 'secret', 'name'));
    add('configmaps', getString(source, 'configMap', 'name'));
  }
  add('configmaps', getString(volume, 'configMap', 'name'));
  add('persistentvolumeclaims', getString(volume, 'persistentVolumeClaim', 'claimName'));
  if (isJsonObject(volume['ephemeral']))
    add('persistentvolumeclaims', ephemeralPvcName(volume, podName));
}

export const ephemeralPvcName = (volume: JsonObject, podName: string): string =>
  `${podName}-${getString(volume, 'name')}`;

/** The names of ResourceClaims that were generated from a template are in the Pod's status. */
function visitResourceClaims(
  spec: JsonObject | undefined,
  status: JsonObject | undefined,
  add: PodReferenceVisitor,
): void {
  const templated = new Set<string>();
  for (const claim of getObjects(spec, 'resourceClaims'))
    if (isSet(claim, 'resourceClaimName'))
      add('resourceclaims', getString(claim, 'resourceClaimName'));
    else templated.add(getString(claim, 'name'));
  // Only entries that the spec declares count, so that a status update cannot add other claims.
  for (const claim of getObjects(status, 'resourceClaimStatuses'))
    if (templated.has(getString(claim, 'name')))
      add('resourceclaims', getString(claim, 'resourceClaimName'));
  add('resourceclaims', getString(status, 'extendedResourceClaimStatus', 'resourceClaimName'));
}
