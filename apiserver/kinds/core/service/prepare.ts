// Prepares a Service for create and update. Manifests usually omit cluster IPs and node ports and
// are applied repeatedly, so omitted allocations are preserved. A client that changes only the type
// sends back the fields of the old type, so those are dropped.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  getObject,
  getObjects,
  copyField,
  getInt,
  isEmpty,
  isZero,
  semanticDeepEqual,
  getString,
  getStrings,
  isSet,
} from '../../../apimachinery/field-accessors.ts';
import { clearStatus, keepStatus } from '../../validation/status.ts';
import * as svc from './type-predicates.ts';

const emptyStatus = clearStatus({ loadBalancer: {} });

export function prepareServiceCreate(service: KubeObject): void {
  emptyStatus(service);
  const spec = svc.getServiceSpec(service);
  const address = getString(spec, 'clusterIP');
  if (address !== '' && getStrings(spec, 'clusterIPs').length === 0) spec['clusterIPs'] = [address];
}

export function prepareServiceUpdate(service: KubeObject, old: KubeObject): void {
  keepStatus(service, old);
  const spec = svc.getServiceSpec(service);
  const before = svc.getServiceSpec(old);
  normalizeClusterIps(spec, before);
  if (svc.needsClusterIp(spec)) normalizeIpFamilies(spec, before);
  normalizeNodePorts(spec, before);
  for (const group of typeDependentFields) normalizeFieldGroup(group, spec, before);
  if (svc.isLoadBalancer(before) && !svc.isLoadBalancer(spec))
    service['status'] = { ...getObject(old, 'status'), loadBalancer: {} };
}

/** Clients that predate `clusterIPs` change only `clusterIP` and send the list back unchanged. */
function normalizeClusterIps(spec: JsonObject, before: JsonObject): void {
  const isListNew =
    !isEmpty(spec['clusterIPs']) && !svc.stringListsEqual(spec, before, 'clusterIPs');
  if (isListNew) return;
  const address = getString(spec, 'clusterIP');
  if (address !== '' && address !== getString(before, 'clusterIP')) spec['clusterIPs'] = [address];
  else for (const field of ['clusterIP', 'clusterIPs']) copyField(spec, before, field);
}

function normalizeIpFamilies(spec: JsonObject, before: JsonObject): void {
  if (!isSet(spec, 'ipFamilyPolicy')) copyField(spec, before, 'ipFamilyPolicy');
  if (isEmpty(spec['ipFamilies']) && svc.stringListsEqual(spec, before, 'clusterIPs'))
    copyField(spec, before, 'ipFamilies');
  if (getString(spec, 'ipFamilyPolicy') !== 'SingleStack') return;
  // Setting SingleStack is enough to release the secondary IP and family.
  for (const field of ['clusterIPs', 'ipFamilies'])
    if (svc.stringListsEqual(spec, before, field))
      spec[field] = getStrings(spec, field).slice(0, 1);
}

const mayHaveNodePorts = (spec: JsonObject): boolean =>
  getString(spec, 'type') === 'NodePort' || svc.isLoadBalancer(spec);

function normalizeNodePorts(spec: JsonObject, before: JsonObject): void {
  const ports = getObjects(spec, 'ports');
  const requested = new Set(svc.getNodePorts(spec));
  if (svc.allocatesNodePorts(spec) && svc.allocatesNodePorts(before)) {
    const oldPortsByName = new Map(
      getObjects(before, 'ports').map((port) => [
        getString(port, 'name'),
        getInt(port, 'nodePort'),
      ]),
    );
    for (const port of ports) {
      const number = oldPortsByName.get(getString(port, 'name')) ?? 0;
      if (isZero(port['nodePort']) && number !== 0 && !requested.has(number))
        port['nodePort'] = number;
    }
  } else if (mayHaveNodePorts(before) && !mayHaveNodePorts(spec)) {
    // Node ports left over from the old type are dropped. If the client added one, all are kept for
    // validation.
    const oldPorts = new Set(svc.getNodePorts(before));
    if ([...requested].every((number) => oldPorts.has(number)))
      for (const port of ports) delete port['nodePort'];
  }
}

/** A group of fields that applies only to some Services. */
interface TypeDependentFields {
  readonly appliesTo: (spec: JsonObject) => boolean;
  readonly fields: readonly string[];
  /** If true, an update that omits the fields keeps their old values. */
  readonly preserveIfOmitted?: boolean;
}

const typeDependentFields: readonly TypeDependentFields[] = [
  {
    appliesTo: svc.needsClusterIp,
    fields: ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'],
  },
  { appliesTo: svc.hasHealthCheckPort, fields: ['healthCheckNodePort'], preserveIfOmitted: true },
  {
    appliesTo: svc.isLoadBalancer,
    fields: ['allocateLoadBalancerNodePorts', 'loadBalancerClass'],
  },
  { appliesTo: svc.isExternallyAccessible, fields: ['externalTrafficPolicy'] },
];

function normalizeFieldGroup(
  { appliesTo, fields, preserveIfOmitted = false }: TypeDependentFields,
  spec: JsonObject,
  before: JsonObject,
): void {
  if (!appliesTo(before)) return;
  const stillApplies = appliesTo(spec);
  for (const field of fields) {
    if (!stillApplies && semanticDeepEqual(spec[field], before[field]))
      Reflect.deleteProperty(spec, field);
    if (stillApplies && preserveIfOmitted && isZero(spec[field])) copyField(spec, before, field);
  }
}
