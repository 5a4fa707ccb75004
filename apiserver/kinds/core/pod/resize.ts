// Implements the pods/resize subresource, which changes the CPU and memory of a running Pod's
// containers (KEP-1287) or of the whole Pod (KEP-5419). Other changes in the request are ignored,
// except that adding, removing or renaming a container is an error.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { difference, type Free } from '../../validation/diff.js';
import { againstOld, type Rule } from '../../validation/validators.js';
import {
  child,
  children,
  copyField,
  isSet,
  sameMeaning,
  text,
} from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import { inSteps } from '../../validation/short-circuit.js';
import { mirrorAnnotation } from './annotations.js';
import { qosClassOf } from './pod-resources.js';
import { isSidecar } from './validation-context.js';

const lists = ['containers', 'initContainers'] as const;
type List = (typeof lists)[number];
const amounts = ['requests', 'limits'] as const;

/** Returns the spec to store: the old spec with the requested resources and resize policies. */
export function resizedSpec(asked: JsonObject, old: JsonObject): JsonObject {
  const spec: JsonObject = { ...old };
  copyField(spec, asked, 'resources');
  for (const list of lists) {
    copyField(spec, asked, list);
    const before = children(old, list);
    if (isSet(spec, list))
      spec[list] = children(asked, list).map((container, index) =>
        resized(container, before[index]),
      );
  }
  return spec;
}

/** A container with a different name is passed through unchanged, so that validation rejects it. */
function resized(asked: JsonObject, old: JsonObject | undefined): JsonObject {
  if (old === undefined || text(asked, 'name') !== text(old, 'name')) return asked;
  const container: JsonObject = { ...old };
  for (const field of ['resources', 'resizePolicy']) copyField(container, asked, field);
  return container;
}

/** Validates the new Pod. The old Pod is the scope. */
type PodRule = Rule<KubeObject>;

const always = (): boolean => true;
const cpuAndMemory: Free = { cpu: always, memory: always };
const mutable: Free = { requests: cpuAndMemory, limits: cpuAndMemory, claims: always };

const isPossible: PodRule = (_pod, at) => {
  if (isSet(at.scope, 'metadata', 'annotations', mirrorAnnotation))
    at.forbidden('[]', 'static pods cannot be resized');
  else if (text(at.scope, 'spec', 'os', 'name') === 'windows')
    at.forbidden('[]', 'windows pods cannot be resized');
};

const keepsClass: PodRule = (pod, at) => {
  const before = qosClassOf(child(at.scope, 'spec') ?? {});
  if (qosClassOf(child(pod, 'spec') ?? {}) !== before)
    at.invalid('spec', before, 'Pod QOS Class may not change as a result of resizing');
};

/** A kubelet that supports resizing reports `resources` in its container statuses. */
const isOnAbleNode: PodRule = (_pod, at) => {
  const running = children(at.scope, 'status', 'containerStatuses').find((status) =>
    isSet(status, 'state', 'running'),
  );
  if (running !== undefined && !isSet(running, 'resources'))
    at.forbidden('spec', 'Pod running on node without support for resize');
};

/** Forbids removing a request or limit. `prefix` starts the error message. */
function keepsAmounts(next: JsonObject, old: JsonObject, what: string, at: Place): void {
  for (const kind of amounts) {
    const kept = child(next, 'resources', kind) ?? {};
    const before = Object.keys(child(old, 'resources', kind) ?? {});
    if (before.some((name) => !Object.hasOwn(kept, name)))
      at.forbidden(`resources.${kind}`, `${what} ${kind} cannot be removed`);
  }
}

const resizesWhole: PodRule = (pod, at) => {
  const next = child(pod, 'spec') ?? {};
  const old = child(at.scope, 'spec') ?? {};
  if (!isSet(old, 'resources')) return;
  if (!isSet(next, 'resources'))
    at.forbidden('spec.resources', 'pod-level resources cannot be removed');
  else {
    at.check('spec', next, (spec) => {
      keepsAmounts(spec, old, 'pod-level resource', at);
    });
    if (difference(old['resources'], next['resources'], mutable) !== '')
      at.forbidden('spec', 'only cpu and memory resources are mutable at pod-level');
  }
};

/** Calls `check` with each container and the old container at the same index. */
function eachWithOld(
  list: List,
  pod: JsonObject,
  at: Place<KubeObject>,
  check: (next: JsonObject, old: JsonObject) => void,
): void {
  const before = children(at.scope, 'spec', list);
  at.each(`spec.${list}`, children(pod, 'spec', list), (next, _at, index) => {
    check(next, before[index] ?? {});
  });
}

const keepsContainers: PodRule = (pod, at) => {
  for (const list of lists) {
    if (children(pod, 'spec', list).length !== children(at.scope, 'spec', list).length)
      at.forbidden(`spec.${list}`, `${list} may not be added or removed on resize`);
    else
      eachWithOld(list, pod, at, (next, old) => {
        if (text(next, 'name') !== text(old, 'name'))
          at.forbidden('name', `${list} may not be renamed or reordered on resize`);
      });
  }
};

const keepsAllAmounts: PodRule = (pod, at) => {
  for (const list of ['initContainers', 'containers'] as const)
    eachWithOld(list, pod, at, (next, old) => {
      keepsAmounts(next, old, 'resource', at);
    });
};

const changesAmountsAlone: PodRule = (pod, at) => {
  const changesMore = (next: JsonObject, old: JsonObject): boolean =>
    difference(old, next, { resources: mutable }) !== '';
  const before = children(at.scope, 'spec', 'containers');
  for (const [index, next] of children(pod, 'spec', 'containers').entries())
    if (changesMore(next, before[index] ?? {}))
      at.forbidden('spec', 'only cpu and memory resources are mutable');
  eachWithOld('initContainers', pod, at, (next, old) => {
    if (changesMore(next, old))
      at.forbidden('', 'only cpu and memory resources for init or sidecar containers are mutable');
    if (isSidecar(next) || sameMeaning(next, old)) return;
    for (const policy of children(next, 'resizePolicy'))
      if (text(policy, 'restartPolicy') === 'RestartContainer')
        at.forbidden(
          '',
          'non-sidecar init containers with a resize policy of RestartContainer cannot be resized',
        );
  });
};

export const checkPodResize = againstOld(
  inSteps<KubeObject>(
    { rule: isPossible, isDecisive: true },
    { rule: keepsClass },
    { rule: isOnAbleNode },
    { rule: resizesWhole },
    { rule: keepsContainers, isDecisive: true },
    { rule: keepsAllAmounts },
    { rule: changesAmountsAlone },
  ),
);
