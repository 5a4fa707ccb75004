// Implements the pods/resize subresource, which changes the CPU and memory of a running Pod's
// containers (KEP-1287) or of the whole Pod (KEP-5419). Other changes in the request are ignored,
// except that adding, removing or renaming a container is an error.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import { formatDiff, type DiffIgnore } from '../../validation/diff.ts';
import {
  createUpdateValidator,
  fromRelease,
  objectValidator,
  shortCircuit,
  type ObjectValidator,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  copyField,
  isSet,
  getString,
  decodedEqual,
} from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { mirrorAnnotation } from './annotations.ts';
import {
  computeQosClass,
  hasPodLevelResources,
  completePodLevelResources,
} from './pod-resources.ts';
import { isSidecar } from './validation-context.ts';
import { type Release, defaultRelease } from '../../../releases/release.ts';
import { cloneJson } from '../../../apimachinery/json/json.ts';

const lists = ['containers', 'initContainers'] as const;
type ContainerList = (typeof lists)[number];
const requirementKinds = ['requests', 'limits'] as const;

/** Returns the spec to store: the old spec with the requested resources and resize policies. */
export function resizedSpec(
  requested: JsonObject,
  old: JsonObject,
  release: Release = defaultRelease,
): JsonObject {
  // Validation rejects added and removed containers, which can refer to the rest of the request.
  if (lists.some((list) => getObjects(requested, list).length !== getObjects(old, list).length))
    return requested;
  const spec: JsonObject = { ...old };
  if (release.isEnabled('InPlacePodLevelResourcesVerticalScaling'))
    copyField(spec, requested, 'resources');
  for (const list of lists) {
    copyField(spec, requested, list);
    const before = getObjects(old, list);
    if (isSet(spec, list))
      spec[list] = getObjects(requested, list).map((container, index) =>
        resizeContainer(container, before[index]),
      );
  }
  return spec;
}

/** From 1.37 on, a resize keeps the pod-level resources that it omits, and completes the others. */
export function completeResizedSpec(spec: JsonObject, old: JsonObject, release: Release): void {
  if (!release.isEnabled('PodLevelResourcesFixDefaulting')) return;
  const resources = getObject(spec, 'resources') ?? getObject(old, 'resources');
  if (resources === undefined) return;
  spec['resources'] = cloneJson(resources);
  completePodLevelResources(spec);
}

/** A container with a different name is passed through unchanged, so that validation rejects it. */
function resizeContainer(requested: JsonObject, old: JsonObject | undefined): JsonObject {
  if (old === undefined || getString(requested, 'name') !== getString(old, 'name'))
    return requested;
  const container: JsonObject = { ...old };
  for (const field of ['resources', 'resizePolicy']) copyField(container, requested, field);
  return container;
}

/** Validates the new Pod. `ctx.old` is the old Pod. */
type ResizeValidator = ObjectValidator<KubeObject>;

const ignore = (): boolean => true;
const cpuAndMemory: DiffIgnore = { cpu: ignore, memory: ignore };
const resizableQuantities: DiffIgnore = { requests: cpuAndMemory, limits: cpuAndMemory };
const resizableFields: DiffIgnore = { ...resizableQuantities, claims: ignore };

const checkResizable: ResizeValidator = (_pod, ctx) => {
  const { release } = ctx;
  const isBlockedByPodResources =
    hasPodLevelResources(getObject(ctx.old, 'spec')) &&
    !release.isEnabled('InPlacePodLevelResourcesVerticalScaling');
  if (isBlockedByPodResources && !release.hasRule(35))
    ctx.forbidden('[]', 'pods with pod-level resources cannot be resized');
  else if (isSet(ctx.old, 'metadata', 'annotations', mirrorAnnotation))
    ctx.forbidden('[]', 'static pods cannot be resized');
  else if (getString(ctx.old, 'spec', 'os', 'name') === 'windows')
    ctx.forbidden('[]', 'windows pods cannot be resized');
  else if (isBlockedByPodResources)
    ctx.forbidden(
      '[]',
      'resize of pods with pod-level resources is forbidden when InPlacePodLevelResourcesVerticalScalingEnabled feature gate is disabled',
    );
};

const checkQosUnchanged: ResizeValidator = (pod, ctx) => {
  const before = computeQosClass(getObject(ctx.old, 'spec') ?? {}, ctx.release);
  if (computeQosClass(getObject(pod, 'spec') ?? {}, ctx.release) !== before)
    ctx.invalid('spec', before, 'Pod QOS Class may not change as a result of resizing');
};

/** A kubelet that supports resizing reports `resources` in its container statuses. */
const checkNodeSupportsResize: ResizeValidator = (_pod, ctx) => {
  const running = getObjects(ctx.old, 'status', 'containerStatuses').find((status) =>
    isSet(status, 'state', 'running'),
  );
  if (running !== undefined && !isSet(running, 'resources'))
    ctx.forbidden('spec', 'Pod running on node without support for resize');
};

/** Forbids removing a request or limit. `prefix` starts the error message. */
function checkNoResourceRemoved(
  next: JsonObject,
  old: JsonObject,
  prefix: string,
  ctx: ValidationContext,
): void {
  for (const kind of requirementKinds) {
    const current = getObject(next, 'resources', kind) ?? {};
    const before = Object.keys(getObject(old, 'resources', kind) ?? {});
    if (before.some((name) => !Object.hasOwn(current, name)))
      ctx.forbidden(`resources.${kind}`, `${prefix} ${kind} cannot be removed`);
  }
}

