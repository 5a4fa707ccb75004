// Warnings about deprecated labels, annotations and volume sources, in kube-apiserver's wording.
import { ownValue } from '../../apimachinery/json/json.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { isIntegerQuantity } from '../../apimachinery/quantity.ts';
import { getObject, getObjects, isSet, getString } from '../../apimachinery/field-accessors.ts';
import { asQuantity } from './quantities.ts';

const deprecatedNodeLabels: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/arch': 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  'beta.kubernetes.io/os': 'deprecated since v1.14; use "kubernetes.io/os" instead',
  'failure-domain.beta.kubernetes.io/region':
    'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  'failure-domain.beta.kubernetes.io/zone':
    'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  'beta.kubernetes.io/instance-type':
    'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
  'node-role.kubernetes.io/master': 'use "node-role.kubernetes.io/control-plane" instead',
};

/** Returns the deprecation message of a node label, or undefined if it is not deprecated. */
export const nodeLabelDeprecation = (label: string): string | undefined =>
  ownValue(deprecatedNodeLabels, label);

/** Warns about deprecated node labels in the node selector term at `path`. */
export const nodeSelectorTermWarnings = (term: JsonObject | undefined, path: string): string[] =>
  getObjects(term, 'matchExpressions').flatMap((expression, index) => {
    const key = getString(expression, 'key');
    const message = nodeLabelDeprecation(key);
    return message === undefined
      ? []
      : [`${path}.matchExpressions[${index}].key: ${key} is ${message}`];
  });

/** Warns about deprecated node labels in the label selector at `path`. */
export const nodeLabelSelectorWarnings = (
  selector: JsonObject | undefined,
  path: string,
): string[] => [
  ...nodeSelectorTermWarnings(selector, path),
  ...Object.keys(getObject(selector, 'matchLabels') ?? {}).flatMap((key) => {
    const message = nodeLabelDeprecation(key);
    return message === undefined ? [] : [`${path}.matchLabels.${key}: ${message}`];
  }),
];

const sysctls = 'non-functional in v1.11+; use the "sysctls" field instead';

export const deprecatedPodAnnotations = {
  'scheduler.alpha.kubernetes.io/critical-pod':
    'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': sysctls,
  'security.alpha.kubernetes.io/unsafe-sysctls': sysctls,
};
export const deprecatedPvcAnnotations = {
  'volume.beta.kubernetes.io/storage-class':
    'deprecated since v1.8; use "storageClassName" attribute instead',
};
const deprecatedPvAnnotations = {
  ...deprecatedPvcAnnotations,
  'volume.beta.kubernetes.io/mount-options':
    'deprecated since v1.31; use "mountOptions" attribute instead',
};
export const deprecatedServiceAccountAnnotations = {
  'kubernetes.io/enforce-mountable-secrets':
    'deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets',
};

/** `path` is the field path of `object`, including a trailing dot unless it is empty. */
export function annotationWarnings(
  object: JsonObject,
  deprecated: Readonly<Record<string, string>>,
  path = '',
): string[] {
  const annotations = getObject(object, 'metadata', 'annotations');
  const warnings: string[] = [];
  if (annotations === undefined) return warnings;
  for (const key in deprecated)
    if (isSet(annotations, key))
      warnings.push(`${path}metadata.annotations[${key}]: ${deprecated[key] ?? ''}`);
  return warnings;
}

type DeprecatedSource = readonly [field: string, reportedName: string, since: string];

/** Deprecated volume sources that both PersistentVolumes and Pods can use. */
const deprecatedSources: readonly DeprecatedSource[] = [
  ['cephfs', 'cephfs', 'deprecated in v1.28, non-functional in v1.31+'],
  ['photonPersistentDisk', 'photonPersistentDisk', 'deprecated in v1.11, non-functional in v1.16+'],
  ['scaleIO', 'scaleIO', 'deprecated in v1.16, non-functional in v1.22+'],
  ['storageos', 'storageOS', 'deprecated in v1.22, non-functional in v1.25+'],
  ['glusterfs', 'glusterfs', 'deprecated in v1.25, non-functional in v1.26+'],
  ['rbd', 'rbd', 'deprecated in v1.28, non-functional in v1.31+'],
];

