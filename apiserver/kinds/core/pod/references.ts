// What a Pod names of its namespace: kubelets need these objects to run it, and no others.
import { child, children, isSet, text } from '../../validation/field-accessors.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../../../apimachinery/kube-object.js';

export type ReferredPlural =
  'configmaps' | 'persistentvolumeclaims' | 'resourceclaims' | 'secrets' | 'serviceaccounts';

/** A Pod may name thousands, so nothing is made for each. */
export type TellReference = (plural: ReferredPlural, name: string) => void;

/** One may come several times. */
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

/** Where the sources of volumes name a Secret: `azureFile.secretName`, `rbd.secretRef.name`, and so on. */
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

/** The claim that is made for a volume of this Pod alone. */
export const ephemeralClaim = (volume: JsonObject, pod: string): string =>
  `${pod}-${text(volume, 'name')}`;

/** Those made of a template have the name that the status tells. */
function ofClaims(
  spec: JsonObject | undefined,
  status: JsonObject | undefined,
  add: TellReference,
): void {
  const made = new Set<string>();
  for (const claim of children(spec, 'resourceClaims'))
    if (isSet(claim, 'resourceClaimName')) add('resourceclaims', text(claim, 'resourceClaimName'));
    else made.add(text(claim, 'name'));
  // Who writes the status names no others by it.
  for (const claim of children(status, 'resourceClaimStatuses'))
    if (made.has(text(claim, 'name'))) add('resourceclaims', text(claim, 'resourceClaimName'));
  add('resourceclaims', text(status, 'extendedResourceClaimStatus', 'resourceClaimName'));
}
