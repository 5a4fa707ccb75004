// Warnings for Pods and Pod templates about fields that are valid but deprecated, duplicated or
// ineffective.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { isDns1123Label } from '../../../apimachinery/validation/names.js';
import {
  child,
  children,
  integer,
  isSet,
  text,
  textMap,
} from '../../validation/field-accessors.js';
import {
  annotationWarnings,
  fractionsOf,
  fractionWarnings,
  podAnnotations,
  podVolumeWarnings,
  whyRenamed,
} from '../../validation/deprecation-warnings.js';
import { overlappingFiles } from './volume-path-warnings.js';
import { placementWarnings } from './scheduling-warnings.js';
import { portWarnings, warningsMax } from './port-warnings.js';
import { profileWarnings } from './seccomp-apparmor.js';
import { namedContainers } from './spec.js';

export function podWarnings(pod: KubeObject, old: KubeObject | undefined): string[] {
  if (old !== undefined) return [];
  const warnings: string[] = [];
  const problems = isDns1123Label(pod.metadata.name ?? '');
  if (problems.length > 0)
    warnings.push(
      `metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended: [${problems.join(' ')}]`,
    );
  return [
    ...warnings,
    ...annotationWarnings(pod, podAnnotations),
    ...profileWarnings(pod),
    ...specWarnings(child(pod, 'spec') ?? {}, 'spec'),
  ];
}

/**
 * Warns about `spec.template`. An update that leaves the generation unchanged gets no warnings,
 * because they were already returned.
 */
export const workloadWarnings = (workload: KubeObject, old: KubeObject | undefined): string[] =>
  old !== undefined && workload.metadata.generation === old.metadata.generation
    ? []
    : templateWarnings(child(workload, 'spec', 'template'), 'spec.template');

/** Warns about the Pod template at `path`. */
export function templateWarnings(template: JsonObject | undefined, path: string): string[] {
  return template === undefined
    ? []
    : [
        ...annotationWarnings(template, podAnnotations, `${path}.`),
        ...profileWarnings(template, `${path}.`),
        ...specWarnings(child(template, 'spec') ?? {}, `${path}.spec`),
      ];
}

const countedInBytes = ['memory', 'ephemeral-storage'];

function specWarnings(spec: JsonObject, path: string): string[] {
  const warnings: string[] = [];
  for (const key of Object.keys(textMap(spec, 'nodeSelector'))) {
    const why = whyRenamed(key);
    if (why !== undefined) warnings.push(`${path}.nodeSelector[${key}]: ${why}`);
  }
  warnings.push(
    ...podVolumeWarnings(spec, path, warningsMax),
    ...overlappingFiles(spec),
    ...fractionsOf(child(spec, 'overhead'), `${path}.overhead`, countedInBytes),
  );
  const grace = integer(spec, 'terminationGracePeriodSeconds');
  if (grace < 0)
    warnings.push(
      `${path}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`,
    );
  const containers = namedContainers(spec, path);
  for (const { container, path: at } of containers) {
    const resources = child(container, 'resources');
    warnings.push(...fractionWarnings(resources, `${at}.resources`, countedInBytes));
    warnDuplicates(container, at, warnings);
  }
  return [...warnings, ...placementWarnings(spec, path), ...portWarnings(containers)].slice(
    0,
    warningsMax,
  );
}

function warnDuplicates(container: JsonObject, path: string, warnings: string[]): void {
  const names = new Set<string>();
  children(container, 'env').forEach((variable, index) => {
    const name = text(variable, 'name');
    // A value such as `PATH=$(PATH):/more` extends the earlier definition instead of hiding it.
    const keeps = !isSet(variable, 'valueFrom') && addsTo(text(variable, 'value'), `$(${name})`);
    if (names.has(name) && !keeps)
      warnings.push(
        `${path}.env[${index}]: hides previous definition of ${JSON.stringify(name)}, which may be dropped when using apply`,
      );
    names.add(name);
  });
}

const addsTo = (value: string, before: string): boolean =>
  value !== before && value.includes(before);
