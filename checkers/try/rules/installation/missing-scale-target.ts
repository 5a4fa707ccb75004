// A HorizontalPodAutoscaler names a workload or a container that does not exist.
// https://kubernetes.io/docs/concepts/workloads/autoscaling/horizontal-pod-autoscale/
import { getObjects, getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { apiVersionOf, parseApiVersion } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Objects } from '../../../../apiserver/kinds/objects.ts';
import { hasPodTemplate } from '../../snapshot/pods.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { objectAlreadyExists, unrenderedSourceProvides } from '../shared/absence-assumptions.ts';
import type { AbsenceFacts } from '../shared/absence.ts';
import { suggest } from '../../../suggest-name.ts';

export const missingScaleTargetRule: Rule<AbsenceFacts> = {
  name: 'missing-scale-target',
  severity: 'warning',
  summary: 'The target of an autoscaler does not exist.',
  example: 'An autoscaler names a Deployment, and the workload is a StatefulSet.',
  fix: 'Correct `scaleTargetRef`.',
  checks: { object: checkScaleTarget },
  assumptions: [unrenderedSourceProvides, objectAlreadyExists],
};

type Autoscaler = Objects['HorizontalPodAutoscaler'];

/** The API group of each built-in kind that has a scale subresource. */
const groupByScalableKind: Readonly<Record<string, string>> = {
  Deployment: 'apps',
  ReplicaSet: 'apps',
  ReplicationController: '',
  StatefulSet: 'apps',
};

function hasBuiltInTarget({ spec }: Autoscaler): boolean {
  const { apiVersion = '', kind } = spec.scaleTargetRef;
  return groupByScalableKind[kind] === parseApiVersion(apiVersion).group;
}

/**
 * Returns the type by which to look up the target: `Deployment` for a built-in kind, and otherwise
 * the kind with its group, such as `Rollout.argoproj.io`.
 */
function targetTypeOf(autoscaler: Autoscaler): string {
  const { apiVersion = '', kind } = autoscaler.spec.scaleTargetRef;
  return hasBuiltInTarget(autoscaler) ? kind : `${kind}.${parseApiVersion(apiVersion).group}`;
}

/** Returns undefined if the target does not exist, or if the subject is not an autoscaler. */
export function findScaleTarget(subject: Subject): AnyObject | undefined {
  const autoscaler = subject.as('HorizontalPodAutoscaler');
  if (autoscaler === undefined) return undefined;
  const { name } = autoscaler.spec.scaleTargetRef;
  return subject.find(targetTypeOf(autoscaler), subject.namespace, name);
}

function* checkScaleTarget(subject: Subject): Iterable<Problem<AbsenceFacts>> {
  const autoscaler = subject.as('HorizontalPodAutoscaler');
  if (autoscaler === undefined) return;
  const workload = findScaleTarget(subject);
  if (workload !== undefined) {
    yield* checkMetricContainers(autoscaler, workload);
    return;
  }
  const { apiVersion = '', kind, name } = autoscaler.spec.scaleTargetRef;
  const isBuiltIn = hasBuiltInTarget(autoscaler);
  const label = `${kind} "${name}"${isBuiltIn ? '' : ` with apiVersion "${apiVersion}"`}`;
  const target = { kind, namespace: subject.namespace, name };
  const suggestion = suggestTarget(subject, autoscaler);
  yield {
    target,
    message: `no scalable ${label} (scaleTargetRef)${suggestion}`,
    absence: suggestion === '' ? { type: 'missing-object', subject, target } : undefined,
  };
}

/** Returns a message suffix with the likely mistake: a wrong kind, or a wrong name. */
function suggestTarget(subject: Subject, autoscaler: Autoscaler): string {
  const { kind, name } = autoscaler.spec.scaleTargetRef;
  for (const [otherKind, group] of Object.entries(groupByScalableKind))
    if (subject.find(otherKind, subject.namespace, name) !== undefined)
      return `; did you mean kind ${otherKind} with apiVersion ${apiVersionOf(group, 'v1')}?`;
  if (kind === 'DaemonSet') return '; a DaemonSet cannot be scaled';
  return suggest(name, subject.names(targetTypeOf(autoscaler), subject.namespace));
}

const containersIn = (workload: AnyObject | undefined, list: 'containers' | 'initContainers') =>
  getObjects(workload, 'spec', 'template', 'spec', list);

function* checkMetricContainers(autoscaler: Autoscaler, workload: AnyObject): Iterable<Problem> {
  // The containers of a custom resource without a Pod template are unknown.
  if (!hasPodTemplate(workload)) return;
  const names = [
    ...containersIn(workload, 'containers'),
    ...containersIn(workload, 'initContainers'),
  ].map((container) => getString(container, 'name'));
  for (const { containerResource } of autoscaler.spec.metrics ?? []) {
    const name = containerResource?.container;
    if (name === undefined || names.includes(name)) continue;
    const label = `${workload.kind} "${workload.metadata.name}"`;
    const listIntro = 'it has';
    const suggestion = suggest(name, names, listIntro);
    const message = `${label} has no container "${name}" (metrics)${suggestion}`;
    yield { message };
  }
}

/**
 * Whether the autoscaler targets the utilization of a resource that one of the containers does not
 * request. Utilization is a share of the request, so no cluster can measure it then.
 */
export function measuresWithoutRequests(subject: Subject): boolean {
  const workload = findScaleTarget(subject);
  const sidecars = containersIn(workload, 'initContainers').filter(
    ({ restartPolicy }) => restartPolicy === 'Always',
  );
  const containers = [...containersIn(workload, 'containers'), ...sidecars];
  const metrics = subject.as('HorizontalPodAutoscaler')?.spec.metrics ?? [];
  return metrics.some(({ resource, containerResource }) => {
    const metric = resource ?? containerResource;
    if (metric?.target.type !== 'Utilization') return false;
    return containers
      .filter(({ name }) => containerResource === undefined || name === containerResource.container)
      .map((container) => getString(container, 'resources', 'requests', metric.name))
      .some((request) => request === '' || request === '0');
  });
}
