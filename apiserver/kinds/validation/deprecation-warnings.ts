// Warnings about deprecated labels, annotations and volume sources, in kube-apiserver's wording.
import { ownValue } from '../../apimachinery/json/json.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { isIntegerQuantity } from '../../apimachinery/quantity.js';
import { child, children, isSet, text, textMap } from './field-accessors.js';
import { quantities } from './quantities.js';

const renamedLabels: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/arch': 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  'beta.kubernetes.io/os': 'deprecated since v1.14; use "kubernetes.io/os" instead',
  'failure-domain.beta.kubernetes.io/region':
    'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  'failure-domain.beta.kubernetes.io/zone':
    'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  'beta.kubernetes.io/instance-type':
    'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
};

/** Returns the deprecation message of a node label, or undefined if it is not deprecated. */
export const whyRenamed = (label: string): string | undefined => ownValue(renamedLabels, label);

/** Warns about deprecated node labels in the node selector term at `path`. */
export const renamedKeys = (term: JsonObject | undefined, path: string): string[] =>
  children(term, 'matchExpressions').flatMap((expression, index) => {
    const key = text(expression, 'key');
    const why = whyRenamed(key);
    return why === undefined ? [] : [`${path}.matchExpressions[${index}].key: ${key} is ${why}`];
  });

const sysctls = 'non-functional in v1.11+; use the "sysctls" field instead';

export const podAnnotations = {
  'scheduler.alpha.kubernetes.io/critical-pod':
    'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': sysctls,
  'security.alpha.kubernetes.io/unsafe-sysctls': sysctls,
};
export const claimAnnotations = {
  'volume.beta.kubernetes.io/storage-class':
    'deprecated since v1.8; use "storageClassName" attribute instead',
};
const volumeAnnotations = {
  ...claimAnnotations,
  'volume.beta.kubernetes.io/mount-options':
    'deprecated since v1.31; use "mountOptions" attribute instead',
};
export const accountAnnotations = {
  'kubernetes.io/enforce-mountable-secrets':
    'deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets',
};

/** `path` is the field path of `object`, including a trailing dot unless it is empty. */
export function annotationWarnings(
  object: JsonObject,
  known: Readonly<Record<string, string>>,
  path = '',
): string[] {
  const annotations = textMap(object, 'metadata', 'annotations');
  return Object.entries(known).flatMap(([old, why]) =>
    Object.hasOwn(annotations, old) ? [`${path}metadata.annotations[${old}]: ${why}`] : [],
  );
}

type Gone = readonly [field: string, shown: string, since: string];

/** Deprecated volume sources that both PersistentVolumes and Pods can use. */
const goneSources: readonly Gone[] = [
  ['cephfs', 'cephfs', 'deprecated in v1.28, non-functional in v1.31+'],
  ['photonPersistentDisk', 'photonPersistentDisk', 'deprecated in v1.11, non-functional in v1.16+'],
  ['scaleIO', 'scaleIO', 'deprecated in v1.16, non-functional in v1.22+'],
  ['storageos', 'storageOS', 'deprecated in v1.22, non-functional in v1.25+'],
  ['glusterfs', 'glusterfs', 'deprecated in v1.25, non-functional in v1.26+'],
  ['rbd', 'rbd', 'deprecated in v1.28, non-functional in v1.31+'],
];

/** Deprecated volume sources that are reported only for Pods. */
const goneOfPods: readonly Gone[] = [
  ['gitRepo', 'gitRepo', 'deprecated in v1.11, and disabled by default in v1.33+'],
  ['flocker', 'flocker', 'deprecated in v1.22, non-functional in v1.25+'],
  ['quobyte', 'quobyte', 'deprecated in v1.22, non-functional in v1.25+'],
];

/** `path` is the field path of the object that contains the volume source. */
const goneIn = (volume: JsonObject, path: string, gone = goneSources): string[] =>
  gone.flatMap(([field, shown, since]) =>
    isSet(volume, field) ? [`${path}.${shown}: ${since}`] : [],
  );

const goneFromPods = new Map([...goneSources, ...goneOfPods].map((gone) => [gone[0], gone]));

/**
 * Warns about the volumes of the Pod spec at `path`. Stops after `max` warnings, because a spec can
 * have tens of thousands of volumes.
 */
export function podVolumeWarnings(spec: JsonObject, path: string, max: number): string[] {
  const warnings: string[] = [];
  for (const [index, volume] of children(spec, 'volumes').entries()) {
    if (warnings.length >= max) break;
    for (const field of Object.keys(volume)) {
      const gone = goneFromPods.get(field);
      if (gone !== undefined) warnings.push(...goneIn(volume, `${path}.volumes[${index}]`, [gone]));
    }
    const claim = child(volume, 'ephemeral', 'volumeClaimTemplate', 'spec');
    if (claim !== undefined)
      warnings.push(
        ...claimFractions(claim, `${path}.volumes[${index}].ephemeral.volumeClaimTemplate.spec`),
      );
  }
  return warnings;
}

export function volumeWarnings(volume: JsonObject): string[] {
  const spec = child(volume, 'spec') ?? {};
  const warnings = annotationWarnings(volume, volumeAnnotations);
  if (text(spec, 'persistentVolumeReclaimPolicy') === 'Recycle')
    warnings.push(
      'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
    );
  warnings.push(...goneIn(spec, 'spec'));
  const terms = 'spec.nodeAffinity.required.nodeSelectorTerms';
  const required = children(spec, 'nodeAffinity', 'required', 'nodeSelectorTerms');
  return warnings.concat(required.flatMap((term, at) => renamedKeys(term, `${terms}[${at}]`)));
}

/** Warns about fractional byte values in the resource requirements at `path`. */
export const fractionWarnings = (
  resources: JsonObject | undefined,
  path: string,
  countedInBytes: readonly string[],
): string[] =>
  ['limits', 'requests'].flatMap((kind) =>
    fractionsOf(child(resources, kind), `${path}.${kind}`, countedInBytes),
  );

/** Warns about fractional byte values in the ResourceList at `path`. */
export const fractionsOf = (
  amounts: JsonObject | undefined,
  path: string,
  countedInBytes: readonly string[],
): string[] =>
  quantities(amounts)
    .filter(([name, value]) => countedInBytes.includes(name) && !isIntegerQuantity(value))
    .map(([name]) => {
      const shown = JSON.stringify(amounts?.[name]);
      return `${path}[${name}]: fractional byte value ${shown} is invalid, must be an integer`;
    });

/** Warns about fractional storage values in the PVC spec at `path`. */
export const claimFractions = (spec: JsonObject | undefined, path: string): string[] =>
  fractionWarnings(child(spec, 'resources'), `${path}.resources`, ['storage']);
