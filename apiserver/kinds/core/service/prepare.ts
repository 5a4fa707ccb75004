// Prepares a Service for create and update. Manifests usually omit cluster IPs and node ports and
// are applied repeatedly, so omitted allocations are preserved. A client that changes only the type
// sends back the fields of the old type, so those are dropped.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import {
  children,
  copyField,
  integer,
  isEmpty,
  isZero,
  sameMeaning,
  text,
  texts,
} from '../../validation/field-accessors.js';
import { clearStatus, keepStatus } from '../../validation/status.js';
import * as shape from './type-predicates.js';

const emptyStatus = clearStatus({ loadBalancer: {} });

export function prepareServiceCreate(service: KubeObject): void {
  emptyStatus(service);
  const spec = shape.specOf(service);
  const address = text(spec, 'clusterIP');
  if (address !== '' && texts(spec, 'clusterIPs').length === 0) spec['clusterIPs'] = [address];
}

export function prepareServiceUpdate(service: KubeObject, old: KubeObject): void {
  keepStatus(service, old);
  const spec = shape.specOf(service);
  const before = shape.specOf(old);
  settleAddresses(spec, before);
  if (shape.hasAddresses(spec)) settleFamilies(spec, before);
  settleNodePorts(spec, before);
  for (const part of parts) settlePart(part, spec, before);
  if (shape.isLoadBalancer(before) && !shape.isLoadBalancer(spec)) emptyStatus(service);
}

/** Clients that predate `clusterIPs` change only `clusterIP` and send the list back unchanged. */
function settleAddresses(spec: JsonObject, before: JsonObject): void {
  const isListNew = !isEmpty(spec['clusterIPs']) && !shape.sameTexts(spec, before, 'clusterIPs');
  if (isListNew) return;
  const address = text(spec, 'clusterIP');
  if (address !== '' && address !== text(before, 'clusterIP')) spec['clusterIPs'] = [address];
  else for (const field of ['clusterIP', 'clusterIPs']) copyField(spec, before, field);
}

function settleFamilies(spec: JsonObject, before: JsonObject): void {
  if (isEmpty(spec['ipFamilyPolicy'])) copyField(spec, before, 'ipFamilyPolicy');
  if (isEmpty(spec['ipFamilies']) && shape.sameTexts(spec, before, 'clusterIPs'))
    copyField(spec, before, 'ipFamilies');
  if (text(spec, 'ipFamilyPolicy') !== 'SingleStack') return;
  // Setting SingleStack is enough to release the secondary IP and family.
  for (const field of ['clusterIPs', 'ipFamilies'])
    if (shape.sameTexts(spec, before, field)) spec[field] = texts(spec, field).slice(0, 1);
}

const mayHaveNodePorts = (spec: JsonObject): boolean =>
  text(spec, 'type') === 'NodePort' || shape.isLoadBalancer(spec);

function settleNodePorts(spec: JsonObject, before: JsonObject): void {
  const ports = children(spec, 'ports');
  const given = new Set(shape.nodePortsOf(spec));
  if (shape.allocatesNodePorts(spec)) {
    const had = new Map(
      children(before, 'ports').map((port) => [text(port, 'name'), integer(port, 'nodePort')]),
    );
    for (const port of ports) {
      const number = had.get(text(port, 'name')) ?? 0;
      if (isZero(port['nodePort']) && number !== 0 && !given.has(number)) port['nodePort'] = number;
    }
  } else if (!mayHaveNodePorts(spec)) {
    const known = new Set(shape.nodePortsOf(before));
    if ([...given].every((number) => known.has(number)))
      for (const port of ports) delete port['nodePort'];
  }
}

/** A group of fields that applies only to some Services. */
interface Part {
  readonly isHad: (spec: JsonObject) => boolean;
  readonly fields: readonly string[];
  /** If true, an update that omits the fields keeps their old values. */
  readonly isKept?: boolean;
}

const parts: readonly Part[] = [
  {
    isHad: shape.hasAddresses,
    fields: ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'],
  },
  { isHad: shape.hasHealthCheckPort, fields: ['healthCheckNodePort'], isKept: true },
  {
    isHad: shape.isLoadBalancer,
    fields: ['allocateLoadBalancerNodePorts', 'loadBalancerClass'],
  },
  { isHad: shape.isReachableFromOutside, fields: ['externalTrafficPolicy'] },
];

function settlePart(
  { isHad, fields, isKept = false }: Part,
  spec: JsonObject,
  before: JsonObject,
): void {
  if (!isHad(before)) return;
  const isStill = isHad(spec);
  for (const field of fields) {
    if (!isStill && sameMeaning(spec[field], before[field])) Reflect.deleteProperty(spec, field);
    if (isStill && isKept && isZero(spec[field])) copyField(spec, before, field);
  }
}
