// Two rules of `frontdesk try`, for a Service (the `subject`) that sends traffic to Pods that do
// not declare its port. A "backend" is a workload that the Service selects.
//
//   service-selects-too-much  A backend such as a worker lacks the port that another one has.
//   undeclared-port           The Service targets 8080, for example, and the Pods declare only 80.
//
// A container may listen on a port without declaring it. So each problem has a `cause` with the
// facts from which ../assumptions.ts decides whether it is a warning or only a note.
import type { Objects } from '../../../../apiserver/kinds/objects.js';
import { declaredPortsOf } from '../../snapshot/pods.js';
import { labelOf } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';
import {
  backendsOf,
  findDeclaredPort,
  formatPorts,
  numberedPortsOf,
  targetOf,
  type Backend,
  type Port,
} from '../shared/ports.js';

export function* checkServicePorts(subject: Subject): Iterable<RuleProblem> {
  const service = subject.as('Service');
  if (service === undefined) return;
  const backends = backendsOf(subject, service);
  const targets = (service.spec.ports ?? []).map(targetOf);
  yield* checkUnintendedBackends(service, targets, backends);
  yield* checkUndeclaredPorts(targets, backends);
}

/** If one workload declares the port, the Service is meant for it, and not for the others. */
function* checkUnintendedBackends(
  service: Objects['Service'],
  targets: readonly Port[],
  backends: readonly Backend[],
): Iterable<RuleProblem> {
  const intended = backends.find(({ declaresTarget }) => declaresTarget);
  if (intended === undefined) return;
  // The other backends get traffic only through a numbered port, because a named port leads only to
  // the Pods that declare it. A headless Service forwards no traffic at all.
  const getsTraffic =
    service.spec.clusterIP !== 'None' && targets.some(({ port }) => typeof port === 'number');
  for (const { workload, pod, declaresTarget } of backends) {
    if (declaresTarget) continue;
    const hasSameImage = pod.spec.containers[0]?.image === intended.pod.spec.containers[0]?.image;
    const keepsRunning = (pod.spec.restartPolicy ?? 'Always') === 'Always';
    // The same server may run here too, in a workload that just does not declare its ports.
    const mayListen = hasSameImage && keepsRunning && declaredPortsOf(pod).length === 0;
    yield {
      rule: 'service-selects-too-much',
      message: `it also selects the Pods of ${labelOf(workload)}, which lack its port ${formatPorts(targets)}`,
      advice: '; select a label that only the intended Pods have',
      cause: { type: 'undeclared-port', mayListen, getsTraffic },
    };
  }
}

/**
 * Reports the numbered target ports that no backend declares. The rule `missing-port` covers named
 * ones. If the Pods declare no ports at all, nothing suggests a mistake.
 */
function* checkUndeclaredPorts(
  targets: readonly Port[],
  backends: readonly Backend[],
): Iterable<RuleProblem> {
  const declared = backends.flatMap(({ pod }) => numberedPortsOf(pod));
  const undeclared = targets
    .filter(({ port }) => typeof port === 'number')
    .filter((target) => backends.every(({ pod }) => findDeclaredPort(pod, target) === undefined));
  if (declared.length === 0 || undeclared.length === 0) return;
  yield {
    rule: 'undeclared-port',
    message: `it targets ${formatPorts(undeclared)}, but its Pods declare only ${formatPorts(declared)}`,
    cause: { type: 'undeclared-port', mayListen: true, getsTraffic: true },
  };
}
