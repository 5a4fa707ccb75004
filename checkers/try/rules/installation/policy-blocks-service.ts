// No NetworkPolicy allows the port to which a Service sends traffic. A typical mistake is a policy
// that allows the Service's port 80, while the Pods listen on the `targetPort` 8080.
// https://kubernetes.io/docs/concepts/services-networking/network-policies/
import {
  getObject,
  getObjects,
  getStrings,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import type { CoreV1, NetworkingV1 } from '../../../../schemas/built-in-types.js';
import { labelOf, type AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import {
  backendsOf,
  findDeclaredPort,
  formatPorts,
  numberedPortsOf,
  targetOf,
  type Port,
} from '../shared/ports.ts';
import { isPortUsed } from '../shared/signs-of-use.ts';

interface Facts {
  readonly subject: Subject;
  /** Whether the project gives a sign that the Service's port is meant to get traffic. */
  readonly isUsed: boolean;
}

export const policyBlocksServiceRule: Rule<Facts> = {
  name: 'policy-blocks-service',
  severity: 'warning',
  summary: 'No NetworkPolicy allows the port to which a Service sends traffic.',
  example:
    'A NetworkPolicy allows 80, and the Service sends that port to 8080. Each port is checked.',
  fix: "Allow the Pod's port.",
  checks: { object: checkNetworkPolicies },
  assumptions: [
    {
      name: 'port-is-not-used',
      summary:
        'A policy closes the port on purpose. It stays a warning if an Ingress, a monitor or an address such as `web:8080` uses the port.',
      explain: ({ isUsed }) => !isUsed && 'it is closed on purpose',
    },
    {
      name: 'other-policy-allows',
      summary: 'A policy of your network plugin, such as a CiliumNetworkPolicy, allows the port.',
      explain: ({ subject }) => {
        const resources = subject.customResources(subject.namespace).map(({ object }) => object);
        const policy = resources.find(({ kind }) => kind.endsWith('NetworkPolicy'));
        return policy && `${labelOf(policy)}, which was not evaluated, allows it`;
      },
    },
  ],
  blindSpots: [
    {
      phrase: 'which clients and destinations are allowed by',
      appliesTo: ({ entry }) => entry.type === 'NetworkPolicy',
    },
  ],
};

type PolicyPort = NetworkingV1.NetworkPolicyPort;

/** Returns undefined for a name that the Pod does not declare. */
const portNumberOf = (pod: Pod, port: Port): number | undefined =>
  typeof port.port === 'number' ? port.port : findDeclaredPort(pod, port)?.containerPort;

/** Whether a policy's port, or its range of ports, includes the Pod's port `target`. */
function allows({ port, endPort, protocol = 'TCP' }: PolicyPort, pod: Pod, target: Port): boolean {
  if (protocol !== target.protocol) return false;
  if (port === undefined) return true;
  const wanted = portNumberOf(pod, target);
  const first = portNumberOf(pod, { port, protocol });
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
  formatPorts(
    allowed.map(({ port = 'any', endPort, protocol = 'TCP' }) => ({
      port: endPort === undefined ? port : `${port}-${endPort}`,
      protocol,
    })),
  );

/** Names the policies and their effect, such as `allows only 80/TCP`. */
function describePolicies(policies: readonly AnyObject[], allowed: readonly PolicyPort[]): string {
  const names = policies.map(labelOf).join(' and ');
  const effect =
    allowed.length === 0 ? 'allows no ingress' : `allows only ${formatAllowed(allowed)}`;
  return `${names} ${effect}`;
}

function* checkNetworkPolicies(subject: Subject): Iterable<Problem<Facts>> {
  const service = subject.as('Service');
  if (service === undefined) return;
  const backends = backendsOf(subject, service);
  // If some workloads declare a target port, the Service is meant for those. The others are left
  // to the rule `service-selects-too-much`.
  const intended = backends.filter(({ declaresTarget }) => declaresTarget);
  for (const { pod } of intended.length > 0 ? intended : backends)
    yield* checkPortsOfPod(subject, service.spec.ports ?? [], pod);
}

/** Whether none of the allowed ports admits the traffic that the Service's port sends to the Pod. */
function isBlocked(
  servicePort: CoreV1.ServicePort,
  allowed: readonly PolicyPort[],
  pod: Pod,
): boolean {
  const target = targetOf(servicePort);
  // The rule `missing-port` reports a name that the Pod does not declare.
  if (portNumberOf(pod, target) === undefined) return false;
  return !allowed.some((port) => allows(port, pod, target));
}

/**
 * Returns the allowed ports that the Pod does not declare and the Service does not target, such as
 * 80 for a Pod that listens on 8080. They suggest that the policy has the wrong port.
 */
function findUnservedPorts(
  allowed: readonly PolicyPort[],
  servicePorts: readonly CoreV1.ServicePort[],
  pod: Pod,
): PolicyPort[] {
  const servedPorts = [...numberedPortsOf(pod), ...servicePorts.map(targetOf)];
  return allowed.filter((port) => !servedPorts.some((served) => allows(port, pod, served)));
}

/** Yields up to two problems: one for the blocked ports that seem to be used, and one for the rest. */
function* checkPortsOfPod(
  subject: Subject,
  servicePorts: readonly CoreV1.ServicePort[],
  pod: Pod,
): Iterable<Problem<Facts>> {
  const policies = ingressPoliciesOf(subject, pod);
  const allowed = allowedPortsOf(policies);
  if (policies.length === 0 || allowed === 'all') return;
  const blocked = servicePorts.filter((port) => isBlocked(port, allowed, pod));
  const unserved = findUnservedPorts(allowed, servicePorts, pod);
  // A blocked port is a warning only if it seems to be used: a policy has tried to allow it, or the
  // project shows another sign of use. Otherwise it may be closed on purpose.
  const allowsOnlyUnserved = allowed.length > 0 && unserved.length === allowed.length;
  const seemsUsed = (port: CoreV1.ServicePort): boolean =>
    allowsOnlyUnserved ||
    unserved.some((it) => isFailedAttemptToAllow(it, port)) ||
    isPortUsed(subject, port);

  const advice =
    unserved.length > 0
      ? "; a policy must name the Pod's port and protocol, and not the Service's"
      : '; add an ingress rule for that port';
  const used = blocked.filter(seemsUsed);
  const unused = blocked.filter((port) => !used.includes(port));
  const groups = [
    { ports: used, isUsed: true },
    { ports: unused, isUsed: false },
  ];
  for (const { ports, isUsed } of groups) {
    if (ports.length === 0) continue;
    yield {
      message: `it targets ${formatPorts(ports.map(targetOf))}, but ${describePolicies(policies, allowed)}`,
      advice,
      subject,
      isUsed,
    };
  }
}

/**
 * Whether a policy's port looks like a failed attempt to allow this one: it has the Service's own
 * number or name, or the Pod's port with the wrong protocol.
 */
const isFailedAttemptToAllow = ({ port }: PolicyPort, servicePort: CoreV1.ServicePort): boolean =>
  port !== undefined && [servicePort.port, servicePort.name, servicePort.targetPort].includes(port);
