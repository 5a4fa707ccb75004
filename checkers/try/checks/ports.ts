// Follows the traffic of a Service to its Pods: the ports that they declare, and the NetworkPolicies.
import {
  getObject,
  getObjects,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.js';
import { selectorOf } from '../../../controllers/framework/reconcile/object-cache.js';
import type { NetworkingV1 } from '../../../schemas/built-in-types.js';
import { containersOf } from '../../../simulation/behaviors/plan.js';
import type { AnyObject } from '../history.js';
import type { TryProblem } from '../problem.js';
import { labelOf, type Subject } from './subject.js';

interface Port {
  readonly port: number | string;
  readonly protocol: string;
}

const declaredPortsOf = (pod: Pod) =>
  containersOf(pod).flatMap(([container, role]) =>
    role === 'init' ? [] : (container.ports ?? []),
  );

const findDeclared = (pod: Pod, { port, protocol }: Port) =>
  declaredPortsOf(pod).find(
    (it) => [it.name, it.containerPort].includes(port) && (it.protocol ?? 'TCP') === protocol,
  );

const targetsOf = ({ spec }: Objects['Service']): Port[] =>
  (spec.ports ?? []).map(({ port, targetPort = port, protocol = 'TCP' }) => ({
    port: targetPort,
    protocol,
  }));

const formatPorts = (ports: readonly Port[]): string =>
  [...new Set(ports.map(({ port, protocol }) => `${port}/${protocol}`))].join(', ');

export function* checkServicePorts(subject: Subject): Iterable<TryProblem> {
  const service = subject.as('Service');
  const selector = labelSelectorFrom(service && selectorOf(service));
  if (service === undefined || service.spec.type === 'ExternalName' || selector.empty) return;
  const { history } = subject;
  const workloads = new Map<AnyObject, Pod>();
  for (const pod of subject.pods(subject.namespace)) {
    if (!selector.matches(pod.metadata.labels)) continue;
    const root = history.rootOf(history.get(pod.metadata.uid));
    if (root !== undefined) workloads.set(root.object, pod);
  }
  const targets = targetsOf(service);
  const servers = [...workloads.values()].filter((pod) =>
    targets.some((it) => findDeclared(pod, it)),
  );
  const [server] = servers;
  for (const [workload, pod] of workloads) {
    if (server === undefined || servers.includes(pod)) continue;
    const hasSameImage = pod.spec.containers[0]?.image === server.spec.containers[0]?.image;
    const mayListen =
      hasSameImage &&
      declaredPortsOf(pod).length === 0 &&
      (pod.spec.restartPolicy ?? 'Always') === 'Always';
    const getsTraffic =
      service.spec.clusterIP !== 'None' && targets.some(({ port }) => typeof port === 'number');
    yield {
      rule: 'service-selects-too-much',
      message: `it also selects the Pods of ${labelOf(workload)}, which lack its port ${formatPorts(targets)}`,
      advice: '; select a label that only the intended Pods have',
      cause: { type: 'undeclared-port', mayListen, getsTraffic },
    };
  }

  const pods = [...workloads.values()];
  const declared = pods
    .flatMap(declaredPortsOf)
    .map(({ containerPort, protocol = 'TCP' }) => ({ port: containerPort, protocol }));
  const undeclared = targets.filter(
    (it) => typeof it.port === 'number' && !pods.some((pod) => findDeclared(pod, it)),
  );
  if (declared.length > 0 && undeclared.length > 0) {
    const message = `it targets ${formatPorts(undeclared)}, but its Pods declare only ${formatPorts(declared)}`;
    const cause = { type: 'undeclared-port', mayListen: true, getsTraffic: true } as const;
    yield { rule: 'undeclared-port', message, cause };
  }
  const pod = server ?? pods[0];
  if (pod !== undefined) yield* checkPolicies(subject, service, pod);
}

function allows(
  { port, endPort, protocol = 'TCP' }: NetworkingV1.NetworkPolicyPort,
  pod: Pod,
  target: Port,
): boolean {
  const numberOf = (it: Port) =>
    typeof it.port === 'number' ? it.port : findDeclared(pod, it)?.containerPort;
  if (protocol !== target.protocol) return false;
  if (port === undefined) return true;
  const [wanted = NaN, first = NaN] = [numberOf(target), numberOf({ port, protocol })];
  return wanted >= first && wanted <= (endPort ?? first);
}

/** A policy without rules is left alone, because it denies all traffic on purpose. */
function* checkPolicies(
  subject: Subject,
  service: Objects['Service'],
  pod: Pod,
): Iterable<TryProblem> {
  const policies = subject
    .list('NetworkPolicy', subject.namespace)
    .filter((policy) => getStrings(policy, 'spec', 'policyTypes').includes('Ingress'))
    .filter((policy) =>
      labelSelectorFrom(getObject(policy, 'spec', 'podSelector')).matches(pod.metadata.labels),
    );
  // Safe because the API server has validated the policies.
  const rules = policies.flatMap((it) =>
    getObjects(it, 'spec', 'ingress'),
  ) as NetworkingV1.NetworkPolicyIngressRule[];
  const targets = targetsOf(service);
  const allowed = rules.flatMap(({ ports = [] }) => ports);
  const allowsAll = rules.some(({ ports = [] }) => ports.length === 0);
  if (allowed.length === 0 || allowsAll || targets.length === 0) return;
  if (allowed.some((port) => targets.some((target) => allows(port, pod, target)))) return;
  const declared = declaredPortsOf(pod).map(({ containerPort, protocol = 'TCP' }) => ({
    port: containerPort,
    protocol,
  }));
  const numbers = [...(service.spec.ports ?? []), ...targets].map(({ port }) => port);
  const servesOtherPort =
    allowed.some((port) => declared.some((target) => allows(port, pod, target))) &&
    !allowed.some(
      ({ port = '' }) => numbers.includes(port) && !declared.some((it) => it.port === port),
    );
  const allowedText = formatPorts(
    allowed.map(({ port = 'any', protocol = 'TCP' }) => ({ port, protocol })),
  );
  yield {
    rule: 'policy-blocks-service',
    message: `it targets ${formatPorts(targets)}, but ${policies.map(labelOf).join(' and ')} allows only ${allowedText}`,
    advice: "; a policy must name the Pod's port and protocol, and not the Service's",
    cause: { type: 'blocked-port', servesOtherPort },
  };
}
