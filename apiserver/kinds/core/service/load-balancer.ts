// Validates the load balancer fields of a Service, and the load balancer status of a Service or
// Ingress.
import { parseIp } from '../../../apimachinery/ip.js';
import { noneOf } from '../../validation/union-validators.js';
import { type Fact, facts, given, list, optional, type Rule } from '../../validation/validators.js';
import {
  asText,
  child,
  isEmpty,
  isSet,
  text,
  textMap,
  texts,
} from '../../validation/field-accessors.js';
import {
  ip,
  oneOf,
  cidr,
  qualifiedName,
  subdomain,
  textThat,
} from '../../validation/value-validators.js';
import * as shape from './type-predicates.js';

const onlyLoadBalancer = "may only be used when `type` is 'LoadBalancer'";

const sourceRange: Fact = (value, at) => {
  cidr(asText(value).trim(), at);
};

/** Validates the source ranges, from the field or from the legacy annotation. */
export const checkSourceRanges: Rule = (service, at) => {
  const key = 'service.beta.kubernetes.io/load-balancer-source-ranges';
  const spec = shape.specOf(service);
  const ranges = texts(spec, 'loadBalancerSourceRanges');
  const annotation = textMap(service, 'metadata', 'annotations')[key];
  if (ranges.length === 0 && annotation === undefined) return;
  const field =
    ranges.length > 0 ? 'spec.LoadBalancerSourceRanges' : `metadata.annotations[${key}]`;
  if (!shape.isLoadBalancer(spec)) at.forbidden(field, onlyLoadBalancer);
  if (ranges.length > 0) at.each(field, ranges, sourceRange);
  else if (annotation?.trim() !== '')
    for (const range of annotation?.split(',') ?? []) at.check(field, range, sourceRange);
};

const balanced = facts({ loadBalancerClass: given(qualifiedName) });
const unbalanced = noneOf(['allocateLoadBalancerNodePorts', 'loadBalancerClass'], onlyLoadBalancer);

export const checkLoadBalancer: Rule = (spec, at) => {
  (shape.isLoadBalancer(spec) ? balanced : unbalanced)(spec, at);
};

export const notIp = textThat(
  (host) => parseIp(host) === undefined,
  'must be a DNS name, not an IP address',
);

/** Validates one entry of `status.loadBalancer.ingress` in a Service or Ingress. */
export const loadBalancerIngress = facts({
  ip: optional(ip),
  hostname: optional(subdomain, notIp),
});

const serviceIngress = list(
  facts(loadBalancerIngress, { ipMode: given(oneOf('Proxy', 'VIP')) }, (ingress, at) => {
    if (isSet(ingress, 'ipMode') && text(ingress, 'ip') === '')
      at.forbidden('ipMode', 'may not be specified when `ip` is not set');
  }),
);

export const checkServiceStatus: Rule = (service, at) => {
  const ingress = child(service, 'status', 'loadBalancer')?.['ingress'];
  const field = 'status.loadBalancer.ingress';
  if (isEmpty(ingress) || shape.isLoadBalancer(shape.specOf(service)))
    at.check(field, ingress, serviceIngress);
  else at.forbidden(field, "may only be used when `spec.type` is 'LoadBalancer'");
};
