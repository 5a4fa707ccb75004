// Two rules for a Service that sends traffic to Pods that do not declare its port. A container may
// listen on a port without declaring it, so many of their problems are only notes.
import { declaredPortsOf } from '../../snapshot/pods.ts';
import { labelOf } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import {
  backendsOf,
  findDeclaredPort,
  formatPorts,
  numberedPortsOf,
  targetOf,
} from '../shared/ports.ts';

interface Facts {
  /** Whether the Pods may run the same server as those that declare the port. */
  readonly mayListen: boolean;
  readonly getsTraffic: boolean;
}

const containerListens = {
  name: 'container-listens',
  summary: 'A container listens on a port that it does not declare.',
  explain: () => 'a container listens there anyway',
};

export const serviceSelectsTooMuchRule: Rule<Facts> = {
  name: 'service-selects-too-much',
  severity: 'warning',
  summary: 'A Service also selects Pods that lack its port.',
  example: '`app: shop` also selects the database, which lacks the port.',
  fix: 'Add a label for the component.',
  checks: { object: checkUnintendedBackends },
  assumptions: [
    {
      name: 'port-is-not-used',
      summary: 'A Pod without the port gets no traffic.',
      explain: ({ getsTraffic }) =>
        !getsTraffic && 'they get no traffic, since the port is named or the Service is headless',
    },
    { ...containerListens, explain: ({ mayListen }) => mayListen && containerListens.explain() },
  ],
};

export const undeclaredPortRule: Rule = {
  name: 'undeclared-port',
  severity: 'warning',
  summary: 'A Service targets a port that its Pods do not declare. It is always a note.',
  example: 'A Service targets 80, and its Pods declare only 8080.',
  fix: 'Target the port by its name.',
  checks: { object: checkUndeclaredPorts },
  assumptions: [containerListens],
  blindSpots: [{ phrase: 'the endpoints of', appliesTo: isServiceWithoutSelector }],
};

/** If one workload declares the port, the Service is meant for it, and not for the others. */
function* checkUnintendedBackends(subject: Subject): Iterable<Problem<Facts>> {
  const service = subject.as('Service');
  if (service === undefined) return;
  const backends = backendsOf(subject, service);
  const targets = (service.spec.ports ?? []).map(targetOf);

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
      message: `it also selects the Pods of ${labelOf(workload)}, which lack its port ${formatPorts(targets)}`,
      advice: '; select a label that only the intended Pods have',
      mayListen,
      getsTraffic,
    };
  }
}

/**
 * Reports the numbered target ports that no backend declares. The rule `missing-port` covers named
 * ones. If the Pods declare no ports at all, nothing suggests a mistake.
 */
function* checkUndeclaredPorts(subject: Subject): Iterable<Problem> {
  const service = subject.as('Service');
  if (service === undefined) return;
  const backends = backendsOf(subject, service);
  const targets = (service.spec.ports ?? []).map(targetOf);

  const declared = backends.flatMap(({ pod }) => numberedPortsOf(pod));
  const undeclared = targets
    .filter(({ port }) => typeof port === 'number')
    .filter((target) => backends.every(({ pod }) => findDeclaredPort(pod, target) === undefined));
  if (declared.length === 0 || undeclared.length === 0) return;
  yield {
    message: `it targets ${formatPorts(undeclared)}, but its Pods declare only ${formatPorts(declared)}`,
  };
}

function isServiceWithoutSelector(subject: Subject): boolean {
  const service = subject.as('Service');
  if (service === undefined) return false;
  const { type, selector = {} } = service.spec;
  return type === 'ExternalName' || Object.keys(selector).length === 0;
}
