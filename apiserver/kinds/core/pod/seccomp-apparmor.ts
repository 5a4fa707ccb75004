// Warns about the legacy seccomp and AppArmor annotations, and copies AppArmor annotations to the
// corresponding fields of a new Pod.
import { equalJson, ownValue } from '../../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { child, ensure, isSet, text, textMap } from '../../validation/field-accessors.js';
import { appArmorPrefix, localhost, seccompContainer, seccompPod } from './annotations.js';
import { namedContainers } from './spec.js';

const withoutEffect = 'non-functional in v1.27+; use the "seccompProfile" field instead';
const renamed = 'deprecated since v1.30; use the "appArmorProfile" field instead';

/**
 * Sets `appArmorProfile` in each container that has only the annotation. Not applied to templates.
 */
export function takeAppArmorProfiles(pod: KubeObject, warn?: (text: string) => void): void {
  const spec = child(pod, 'spec');
  if (spec === undefined || text(spec, 'os', 'name') === 'windows') return;
  for (const { container, key, profile } of annotatedAlone(pod, spec)) {
    if (profile !== undefined) ensure(container, 'securityContext')['appArmorProfile'] = profile;
    warn?.(`metadata.annotations[${key}]: ${renamed}`);
  }
}

interface Annotated {
  readonly container: JsonObject;
  readonly key: string;
  /** Undefined if the annotation is not a valid profile. */
  readonly profile: JsonObject | undefined;
}

/** Returns the containers whose AppArmor annotation is not already expressed by a field. */
function annotatedAlone(pod: JsonObject, spec: JsonObject): readonly Annotated[] {
  const annotations = textMap(pod, 'metadata', 'annotations');
  if (!Object.keys(annotations).some((key) => key.startsWith(appArmorPrefix))) return [];
  const general = child(spec, 'securityContext', 'appArmorProfile');
  return namedContainers(spec, '').flatMap(({ container }) => {
    const key = appArmorPrefix + text(container, 'name');
    const annotation = ownValue(annotations, key);
    const own = child(container, 'securityContext', 'appArmorProfile');
    if (annotation === undefined || own !== undefined) return [];
    const profile = profileOf(annotation);
    const isSaid = profile !== undefined && equalJson(profile, general ?? null);
    return isSaid ? [] : [{ container, key, profile }];
  });
}

const nameMax = 4095;

function profileOf(annotation: string): JsonObject | undefined {
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' };
  const name = annotation.slice(localhost.length);
  const isName = name !== '' && name.trim() === name && name.length <= nameMax;
  return annotation.startsWith(localhost) && isName
    ? { type: 'Localhost', localhostProfile: name }
    : undefined;
}

/** `path` is '' for a Pod, and the field path with a trailing dot for a template. */
export function profileWarnings(pod: JsonObject, path = ''): readonly string[] {
  const annotations = textMap(pod, 'metadata', 'annotations');
  const spec = child(pod, 'spec');
  if (spec === undefined || Object.keys(annotations).length === 0) return [];
  const tell = (key: string, why: string): string => `${path}metadata.annotations[${key}]: ${why}`;
  const isIgnored = (key: string, owner: JsonObject): boolean =>
    Object.hasOwn(annotations, key) && !isSet(child(owner, 'securityContext'), 'seccompProfile');
  const seccomp = [
    ...(isIgnored(seccompPod, spec) ? [seccompPod] : []),
    ...namedContainers(spec, '').flatMap(({ container }) => {
      const key = seccompContainer + text(container, 'name');
      return isIgnored(key, container) ? [key] : [];
    }),
  ];
  // For a Pod, these warnings were already emitted when the fields were set.
  const appArmor = path === '' ? [] : annotatedAlone(pod, spec);
  return [
    ...seccomp.map((key) => tell(key, withoutEffect)),
    ...appArmor.map(({ key }) => tell(key, renamed)),
  ];
}