/** Deprecated volume sources that are reported only for Pods. */
const deprecatedPodOnlySources: readonly DeprecatedSource[] = [
  ['gitRepo', 'gitRepo', 'deprecated in v1.11, and disabled by default in v1.33+'],
  ['flocker', 'flocker', 'deprecated in v1.22, non-functional in v1.25+'],
  ['quobyte', 'quobyte', 'deprecated in v1.22, non-functional in v1.25+'],
];

/** `path` is the field path of the object that contains the volume source. */
const volumeSourceWarnings = (
  volume: JsonObject,
  path: string,
  sources = deprecatedSources,
): string[] =>
  sources.flatMap(([field, reportedName, since]) =>
    isSet(volume, field) ? [`${path}.${reportedName}: ${since}`] : [],
  );

const deprecatedPodSources = new Map(
  [...deprecatedSources, ...deprecatedPodOnlySources].map((source) => [source[0], source]),
);

/**
 * Warns about the volumes of the Pod spec at `path`. Stops after `max` warnings, because a spec can
 * have tens of thousands of volumes.
 */
export function podVolumeWarnings(spec: JsonObject, path: string, max: number): string[] {
  const warnings: string[] = [];
  for (const [index, volume] of getObjects(spec, 'volumes').entries()) {
    if (warnings.length >= max) break;
    for (const field of Object.keys(volume)) {
      const source = deprecatedPodSources.get(field);
      if (source !== undefined)
        warnings.push(...volumeSourceWarnings(volume, `${path}.volumes[${index}]`, [source]));
    }
    const pvcSpec = getObject(volume, 'ephemeral', 'volumeClaimTemplate', 'spec');
    if (pvcSpec !== undefined)
      warnings.push(
        ...fractionalPvcWarnings(
          pvcSpec,
          `${path}.volumes[${index}].ephemeral.volumeClaimTemplate.spec`,
        ),
      );
  }
  return warnings;
}

export function persistentVolumeWarnings(volume: JsonObject): string[] {
  const spec = getObject(volume, 'spec') ?? {};
  const warnings = annotationWarnings(volume, deprecatedPvAnnotations);
  if (getString(spec, 'persistentVolumeReclaimPolicy') === 'Recycle')
    warnings.push(
      'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
    );
  warnings.push(...volumeSourceWarnings(spec, 'spec'));
  const terms = 'spec.nodeAffinity.required.nodeSelectorTerms';
  const required = getObjects(spec, 'nodeAffinity', 'required', 'nodeSelectorTerms');
  return warnings.concat(
    required.flatMap((term, index) => nodeSelectorTermWarnings(term, `${terms}[${index}]`)),
  );
}

/** Warns about fractional byte values in the resource requirements at `path`. */
export const fractionalResourceWarnings = (
  resources: JsonObject | undefined,
  path: string,
  byteResources: readonly string[],
): string[] => [
  ...fractionalByteWarnings(getObject(resources, 'limits'), `${path}.limits`, byteResources),
  ...fractionalByteWarnings(getObject(resources, 'requests'), `${path}.requests`, byteResources),
];

/** Warns about fractional byte values in the ResourceList at `path`. */
export function fractionalByteWarnings(
  list: JsonObject | undefined,
  path: string,
  byteResources: readonly string[],
): string[] {
  const warnings: string[] = [];
  for (const name in list) {
    const quantity = byteResources.includes(name) ? asQuantity(list[name]) : undefined;
    if (quantity === undefined || isIntegerQuantity(quantity)) continue;
    const value = JSON.stringify(list[name]);
    warnings.push(
      `${path}[${name}]: fractional byte value ${value} is invalid, must be an integer`,
    );
  }
  return warnings;
}

/** Warns about fractional storage values in the PVC spec at `path`. */
export const fractionalPvcWarnings = (spec: JsonObject | undefined, path: string): string[] =>
  fractionalResourceWarnings(getObject(spec, 'resources'), `${path}.resources`, ['storage']);
