// Enumerates the objects that a Pod references in its namespace. A kubelet needs exactly these to
// run the Pod.
import { child, children, isSet, text } from '../../validation/field-accessors.js';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.js';

export type ReferredPlural =
  'configmaps' | 'persistentvolumeclaims' | 'resourceclaims' | 'secrets' | 'serviceaccounts';

/** A callback avoids allocating per reference, because a Pod can have thousands. */
export type TellReference = (plural: ReferredPlural, name: string) => void;

/** Calls `visit` for each reference. The same object may be visited more than once. */
export function referencesOf(pod: KubeObject, tell: TellReference): void {
  const add: TellReference = (plural, name) => {
    if (name !== '') tell(plural, name);
  };
  const spec = child(pod, 'spec');
  add('serviceaccounts', text(spec, 'serviceAccountName'));
  for (const secret of children(spec, 'imagePullSecrets')) add('secrets', text(secret, 'name'));
  for (const list of ['initContainers', 'containers', 'ephemeralContainers'])
    for (const container of children(spec, list)) ofEnvironment(container, add);
  for (const volume of children(spec, 'volumes')) ofVolume(volume, pod.metadata.name ?? '', add);
  ofClaims(spec, child(pod, 'status'), add);
}

function ofEnvironment(container: JsonObject, add: TellReference): void {
  for (const source of children(container, 'envFrom')) {
    add('secrets', text(source, 'secretRef', 'name'));
    add('configmaps', text(source, 'configMapRef', 'name'));
  }
  for (const variable of children(container, 'env')) {
    const from = child(variable, 'valueFrom');
    if (from === undefined) continue;
    add('secrets', text(from, 'secretKeyRef', 'name'));
    add('configmaps', text(from, 'configMapKeyRef', 'name'));
  }
}

/**
 * Paths at which volume sources name a Secret, such as `azureFile.secretName` and
 * `rbd.secretRef.name`.
 */
const secretFields = [['secretName'], ['secretRef', 'name'], ['nodePublishSecretRef', 'name']];

function ofVolume(volume: JsonObject, pod: string, add: TellReference): void {
  for (const source of Object.values(volume)) {
    if (!isJsonObject(source)) continue;
    for (const [field = '', ...below] of secretFields)
      add('secrets', text(source, field, ...below));
  }
  for (const source of children(volume, 'projected', 'sources')) {
    add('secrets', text(source, 'secret', 'name'));
    add('configmaps', text(source, 'configMap', 'name'));
  }
  add('configmaps', text(volume, 'configMap', 'name'));
  add('persistentvolumeclaims', text(volume, 'persistentVolumeClaim', 'claimName'));
  if (isJsonObject(volume['ephemeral'])) add('persistentvolumeclaims', ephemeralClaim(volume, pod));
}

/** Returns the name of the PVC that is created for a generic ephemeral volume. */
export const ephemeralClaim = (volume: JsonObject, pod: string): string =>
  `${pod}-${text(volume, 'name')}`;

/** The names of ResourceClaims that were generated from a template are in the Pod's status. */
function ofClaims(
  spec: JsonObject | undefined,
  status: JsonObject | undefined,
  add: TellReference,
): void {
  const made = new Set<string>();
  for (const claim of children(spec, 'resourceClaims'))
    if (isSet(claim, 'resourceClaimName')) add('resourceclaims', text(claim, 'resourceClaimName'));
    else made.add(text(claim, 'name'));
  // Only entries that the spec declares count, so that a status update cannot add other claims.
  for (const claim of children(status, 'resourceClaimStatuses'))
    if (made.has(text(claim, 'name'))) add('resourceclaims', text(claim, 'resourceClaimName'));
  add('resourceclaims', text(status, 'extendedResourceClaimStatus', 'resourceClaimName'));
}
