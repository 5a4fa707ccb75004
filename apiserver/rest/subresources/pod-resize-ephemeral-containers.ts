// pods/ephemeralcontainers and pods/resize: each changes one part of a pod's spec that a plain update may not.
import { forbiddenField, type FieldError } from '../../apimachinery/validation/field-error.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { isMirror } from '../../kinds/core/pod/annotations.js';
import { checkPodResize, resizedSpec } from '../../kinds/core/pod/resize.js';
import { dropSwitchedOff } from '../../kinds/drop-disabled-fields.js';
import { difference } from '../../kinds/validation/diff.js';
import type { UpdateRules } from '../update-pipeline.js';
import { keepAllBut, keepMetadata } from './status.js';

// Both assertions are safe because the Pod is checked against its schema before any rule runs.
const specOf = (pod: KubeObject): JsonObject => (pod['spec'] ?? {}) as JsonObject;
const listOf = (spec: JsonObject, name: string): readonly JsonObject[] =>
  (spec[name] ?? []) as JsonObject[];

export const ephemeralContainersRules: UpdateRules = {
  isolate: (next, old) => {
    const asked = specOf(next)['ephemeralContainers'];
    keepAllBut(next, old, []);
    keepMetadata(next, old);
    next['spec'] = {
      ...specOf(old),
      ...(asked === undefined ? {} : { ephemeralContainers: asked }),
    };
    if (asked === undefined) delete specOf(next)['ephemeralContainers'];
    dropSwitchedOff('Pod', next, old);
  },
  validate: ({ resource }, next, old) =>
    isMirror(old)
      ? [forbiddenField('[]', 'static pods do not support ephemeral containers')]
      : [...(resource.strategy.validate?.(next) ?? []), ...keepsExisting(next, old)],
  isMain: false,
  ownership: 'record',
};

/** Ephemeral containers can be added, but not changed or removed. */
function keepsExisting(next: KubeObject, old: KubeObject): FieldError[] {
  const field = 'spec.ephemeralContainers';
  const now = new Map(
    listOf(specOf(next), 'ephemeralContainers').map((container) => [container['name'], container]),
  );
  return listOf(specOf(old), 'ephemeralContainers').flatMap((container) => {
    const name = JSON.stringify(container['name']);
    const kept = now.get(container['name']);
    if (kept === undefined) {
      return [forbiddenField(field, `existing ephemeral containers ${name} may not be removed\n`)];
    }
    if (equalJson(kept, container)) return [];
    const changes = difference(container, kept, {});
    return [
      forbiddenField(field, `existing ephemeral containers ${name} may not be changed\n${changes}`),
    ];
  });
}

export const resizeRules: UpdateRules = {
  isolate: (next, old) => {
    const resized = resizedSpec(specOf(next), specOf(old));
    keepAllBut(next, old, []);
    keepMetadata(next, old);
    next['spec'] = resized;
  },
  validate: ({ resource }, next, old) => [
    ...(resource.strategy.validate?.(next) ?? []),
    ...checkPodResize(next, old),
  ],
  isMain: false,
  ownership: 'record',
};
