// Implements --allow-privileged=false. As in kube-apiserver it is part of validation, so it covers
// Pod templates and updates, and no admission setting or namespace is exempt from it.
import { forbiddenField, type FieldError } from '../../../apimachinery/validation/field-error.ts';
import type { KubeObject } from '../../../apimachinery/kube-object.ts';
import type { Kind } from '../../kind.ts';
import {
  getObject,
  getObjects,
  getBool,
  getOptionalBool,
} from '../../../apimachinery/field-accessors.ts';

export type PodSpecPath = readonly [string, ...string[]];

const inTemplate: PodSpecPath = ['spec', 'template', 'spec'];

/** The path of the Pod spec in each resource that has one. */
export const podSpecPaths: ReadonlyMap<string, PodSpecPath> = new Map<string, PodSpecPath>([
  ['pods', ['spec']],
  ['podtemplates', ['template', 'spec']],
  ['replicationcontrollers', inTemplate],
  ['daemonsets.apps', inTemplate],
  ['deployments.apps', inTemplate],
  ['replicasets.apps', inTemplate],
  ['statefulsets.apps', inTemplate],
  ['jobs.batch', inTemplate],
  ['cronjobs.batch', ['spec', 'jobTemplate', ...inTemplate]],
]);

/** Returns `kind` with a validation that also rejects privileged and hostProcess containers. */
export function forbidPrivileged(resourceName: string, kind: Kind): Kind {
  const path = podSpecPaths.get(resourceName);
  if (path === undefined) return kind;
  return {
    ...kind,
    validate: (object, release) => [
      ...(kind.validate?.(object, release) ?? []),
      ...findPrivileged(object, path),
    ],
  };
}

const hostProcess = ['securityContext', 'windowsOptions', 'hostProcess'] as const;

function findPrivileged(object: KubeObject, path: PodSpecPath): FieldError[] {
  const spec = getObject(object, ...path);
  const specField = path.join('.');
  const errors: FieldError[] = [];
  let hasHostProcess = false;
  for (const list of ['containers', 'initContainers', 'ephemeralContainers']) {
    for (const [index, container] of getObjects(spec, list).entries()) {
      hasHostProcess ||=
        getOptionalBool(container, ...hostProcess) ?? getBool(spec, ...hostProcess);
      if (!getBool(container, 'securityContext', 'privileged')) continue;
      const field = `${specField}.${list}[${index}].securityContext.privileged`;
      errors.push(forbiddenField(field, 'disallowed by cluster policy'));
    }
  }
  if (hasHostProcess)
    errors.push(
      forbiddenField(specField, 'hostProcess containers are disallowed by cluster policy'),
    );
  return errors;
}
