// Allocates the cluster IPs and node ports of a Service. Each allocation is a store key that is
// written and deleted in the Service's own transaction, so it can neither be shared nor leak. The
// key of a cluster IP holds its IPAddress object, as in Kubernetes.
import { createHash } from 'node:crypto';
import { formatIp, parseLegacyIp } from '../../../apimachinery/ip.ts';
import { internalError } from '../../../apimachinery/api-error.ts';
import { type FieldError, invalid } from '../../../apimachinery/validation/field-error.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import type { Allocation } from '../../../storage/storage-types.ts';
import { nodePortKeyPrefix } from '../../../storage/node-port-bitmap.ts';
import type { AllocationContext } from '../../resource.ts';
import {
  getObjects,
  getInt,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import { ipAllocatorName, listAllocatableRanges, type AllocatableRange } from './cidrs.ts';
import { initIpFamilies, type ClusterIpFamilies } from './ip-families.ts';
import { FreePorts, type AddressRange, type PortRange } from './allocator-ranges.ts';
import * as svc from './type-predicates.ts';
import { ValidationContext } from '../../validation/validation-context.ts';
import { checkClusterIpFields } from './cluster-ip-validation.ts';

/** The prefix is relative to the registry root. */
export const ipAddressKeyPrefix = '/ipaddresses/';

export interface ServiceRanges extends ClusterIpFamilies {
  readonly addresses: readonly AddressRange[];
  readonly ports: PortRange;
}

const ipTakenMessage = 'provided IP is already allocated';
const portTakenMessage = 'provided port is already allocated';

export async function allocateService(
  service: KubeObject,
  old: KubeObject | undefined,
  context: AllocationContext,
  ranges: ServiceRanges,
): Promise<FieldError[]> {
  const spec = svc.getServiceSpec(service);
  const oldSpec = old === undefined ? undefined : svc.getServiceSpec(old);
  if (!svc.isExternalName(spec)) {
    const ctx = new ValidationContext(undefined, 'spec').inRelease(context.release);
    checkClusterIpFields(spec, ctx);
    if (ctx.errors.length > 0) return ctx.errors;
    const errors = initIpFamilies(spec, oldSpec, ranges);
    if (errors.length > 0) return errors;
    if (!svc.isHeadless(spec) && !changesClusterIp(spec, oldSpec)) {
      const addressErrors = await allocateAddresses(spec, oldSpec, context, ranges);
      if (addressErrors.length > 0) return addressErrors;
    }
  }
  return allocatePorts(spec, oldSpec, context, ranges.ports);
}

/** Validation rejects such an update, whether or not the new address is free. */
function changesClusterIp(spec: JsonObject, old: JsonObject | undefined): boolean {
  const addresses = getStrings(spec, 'clusterIPs');
  return getStrings(old, 'clusterIPs').some(
    (address, index) => address !== (addresses[index] ?? address),
  );
}

async function allocateAddresses(
  spec: JsonObject,
  old: JsonObject | undefined,
  context: AllocationContext,
  ranges: ServiceRanges,
): Promise<FieldError[]> {
  const families = getStrings(spec, 'ipFamilies');
  const addresses = [...getStrings(spec, 'clusterIPs')];
  const owned = new Set(old === undefined ? [] : getStrings(old, 'clusterIPs').map(canonicalizeIp));
  // The Service already holds an address for each family, so the store need not be read.
  if (families.every((_family, index) => owned.has(canonicalizeIp(addresses[index] ?? ''))))
    return [];
  const taken = await context.listAllocated(ipAddressKeyPrefix);
  const available = await listAllocatableRanges(context, ranges.addresses);
  for (const [index, family] of families.entries()) {
    if (!ranges.families.some((served) => served === family)) continue;
    const requested = addresses[index] ?? '';
    if (requested === '') {
      addresses[index] = pickAddress(available, family, taken, context.random);
    } else if (!owned.has(canonicalizeIp(requested))) {
      const error = reserveAddress(requested, available, taken);
      if (error !== undefined)
        return [
          invalid('spec.clusterIPs', addresses, `failed to allocate IP ${requested}: ${error}`),
        ];
    }
  }
  spec['clusterIPs'] = addresses;
  spec['clusterIP'] = addresses[0] ?? '';
  return [];
}

function pickAddress(
  available: readonly AllocatableRange[],
  family: string,
  taken: ReadonlySet<string>,
  random: () => number,
): string {
  for (const { range, markUsed } of available) {
    const picked = range.family === family ? range.pick(taken, random) : undefined;
    if (picked === undefined) continue;
    markUsed();
    return picked;
  }
  throw internalError('failed to allocate a serviceIP: range is full');
}

/** Returns an error message if the address is unavailable. */
function reserveAddress(
  address: string,
  available: readonly AllocatableRange[],
  taken: ReadonlySet<string>,
): string | undefined {
  const match = available.find(({ range }) => range.includes(canonicalizeIp(address)));
  if (match === undefined) return 'the provided network does not match the current range';
  if (taken.has(canonicalizeIp(address))) return ipTakenMessage;
  match.markUsed();
  return undefined;
}

function canonicalizeIp(address: string): string {
  const parsed = parseLegacyIp(address);
  return parsed === undefined ? address : formatIp(parsed);
}

async function allocatePorts(
  spec: JsonObject,
  old: JsonObject | undefined,
  context: AllocationContext,
  range: PortRange,
): Promise<FieldError[]> {
  const usesNodePorts = getString(spec, 'type') === 'NodePort' || svc.isLoadBalancer(spec);
  const needsHealth = svc.hasHealthCheckPort(spec);
  if (!usesNodePorts) return [];
  // The health check port is tracked separately, because it must differ from the Service's other
  // node ports.
  const owned = new Set(old === undefined ? [] : svc.getNodePorts(old));
  const oldHealthPort = getInt(old, 'healthCheckNodePort');
  const needsNewPort =
    (svc.allocatesNodePorts(spec) &&
      getObjects(spec, 'ports').some((port) => getInt(port, 'nodePort') === 0)) ||
    (needsHealth && getInt(spec, 'healthCheckNodePort') === 0);
  const isHealthPortUnchanged =
    !needsHealth || getInt(spec, 'healthCheckNodePort') === oldHealthPort;
  if (
    !needsNewPort &&
    isHealthPortUnchanged &&
    svc.getNodePorts(spec).every((port) => owned.has(port))
  )
    return [];
  const taken = new Set(await context.listAllocated(nodePortKeyPrefix));
  const pool = new PortPool(range, taken, context.random);
  const errors = allocateNodePorts(spec, old && owned, pool);
  if (errors.length === 0 && needsHealth) allocateHealthPort(spec, oldHealthPort, pool);
  return errors;
}

/** Treats ports that were allocated earlier in the same request as taken. */
class PortPool {
  readonly #range: PortRange;
  readonly #taken: Set<string>;
  readonly #free: FreePorts;
  readonly #random: () => number;

  constructor(range: PortRange, taken: Set<string>, random: () => number) {
    this.#range = range;
    this.#taken = taken;
    this.#free = new FreePorts(taken);
    this.#random = random;
  }

  /** Reserves a specific port. Returns an error message if it is unavailable. */
  reserve(port: number): string | undefined {
    if (!this.#range.includes(port))
      return `provided port is not in the valid range. The range of valid ports is ${this.#range.text}`;
    if (this.#taken.has(String(port))) return portTakenMessage;
    this.#taken.add(String(port));
    return undefined;
  }

  next(): number | undefined {
    const port = this.#range.pick(this.#free, this.#random);
    if (port !== undefined) this.#taken.add(String(port));
    return port;
  }
}

function allocateNodePorts(
  spec: JsonObject,
  owned: ReadonlySet<number> | undefined,
  pool: PortPool,
): FieldError[] {
  const ports = getObjects(spec, 'ports');
  const allocates = svc.allocatesNodePorts(spec);
  /** In a new Service, ports with the same number share a node port across protocols. */
  const byNumber = new Map<number, number>();
  const reserved = new Set<number>();
  for (const [index, port] of ports.entries()) {
    const requested = getInt(port, 'nodePort');
    // In a new Service, which owns nothing, only ports with the same number share a node port.
    const isShared = owned
      ? reserved.has(requested)
      : byNumber.get(getInt(port, 'port')) === requested;
    if (requested === 0 || isShared) continue;
    const error = owned?.has(requested) ? undefined : pool.reserve(requested);
    if (error !== undefined) return [invalid(`spec.ports[${index}].nodePort`, requested, error)];
    reserved.add(requested);
    byNumber.set(getInt(port, 'port'), requested);
  }
  if (!allocates) return [];
  for (const port of ports) {
    if (getInt(port, 'nodePort') !== 0) continue;
    const shared = owned ? undefined : byNumber.get(getInt(port, 'port'));
    const picked = shared ?? pool.next();
    if (picked === undefined) throw internalError('failed to allocate a nodePort: range is full');
    port['nodePort'] = picked;
    byNumber.set(getInt(port, 'port'), picked);
  }
  return [];
}

function allocateHealthPort(spec: JsonObject, oldPort: number, pool: PortPool): void {
  const requested = getInt(spec, 'healthCheckNodePort');
  if (requested !== 0) {
    // Validation rejects a change of the port, and a number that is no port.
    if (oldPort !== 0 || requested < 0 || requested > 65_535) return;
    const error = pool.reserve(requested);
    if (error !== undefined)
      throw internalError(
        `failed to allocate requested HealthCheck NodePort ${requested}: ${error}`,
      );
    return;
  }
  const picked = pool.next();
  if (picked === undefined)
    throw internalError('failed to allocate a HealthCheck NodePort 0: range is full');
  spec['healthCheckNodePort'] = picked;
}

export function serviceAllocations(service: KubeObject): Allocation[] {
  const spec = svc.getServiceSpec(service);
  const addresses =
    svc.isExternalName(spec) || svc.isHeadless(spec) ? [] : getStrings(spec, 'clusterIPs');
  return [
    ...addresses
      .filter((address) => parseLegacyIp(address) !== undefined)
      .map((address) => addressAllocation(service, address, [...addresses])),
    ...portAllocations(service, spec),
  ];
}

function addressAllocation(service: KubeObject, address: string, clusterIps: string[]): Allocation {
  const name = canonicalizeIp(address);
  const { namespace = '', name: serviceName = '', uid = '', creationTimestamp } = service.metadata;
  return {
    key: ipAddressKeyPrefix + name,
    value: {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IPAddress',
      metadata: {
        name,
        uid: derivedUid(`${uid}/${name}`),
        ...(creationTimestamp === undefined ? {} : { creationTimestamp }),
        labels: {
          'ipaddress.kubernetes.io/ip-family': svc.getIpFamily(name),
          'ipaddress.kubernetes.io/managed-by': ipAllocatorName,
        },
      },
      spec: { parentRef: { group: '', resource: 'services', namespace, name: serviceName } },
    },
    conflictError: invalid(
      'spec.clusterIPs',
      clusterIps,
      `failed to allocate IP ${address}: ${ipTakenMessage}`,
    ),
  };
}

/** If several ports share a node port, a conflict is reported on the first of them. */
function portAllocations(service: KubeObject, spec: JsonObject): Allocation[] {
  const { namespace = '', name = '', uid = '' } = service.metadata;
  const fields = new Map<number, string>();
  const add = (port: number, field: string): void => {
    if (port !== 0 && !fields.has(port)) fields.set(port, field);
  };
  for (const [index, port] of getObjects(spec, 'ports').entries())
    add(getInt(port, 'nodePort'), `spec.ports[${index}].nodePort`);
  add(getInt(spec, 'healthCheckNodePort'), 'spec.healthCheckNodePort');
  return Array.from(fields, ([port, field]) => ({
    key: nodePortKeyPrefix + String(port),
    value: { service: { namespace, name, uid } },
    conflictError: invalid(field, port, portTakenMessage),
  }));
}

/**
 * Derives a UUID deterministically from the Service's UID, because allocations are recomputed on
 * every write.
 */
function derivedUid(seed: string): string {
  const hex = createHash('sha256').update(seed).digest('hex');
  // The version (8, custom) and the variant bits are set as RFC 9562 requires.
  const variant = ((Number.parseInt(hex.slice(16, 17), 16) & 3) | 8).toString(16);
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    `${variant}${hex.slice(17, 20)}`,
    hex.slice(20, 32),
  ].join('-');
}
