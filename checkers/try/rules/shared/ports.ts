// Relates the ports of a Service to the Pods that it selects.
// https://kubernetes.io/docs/concepts/services-networking/service/#field-spec-ports
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { Objects, Pod } from '../../../../apiserver/kinds/objects.ts';
import { selectorOf } from '../../../../controllers/framework/reconcile/object-cache.ts';
import type { CoreV1 } from '../../../../schemas/built-in-types.js';
import { declaredPortsOf } from '../../snapshot/pods.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';

export interface Port {
  /** A number, or the name of a container's port. */
  readonly port: number | string;
  readonly protocol: string;
}

export const formatPorts = (ports: readonly Port[]): string =>
  [...new Set(ports.map(({ port, protocol }) => `${port}/${protocol}`))].join(', ');

/** Returns the Pod's port to which a Service sends the traffic of one of its own ports. */
export function targetOf({ port, targetPort = port, protocol = 'TCP' }: CoreV1.ServicePort): Port {
  return { port: targetPort, protocol };
}

export const numberedPortsOf = (pod: Pod): Port[] =>
  declaredPortsOf(pod).map(({ containerPort, protocol = 'TCP' }) => ({
    port: containerPort,
    protocol,
  }));

export const findDeclaredPort = (pod: Pod, wanted: Port): CoreV1.ContainerPort | undefined =>
  declaredPortsOf(pod).find(
    ({ name, containerPort, protocol = 'TCP' }) =>
      (wanted.port === name || wanted.port === containerPort) && wanted.protocol === protocol,
  );

/** A workload that a Service selects. */
export interface Backend {
  readonly workload: AnyObject;
  /** One of its Pods, or its template. */
  readonly pod: Pod;
  /** Whether the Pod declares one of the ports that the Service targets. */
  readonly declaresTarget: boolean;
}

/**
 * Returns the workloads that the Service selects, among the objects that `subject` can look up.
 * There are none for a Service without a selector, whose endpoints are managed elsewhere.
 */
export function backendsOf(subject: Subject, service: Objects['Service']): Backend[] {
  const selector = labelSelectorFrom(selectorOf(service));
  if (service.spec.type === 'ExternalName' || selector.empty) return [];
  const podByWorkload = new Map<AnyObject, Pod>();
  for (const pod of subject.pods(subject.namespace)) {
    if (!selector.matches(pod.metadata.labels)) continue;
    const workload = subject.snapshot.ownerOf(pod);
    if (workload !== undefined) podByWorkload.set(workload.object, pod);
  }
  const targets = (service.spec.ports ?? []).map(targetOf);
  return [...podByWorkload].map(([workload, pod]) => ({
    workload,
    pod,
    declaresTarget: targets.some((target) => findDeclaredPort(pod, target) !== undefined),
  }));
}
