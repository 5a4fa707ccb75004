// Warnings for Pods and Pod templates about fields that are valid but deprecated, duplicated or
// ineffective.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import { validateDns1123Label } from '../../../apimachinery/validation/names.ts';
import {
  getObject,
  getObjects,
  getInt,
  isSet,
  getString,
  getStringMap,
} from '../../../apimachinery/field-accessors.ts';
import {
  annotationWarnings,
  fractionalByteWarnings,
  fractionalResourceWarnings,
  deprecatedPodAnnotations,
  podVolumeWarnings,
  nodeLabelDeprecation,
} from '../../validation/deprecation-warnings.ts';
import { overlappingPathWarnings } from './volume-path-warnings.ts';
import { schedulingWarnings } from './scheduling-warnings.ts';
import { portWarnings, maxWarnings } from './port-warnings.ts';
import { profileWarnings } from './seccomp-apparmor.ts';
import { containersWithPaths } from './spec.ts';
import type { Release } from '../../../releases/release.ts';
import type { Strategy } from '../../resource.ts';

export function podWarnings(
  pod: KubeObject,
  old: KubeObject | undefined,
  release: Release,
): string[] {
  if (old !== undefined) return [];
  const warnings: string[] = [];
  const errors = validateDns1123Label(pod.metadata.name ?? '');
  if (errors.length > 0)
    warnings.push(
      `metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended: [${errors.join(' ')}]`,
    );
  return [
    ...warnings,
    ...annotationWarnings(pod, deprecatedPodAnnotations),
    ...profileWarnings(pod),
    ...specWarnings(getObject(pod, 'spec') ?? {}, 'spec', release),
  ];
}

/** Warns about the Pod template at a dotted path, unless an update leaves the spec unchanged. */
export function podTemplateWarnings(path: string): Required<Strategy>['warnings'] {
  const [key = '', ...keys] = path.split('.');
  return (workload, old, release) => {
    if (old === undefined)
      return [
        ...nameWarnings(workload),
        ...templateWarnings(getObject(workload, key, ...keys), path, release),
      ];
    return workload.metadata.generation === old.metadata.generation
      ? []
      : templateWarnings(getObject(workload, key, ...keys), path, release);
  };
}

export const workloadWarnings = podTemplateWarnings('spec.template');

function nameWarnings({ kind, metadata: { name = '' } }: KubeObject): string[] {
  const errors = kind === 'DaemonSet' || kind === 'PodTemplate' ? [] : validateDns1123Label(name);
  if (errors.length === 0) return [];
  return [
    `metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended: [${errors.join(' ')}]`,
  ];
}

function templateWarnings(
  template: JsonObject | undefined,
  path: string,
  release: Release,
): string[] {
  return template === undefined
    ? []
    : [
        ...annotationWarnings(template, deprecatedPodAnnotations, `${path}.`),
        ...profileWarnings(template, `${path}.`),
        ...specWarnings(getObject(template, 'spec') ?? {}, `${path}.spec`, release),
      ];
}

const byteResources = ['memory', 'ephemeral-storage'];

function specWarnings(spec: JsonObject, path: string, release: Release): string[] {
  const warnings: string[] = [];
  for (const key of Object.keys(getStringMap(spec, 'nodeSelector'))) {
    const deprecation = nodeLabelDeprecation(key);
    if (deprecation !== undefined) warnings.push(`${path}.nodeSelector[${key}]: ${deprecation}`);
  }
  warnings.push(
    ...podVolumeWarnings(spec, path, maxWarnings),
    ...overlappingPathWarnings(spec),
    ...fractionalByteWarnings(getObject(spec, 'overhead'), `${path}.overhead`, byteResources),
  );
  const grace = getInt(spec, 'terminationGracePeriodSeconds');
  if (grace < 0)
    warnings.push(
      `${path}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`,
    );
  const containers = containersWithPaths(spec, path);
  for (const { container, path: containerPath } of containers) {
    const resources = getObject(container, 'resources');
    warnings.push(
      ...fractionalResourceWarnings(resources, `${containerPath}.resources`, byteResources),
    );
    warnDuplicates(container, containerPath, warnings);
  }
  return [
    ...warnings,
    ...schedulingWarnings(spec, path, release),
    ...portWarnings(containers),
  ].slice(0, maxWarnings);
}

function warnDuplicates(container: JsonObject, path: string, warnings: string[]): void {
  const variables = getObjects(container, 'env');
  if (variables.length < 2) return;
  const names = new Set<string>();
  variables.forEach((variable, index) => {
    const name = getString(variable, 'name');
    // A value such as `PATH=$(PATH):/more` extends the earlier definition instead of hiding it.
    const extendsEarlier = (): boolean =>
      !isSet(variable, 'valueFrom') && extendsVariable(getString(variable, 'value'), `$(${name})`);
    if (names.has(name) && !extendsEarlier())
      warnings.push(
        `${path}.env[${index}]: hides previous definition of ${JSON.stringify(name)}, which may be dropped when using apply`,
      );
    names.add(name);
  });
}

const extendsVariable = (value: string, reference: string): boolean =>
  value !== reference && value.includes(reference);
