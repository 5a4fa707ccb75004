// Warns about the legacy seccomp and AppArmor annotations, and copies AppArmor annotations to the
// corresponding fields of a new Pod.
import { equalJson, ownValue } from '../../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  getObject,
  getOrCreateObject,
  isSet,
  getString,
  getStringMap,
} from '../../../apimachinery/field-accessors.ts';
import {
  appArmorPrefix,
  hasProfileAnnotation,
  localhostProfilePrefix,
  seccompContainerPrefix,
  seccompPodAnnotation,
} from './annotations.ts';
import { containersWithPaths } from './spec.ts';

const seccompDeprecation = 'non-functional in v1.27+; use the "seccompProfile" field instead';
const appArmorDeprecation = 'deprecated since v1.30; use the "appArmorProfile" field instead';

/**
 * Sets `appArmorProfile` in each container that has only the annotation. Not applied to templates.
 */
export function applyAppArmorAnnotations(pod: KubeObject, warn?: (text: string) => void): void {
  if (!hasProfileAnnotation(pod)) return;
  const spec = getObject(pod, 'spec');
  if (spec === undefined || getString(spec, 'os', 'name') === 'windows') return;
  for (const { container, key, profile } of annotationOnlyContainers(pod, spec)) {
    if (profile !== undefined)
      getOrCreateObject(container, 'securityContext')['appArmorProfile'] = profile;
    warn?.(`metadata.annotations[${key}]: ${appArmorDeprecation}`);
  }
}

interface AnnotatedContainer {
  readonly container: JsonObject;
  readonly key: string;
  /** Undefined if the annotation is not a valid profile. */
  readonly profile: JsonObject | undefined;
}

/** Returns the containers whose AppArmor annotation is not already expressed by a field. */
function annotationOnlyContainers(
  pod: JsonObject,
  spec: JsonObject,
): readonly AnnotatedContainer[] {
  const annotations = getStringMap(pod, 'metadata', 'annotations');
  const podProfile = getObject(spec, 'securityContext', 'appArmorProfile');
  return containersWithPaths(spec, '').flatMap(({ container }) => {
    const key = appArmorPrefix + getString(container, 'name');
    const annotation = ownValue(annotations, key);
    const containerProfile = getObject(container, 'securityContext', 'appArmorProfile');
    if (annotation === undefined || containerProfile !== undefined) return [];
    const profile = parseAppArmorAnnotation(annotation);
    const matchesPodProfile = profile !== undefined && equalJson(profile, podProfile ?? null);
    return matchesPodProfile ? [] : [{ container, key, profile }];
  });
}

const maxProfileNameLength = 4095;

function parseAppArmorAnnotation(annotation: string): JsonObject | undefined {
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' };
  const name = annotation.slice(localhostProfilePrefix.length);
  const isName =
    name !== '' && name.trim() === name && Buffer.byteLength(name) <= maxProfileNameLength;
  return annotation.startsWith(localhostProfilePrefix) && isName
    ? { type: 'Localhost', localhostProfile: name }
    : undefined;
}

/** `path` is '' for a Pod, and the field path with a trailing dot for a template. */
export function profileWarnings(pod: JsonObject, path = ''): readonly string[] {
  const spec = getObject(pod, 'spec');
  if (spec === undefined || !hasProfileAnnotation(pod)) return [];
  const annotations = getStringMap(pod, 'metadata', 'annotations');
  const formatWarning = (key: string, message: string): string =>
    `${path}metadata.annotations[${key}]: ${message}`;
  const isIgnored = (key: string, owner: JsonObject): boolean =>
    Object.hasOwn(annotations, key) &&
    !isSet(getObject(owner, 'securityContext'), 'seccompProfile');
  const seccomp = [
    ...(isIgnored(seccompPodAnnotation, spec) ? [seccompPodAnnotation] : []),
    ...containersWithPaths(spec, '').flatMap(({ container }) => {
      const key = seccompContainerPrefix + getString(container, 'name');
      return isIgnored(key, container) ? [key] : [];
    }),
  ];
  // For a Pod, these warnings were already emitted when the fields were set.
  const appArmor = path === '' ? [] : annotationOnlyContainers(pod, spec);
  return [
    ...seccomp.map((key) => formatWarning(key, seccompDeprecation)),
    ...appArmor.map(({ key }) => formatWarning(key, appArmorDeprecation)),
  ];
}
