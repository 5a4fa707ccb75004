// pods/ephemeralcontainers and pods/resize: each changes one part of a pod's spec that a plain update may not.
import { getObject, getObjects, withFieldsFrom } from '../../apimachinery/field-accessors.ts';
import { forbiddenField, type FieldError } from '../../apimachinery/validation/field-error.ts';
import { equalJson } from '../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { isMirrorPod } from '../../kinds/core/pod/annotations.ts';
import {
  validatePodResize,
  resizedSpec,
  validateResizable,
  completeResizedSpec,
} from '../../kinds/core/pod/resize.ts';
import { formatDiff } from '../../kinds/validation/diff.ts';
import type { UpdateRules } from '../update-pipeline.ts';
import { resetAllExcept, resetMetadata } from './status.ts';
import { identityFields } from '../status-fields.ts';

const specOf = (pod: KubeObject): JsonObject => getObject(pod, 'spec') ?? {};

export const ephemeralContainersRules: UpdateRules = {
  isolate: (next, old, release) => {
    const spec = withFieldsFrom(specOf(old), specOf(next), 'ephemeralContainers');
    resetAllExcept(next, old, []);
    resetMetadata(next, old, release.hasRule(33) ? identityFields : ['uid']);
    next['spec'] = spec;
  },
  validate: ({ deps, resource }, next, old) =>
    isMirrorPod(old)
      ? [forbiddenField('[]', 'static pods do not support ephemeral containers')]
      : [
          ...(resource.strategy.validate?.(next, deps.release) ?? []),
          ...validateExistingUnchanged(next, old),
        ],
  isMain: false,
  ownership: 'record',
};

/** Ephemeral containers can be added, but not changed or removed. */
function validateExistingUnchanged(next: KubeObject, old: KubeObject): FieldError[] {
  const field = 'spec.ephemeralContainers';
  const now = new Map(
    getObjects(next, 'spec', 'ephemeralContainers').map((container) => [
      container['name'],
      container,
    ]),
  );
  return getObjects(old, 'spec', 'ephemeralContainers').flatMap((container) => {
    const name = JSON.stringify(container['name']);
    const updated = now.get(container['name']);
    if (updated === undefined) {
      return [forbiddenField(field, `existing ephemeral containers ${name} may not be removed\n`)];
    }
    if (equalJson(updated, container)) return [];
    const changes = formatDiff(container, updated, {});
    return [
      forbiddenField(field, `existing ephemeral containers ${name} may not be changed\n${changes}`),
    ];
  });
}

export const resizeRules: UpdateRules = {
  isolate: (next, old, release) => {
    const resized = resizedSpec(specOf(next), specOf(old), release);
    resetAllExcept(next, old, []);
    resetMetadata(next, old, identityFields);
    next['spec'] = resized;
  },
  prepare: ({ deps }, next, old) => {
    completeResizedSpec(specOf(next), specOf(old), deps.release);
  },
  validate: ({ deps: { release }, resource }, next, old) => {
    const errors = validateResizable(next, old, release);
    if (errors.length > 0) return errors;
    return [
      ...(resource.strategy.validate?.(next, release) ?? []),
      ...validatePodResize(next, old, release),
    ];
  },
  isMain: false,
  ownership: 'record',
};