const checkPodLevelResize: ResizeValidator = (pod, ctx) => {
  const next = getObject(pod, 'spec') ?? {};
  const old = getObject(ctx.old, 'spec') ?? {};
  if (!hasPodLevelResources(old) && !hasPodLevelResources(next)) {
    // Pod-level claims have an error of their own.
    if (isSet(old, 'resources') !== isSet(next, 'resources') && !isSet(next, 'resources', 'claims'))
      ctx.forbidden('spec', 'only cpu and memory resources are mutable');
  } else if (isSet(old, 'resources') && !isSet(next, 'resources'))
    ctx.forbidden('spec.resources', 'pod-level resources cannot be removed');
  else {
    ctx.check('spec', next, (spec) => {
      checkNoResourceRemoved(spec, old, 'pod-level resource', ctx);
    });
    if (formatDiff(old['resources'], next['resources'], resizableFields) !== '')
      ctx.forbidden('spec', 'only cpu and memory resources are mutable at pod-level');
  }
};

/** Calls `check` with each container and the old container at the same index. */
function eachWithOld(
  list: ContainerList,
  pod: JsonObject,
  ctx: ValidationContext<KubeObject>,
  check: (next: JsonObject, old: JsonObject) => void,
): void {
  const before = getObjects(ctx.old, 'spec', list);
  ctx.each(`spec.${list}`, getObjects(pod, 'spec', list), (next, _ctx, index) => {
    check(next, before[index] ?? {});
  });
}

const checkContainersUnchanged: ResizeValidator = (pod, ctx) => {
  for (const list of lists) {
    if (getObjects(pod, 'spec', list).length !== getObjects(ctx.old, 'spec', list).length)
      ctx.forbidden(`spec.${list}`, `${list} may not be added or removed on resize`);
    else
      eachWithOld(list, pod, ctx, (next, old) => {
        if (getString(next, 'name') !== getString(old, 'name'))
          ctx.forbidden('name', `${list} may not be renamed or reordered on resize`);
      });
  }
};

const checkNoContainerResourceRemoved: ResizeValidator = (pod, ctx) => {
  for (const list of ['initContainers', 'containers'] as const)
    eachWithOld(list, pod, ctx, (next, old) => {
      if (list === 'containers' || isSidecar(old) || ctx.release.hasRule(36))
        checkNoResourceRemoved(next, old, 'resource', ctx);
    });
};

/** A container's claims are compared from 1.37 on. */
function hasOtherChanges(next: JsonObject, old: JsonObject, release: Release): boolean {
  const resources = release.hasRule(37) ? resizableQuantities : resizableFields;
  return formatDiff(old, next, { resources }) !== '';
}

const checkOnlyResourcesChanged: ResizeValidator = (pod, ctx) => {
  const before = getObjects(ctx.old, 'spec', 'containers');
  for (const [index, next] of getObjects(pod, 'spec', 'containers').entries())
    if (hasOtherChanges(next, before[index] ?? {}, ctx.release))
      ctx.forbidden('spec', 'only cpu and memory resources are mutable');
};

/** Before 1.36, the only init containers that can be resized are sidecars. */
const checkOnlySidecarsResized: ResizeValidator = (pod, ctx) => {
  const before = getObjects(ctx.old, 'spec', 'initContainers');
  for (const [index, next] of getObjects(pod, 'spec', 'initContainers').entries()) {
    const old = before[index] ?? {};
    if (!isSidecar(next) && !decodedEqual(next, old))
      ctx.forbidden('spec', 'resources for non-sidecar init containers are immutable');
    else if (hasOtherChanges(next, old, ctx.release))
      ctx.forbidden('spec', 'only cpu and memory resources for sidecar containers are mutable');
  }
};

const checkInitContainersResized: ResizeValidator = (pod, ctx) => {
  eachWithOld('initContainers', pod, ctx, (next, old) => {
    if (hasOtherChanges(next, old, ctx.release))
      ctx.forbidden('', 'only cpu and memory resources for init or sidecar containers are mutable');
    if (isSidecar(next) || decodedEqual(next, old)) return;
    for (const policy of getObjects(next, 'resizePolicy'))
      if (getString(policy, 'restartPolicy') === 'RestartContainer')
        ctx.forbidden(
          '',
          'non-sidecar init containers with a resize policy of RestartContainer cannot be resized',
        );
  });
};

export const validateResizable = createUpdateValidator(checkResizable);

export const validatePodResize = createUpdateValidator(
  shortCircuit<KubeObject>(
    { rule: checkQosUnchanged },
    { rule: checkNodeSupportsResize },
    { rule: checkPodLevelResize },
    { rule: checkContainersUnchanged, stopsOnError: true },
    { rule: checkNoContainerResourceRemoved },
    { rule: checkOnlyResourcesChanged },
    {
      rule: fromRelease(
        36,
        objectValidator(checkInitContainersResized),
        objectValidator(checkOnlySidecarsResized),
      ),
    },
  ),
);
