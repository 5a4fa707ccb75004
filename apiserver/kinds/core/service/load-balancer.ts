// Validates the load balancer fields of a Service, and the load balancer status of a Service or
// Ingress.
import { stringOrEmpty, type JsonObject } from '../../../apimachinery/kube-object.ts';
import { parseLegacyIp } from '../../../apimachinery/ip.ts';
import { noneOf } from '../../validation/union-validators.ts';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  eachItem,
  ifNonEmpty,
  type ObjectValidator,
} from '../../validation/validators.ts';
import {
  getObject,
  isEmpty,
  isSet,
  getString,
  getStringMap,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import {
  ip,
  oneOf,
  cidr,
  qualifiedName,
  subdomain,
  stringWhere,
} from '../../validation/value-validators.ts';
import * as svc from './type-predicates.ts';
import type { Release } from '../../../releases/release.ts';
import { ipWarnings } from '../../validation/address-warnings.ts';

const onlyLoadBalancer = "may only be used when `type` is 'LoadBalancer'";

const sourceRange: FieldValidator = (value, ctx) => {
  cidr(stringOrEmpty(value).trim(), ctx);
};

/** Validates the source ranges, from the field or from the legacy annotation. */
export const checkSourceRanges: ObjectValidator = (service, ctx) => {
  const key = 'service.beta.kubernetes.io/load-balancer-source-ranges';
  const spec = svc.getServiceSpec(service);
  const ranges = getStrings(spec, 'loadBalancerSourceRanges');
  const annotation = getStringMap(service, 'metadata', 'annotations')[key];
  if (ranges.length === 0 && annotation === undefined) return;
  const field =
    ranges.length > 0 ? 'spec.LoadBalancerSourceRanges' : `metadata.annotations[${key}]`;
  if (!svc.isLoadBalancer(spec))
    ctx.forbidden(field, onlyLoadBalancer, {
      reads: ['spec.type'],
      manifestField: ranges.length > 0 ? 'spec.loadBalancerSourceRanges' : field,
    });
  if (ranges.length > 0) ctx.each(field, ranges, sourceRange);
  else if (annotation?.trim() !== '')
    for (const range of annotation?.split(',') ?? []) ctx.check(field, range, sourceRange);
};

const loadBalancerFields = objectValidator({ loadBalancerClass: ifSet(qualifiedName) });
const noLoadBalancerFields = noneOf(
  ['allocateLoadBalancerNodePorts', 'loadBalancerClass'],
  onlyLoadBalancer,
  { reads: ['type'] },
);

export const checkLoadBalancer: ObjectValidator = (spec, ctx) => {
  (svc.isLoadBalancer(spec) ? loadBalancerFields : noLoadBalancerFields)(spec, ctx);
};

export const notIp = stringWhere(
  (host) => parseLegacyIp(host) === undefined,
  'must be a DNS name, not an IP address',
);

/** Validates one entry of `status.loadBalancer.ingress` in a Service or Ingress. */
export const loadBalancerIngress = objectValidator({
  ip: ifNonEmpty(ip),
  hostname: ifNonEmpty(subdomain, notIp),
});

const serviceIngress = eachItem(
  objectValidator(loadBalancerIngress, { ipMode: ifSet(oneOf('Proxy', 'VIP')) }, (ingress, ctx) => {
    if (isSet(ingress, 'ipMode') && getString(ingress, 'ip') === '')
      ctx.forbidden('ipMode', 'may not be specified when `ip` is not set');
  }),
);

export const checkServiceStatus: ObjectValidator = (service, ctx) => {
  const ingress = getObject(service, 'status', 'loadBalancer')?.['ingress'];
  const field = 'status.loadBalancer.ingress';
  if (isEmpty(ingress) || svc.isLoadBalancer(svc.getServiceSpec(service)))
    ctx.check(field, ingress, serviceIngress);
  else ctx.forbidden(field, "may only be used when `spec.type` is 'LoadBalancer'");
};

const ingressWarnings = ipWarnings('status.loadBalancer.ingress.ip');

/** kube-apiserver names the list item, and not its field. */
export const loadBalancerWarnings = (object: JsonObject, release: Release): string[] =>
  ingressWarnings(object, release).map((warning) => warning.replace('].ip:', ']:'));
