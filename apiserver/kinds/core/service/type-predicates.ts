// Predicates that derive from a Service's type and policies whether it has cluster IPs, node ports
// or a health check port.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  getObject,
  getObjects,
  getInt,
  getOptionalBool,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import { parseLegacyIp } from '../../../apimachinery/ip.ts';

export const getServiceSpec = (service: JsonObject): JsonObject => getObject(service, 'spec') ?? {};

export const isExternalName = (spec: JsonObject): boolean =>
  getString(spec, 'type') === 'ExternalName';
export const isLoadBalancer = (spec: JsonObject): boolean =>
  getString(spec, 'type') === 'LoadBalancer';

/** Returns true for a Service with `clusterIP: None`. */
export function isHeadless(spec: JsonObject): boolean {
  const ips = getStrings(spec, 'clusterIPs');
  return ips.length === 1 && ips[0] === 'None';
}

export const needsClusterIp = (spec: JsonObject): boolean => !isExternalName(spec);

export const allocatesNodePorts = (spec: JsonObject): boolean =>
  getString(spec, 'type') === 'NodePort' ||
  (isLoadBalancer(spec) && getOptionalBool(spec, 'allocateLoadBalancerNodePorts') !== false);

export const hasHealthCheckPort = (spec: JsonObject): boolean =>
  isLoadBalancer(spec) && getString(spec, 'externalTrafficPolicy') === 'Local';

export const isExternallyAccessible = (spec: JsonObject): boolean =>
  isLoadBalancer(spec) ||
  getString(spec, 'type') === 'NodePort' ||
  (getString(spec, 'type') === 'ClusterIP' && getStrings(spec, 'externalIPs').length > 0);

export const getNodePorts = (spec: JsonObject): number[] =>
  getObjects(spec, 'ports')
    .map((port) => getInt(port, 'nodePort'))
    .filter((port) => port !== 0);

export type IpFamily = 'IPv4' | 'IPv6';

export const getIpFamily = (address: string): IpFamily =>
  address.includes(':') && parseLegacyIp(address)?.family !== 4 ? 'IPv6' : 'IPv4';

export const stringListsEqual = (a: JsonObject, b: JsonObject, key: string): boolean => {
  const left = getStrings(a, key);
  const right = getStrings(b, key);
  return left.length === right.length && left.every((value, index) => value === right[index]);
};
