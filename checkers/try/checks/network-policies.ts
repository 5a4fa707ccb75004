// The rule `policy-blocks-service` of `frontdesk try`: no NetworkPolicy allows the port to which a
// Service sends traffic. A typical mistake is a policy that allows the Service's port 80, while the
// Pods listen on the `targetPort` 8080. The `subject` is the Service under test, together with a
// way to list the other objects, and its "backends" are the workloads that it selects.
// https://kubernetes.io/docs/concepts/services-networking/network-policies/
import {
  getObject,
  getObjects,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import type { CoreV1, NetworkingV1 } from '../../../schemas/built-in-types.js';
import { labelOf, type AnyObject } from '../history.js';
import type { TryProblem } from '../problem.js';
import {
  backendsOf,
  findDeclaredPort,
  formatPorts,
  numberedPortsOf,
  targetOf,
  type Port,
} from './ports.js';
import { isPortUsed } from './signs-of-use.js';
import type { Subject } from './subject.js';

type PolicyPort = NetworkingV1.NetworkPolicyPort;

/** Returns undefined for a name that the Pod does not declare. */
const numberOf = (pod: Pod, port: Port): number | undefined =>
  typeof port.port === 'number' ? port.port : findDeclaredPort(pod, port)?.containerPort;

function allows({ port, endPort, protocol = 'TCP' }: PolicyPort, pod: Pod, target: Port): boolean {
  if (protocol !== target.protocol) return false;
  if (port === undefined) return true;
  const wanted = numberOf(pod, target);
  const first = numberOf(pod, { port, protocol });
  if (wanted === undefined || first === undefined) return false;
  return wanted >= first && wanted <= (endPort ?? first);
}

/** Returns the policies that isolate the Pod for ingress. Without any, all traffic is allowed. */
const ingressPoliciesOf = (subject: Subject, { metadata }: Pod): AnyObject[] =>
  subject
    .list('NetworkPolicy', subject.namespace)
    .filter((policy) => getStrings(policy, 'spec', 'policyTypes').includes('Ingress'))
    .filter((policy) =>
      labelSelectorFrom(getObject(policy, 'spec', 'podSelector')).matches(metadata.labels),
    );

/** Policies add up, and a rule without ports allows all of them. */
function allowedPortsOf(policies: readonly AnyObject[]): PolicyPort[] | 'all' {
  const portsByRule = policies
    .flatMap((policy) => getObjects(policy, 'spec', 'ingress'))
    .map((rule) => getObjects(rule, 'ports'));
  return portsByRule.some((ports) => ports.length === 0) ? 'all' : portsByRule.flat();
}

const formatAllowed = (allowed: readonly PolicyPort[]): string =>
  formatPorts(allowed.map(({ port = 'any', protocol = 'TCP' }) => ({ port, protocol })));

export function* checkNetworkPolicies(subject: Subject): Iterable<TryProblem> {
  const service = subject.as('Service');
  if (service === undefined) return;
  const backends = backendsOf(subject, service);
  // `service-selects-too-much` reports the other workloads, if some declare the Service's ports.
  const intended = backends.filter(({ declaresTarget }) => declaresTarget);
  for (const { pod } of intended.length > 0 ? intended : backends)
    yield* checkPortsOfPod(subject, service.spec.ports ?? [], pod);
}

function* checkPortsOfPod(
  subject: Subject,
  servicePorts: readonly CoreV1.ServicePort[],
  pod: Pod,
): Iterable<TryProblem> {
  const policies = ingressPoliciesOf(subject, pod);
  const allowed = allowedPortsOf(policies);
  if (policies.length === 0 || allowed === 'all') return;
  const isAllowed = (target: Port): boolean => allowed.some((port) => allows(port, pod, target));
  // `missing-port` reports a name that the Pod does not declare.
  const blocked = servicePorts.filter(
    (port) => numberOf(pod, targetOf(port)) !== undefined && !isAllowed(targetOf(port)),
  );
  // An allowed port that the Pod does not serve was probably meant to be one that it does.
  const podPorts = [...numberedPortsOf(pod), ...servicePorts.map(targetOf)];
  const unserved = allowed.filter((port) => !podPorts.some((it) => allows(port, pod, it)));
  const allowsOnlyUnserved = allowed.length > 0 && unserved.length === allowed.length;
  // A blocked port is a warning only with a sign that it should get traffic. Otherwise it may be
  // closed on purpose, and ../assumptions.ts reduces the problem to a note.
  const shouldGetTraffic = (port: CoreV1.ServicePort): boolean =>
    allowsOnlyUnserved || unserved.some((it) => isMeantFor(it, port)) || isPortUsed(subject, port);

  const effect =
    allowed.length === 0 ? 'allows no ingress' : `allows only ${formatAllowed(allowed)}`;
  const problemOf = (ports: readonly CoreV1.ServicePort[], isUsed: boolean): TryProblem => ({
    rule: 'policy-blocks-service',
    message: `it targets ${formatPorts(ports.map(targetOf))}, but ${policies.map(labelOf).join(' and ')} ${effect}`,
    advice:
      unserved.length > 0
        ? "; a policy must name the Pod's port and protocol, and not the Service's"
        : '; add an ingress rule for that port',
    cause: { type: 'blocked-port', subject, isUsed },
  });
  const used = blocked.filter(shouldGetTraffic);
  const unused = blocked.filter((port) => !used.includes(port));
  if (used.length > 0) yield problemOf(used, true);
  if (unused.length > 0) yield problemOf(unused, false);
}

/**
 * Whether a policy's port looks like a failed attempt to allow this one: it has the Service's own
 * number or name, or the Pod's port with the wrong protocol.
 */
const isMeantFor = ({ port }: PolicyPort, servicePort: CoreV1.ServicePort): boolean =>
  port !== undefined && [servicePort.port, servicePort.name, servicePort.targetPort].includes(port);
