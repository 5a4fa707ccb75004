// The rule `policy-blocks-service`: no NetworkPolicy allows the port to which a Service sends traffic.
// https://kubernetes.io/docs/concepts/services-networking/network-policies/
import {
  getObject,
  getObjects,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import type { NetworkingV1 } from '../../../schemas/built-in-types.js';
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
  const pod = (backends.find(({ declaresTarget }) => declaresTarget) ?? backends[0])?.pod;
  if (pod === undefined) return;
  const policies = ingressPoliciesOf(subject, pod);
  const allowed = allowedPortsOf(policies);
  const { ports = [] } = service.spec;
  // A policy without rules denies all traffic on purpose.
  if (allowed === 'all' || allowed.length === 0 || ports.length === 0) return;
  const isAllowed = (target: Port): boolean => allowed.some((port) => allows(port, pod, target));
  const targets = ports.map(targetOf);
  if (targets.some(isAllowed)) return;

  const declared = numberedPortsOf(pod);
  const servicePorts = [...ports, ...targets].map(({ port }) => port);
  const namesServicePort = allowed.some(
    ({ port = '' }) => servicePorts.includes(port) && !declared.some((it) => it.port === port),
  );
  yield {
    rule: 'policy-blocks-service',
    message: `it targets ${formatPorts(targets)}, but ${policies.map(labelOf).join(' and ')} allows only ${formatAllowed(allowed)}`,
    advice: "; a policy must name the Pod's port and protocol, and not the Service's",
    cause: { type: 'blocked-port', servesOtherPort: declared.some(isAllowed) && !namesServicePort },
  };
}
