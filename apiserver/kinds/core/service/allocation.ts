// Allocates the cluster IPs and node ports of a Service. Each allocation is a store key that is
// written and deleted in the Service's own transaction, so it can neither be shared nor leak. The
// key of a cluster IP holds its IPAddress object, as in Kubernetes.
import { createHash } from 'node:crypto';
import { formatIp, parseIp } from '../../../apimachinery/ip.js';
import { internalError } from '../../../apimachinery/api-error.js';
import { type FieldError, invalid } from '../../../apimachinery/validation/field-error.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import type { AllocationContext, Claim } from '../../resource.js';
import { children, integer, text, texts } from '../../validation/field-accessors.js';
import { addressManager, offeredRanges, type OfferedRange } from './cidrs.js';
import { completeFamilies, type Families } from './ip-families.js';
import { FreePorts, type AddressRange, type PortRange } from './allocator-ranges.js';
import * as shape from './type-predicates.js';

/** Allocation key prefixes are relative to the registry root. */
export const addressPrefix = '/ipaddresses/';
export const portPrefix = '/ranges/servicenodeports/';

export interface ServiceRanges extends Families {
  readonly addresses: readonly AddressRange[];
  readonly ports: PortRange;
}

const alreadyTaken = 'provided IP is already allocated';
const portTaken = 'provided port is already allocated';

export async function allocateService(
  service: KubeObject,
  old: KubeObject | undefined,
  context: AllocationContext,
  ranges: ServiceRanges,
): Promise<FieldError[]> {
  const spec = shape.specOf(service);
  const oldSpec = old === undefined ? undefined : shape.specOf(old);
  if (!shape.isExternalName(spec)) {
    const errors = completeFamilies(spec, oldSpec, ranges);
    if (errors.length > 0) return errors;
    if (!shape.isHeadless(spec)) {
      const found = await allocateAddresses(spec, oldSpec, context, ranges);
      if (found.length > 0) return found;
    }
  }
  return allocatePorts(spec, oldSpec, context, ranges.ports);
}

async function allocateAddresses(
  spec: JsonObject,
  old: JsonObject | undefined,
  context: AllocationContext,
  ranges: ServiceRanges,
): Promise<FieldError[]> {
  const families = texts(spec, 'ipFamilies');
  const addresses = [...texts(spec, 'clusterIPs')];
  const owned = new Set(old === undefined ? [] : texts(old, 'clusterIPs').map(canonical));
  if (families.every((_family, index) => owned.has(canonical(addresses[index] ?? '')))) return [];
  const taken = await context.claimed(addressPrefix);
  const offered = await offeredRanges(context, ranges.addresses);
  for (const [index, family] of families.entries()) {
    if (!ranges.families.some((served) => served === family)) continue;
    const wanted = addresses[index] ?? '';
    if (wanted === '') {
      addresses[index] = pickAddress(offered, family, taken, context.random);
    } else if (!owned.has(canonical(wanted))) {
      const why = whyNot(wanted, offered, taken);
      if (why !== undefined)
        return [invalid('spec.clusterIPs', addresses, `failed to allocate IP ${wanted}: ${why}`)];
    }
  }
  spec['clusterIPs'] = addresses;
  spec['clusterIP'] = addresses[0] ?? '';
  return [];
}

function pickAddress(
  offered: readonly OfferedRange[],
  family: string,
  taken: ReadonlySet<string>,
  random: () => number,
): string {
  for (const { range, use } of offered) {
    const picked = range.family === family ? range.pick(taken, random) : undefined;
    if (picked === undefined) continue;
    use();
    return picked;
  }
  throw internalError('failed to allocate a serviceIP: range is full');
}

function whyNot(
  address: string,
  offered: readonly OfferedRange[],
  taken: ReadonlySet<string>,
): string | undefined {
  const found = offered.find(({ range }) => range.includes(address));
  if (found === undefined) return 'the provided network does not match the current range';
  if (taken.has(canonical(address))) return alreadyTaken;
  found.use();
  return undefined;
}

function canonical(address: string): string {
  const parsed = parseIp(address);
  return parsed === undefined ? address : formatIp(parsed);
}

async function allocatePorts(
  spec: JsonObject,
  old: JsonObject | undefined,
  context: AllocationContext,
  range: PortRange,
): Promise<FieldError[]> {
  const usesNodePorts = text(spec, 'type') === 'NodePort' || shape.isLoadBalancer(spec);
  const needsHealth = shape.hasHealthCheckPort(spec);
  if (!usesNodePorts && !needsHealth) return [];
  // The health check port is tracked separately, because it must differ from the Service's other
  // node ports.
  const owned = new Set(old === undefined ? [] : shape.nodePortsOf(old));
  const health = integer(old, 'healthCheckNodePort');
  const wantsNew =
    (shape.allocatesNodePorts(spec) &&
      children(spec, 'ports').some((port) => integer(port, 'nodePort') === 0)) ||
    (needsHealth && integer(spec, 'healthCheckNodePort') === 0);
  const keepsHealth = !needsHealth || integer(spec, 'healthCheckNodePort') === health;
  if (!wantsNew && keepsHealth && shape.nodePortsOf(spec).every((port) => owned.has(port)))
    return [];
  const taken = new Set(await context.claimed(portPrefix));
  const pool = new PortPool(range, taken, context.random);
  const errors = usesNodePorts ? allocateNodePorts(spec, owned, pool) : [];
  if (errors.length === 0 && needsHealth) allocateHealthPort(spec, health, pool);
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
    if (this.#taken.has(String(port))) return portTaken;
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
  owned: ReadonlySet<number>,
  pool: PortPool,
): FieldError[] {
  const ports = children(spec, 'ports');
  const allocates = shape.allocatesNodePorts(spec);
  /** Service ports with the same number share a node port across protocols. */
  const byNumber = new Map<number, number>();
  const reserved = new Set<number>();
  for (const [index, port] of ports.entries()) {
    const wanted = integer(port, 'nodePort');
    if (wanted === 0 || reserved.has(wanted)) continue;
    const why = owned.has(wanted) ? undefined : pool.reserve(wanted);
    if (why !== undefined) return [invalid(`spec.ports[${index}].nodePort`, wanted, why)];
    reserved.add(wanted);
    byNumber.set(integer(port, 'port'), wanted);
  }
  if (!allocates) return [];
  const protocols = new Set(
    ports
      .filter((port) => integer(port, 'nodePort') !== 0)
      .map((port) => `${text(port, 'protocol')}/${integer(port, 'nodePort')}`),
  );
  for (const port of ports) {
    if (integer(port, 'nodePort') !== 0) continue;
    const shared = byNumber.get(integer(port, 'port'));
    const isFree = shared !== undefined && !protocols.has(`${text(port, 'protocol')}/${shared}`);
    const picked = isFree ? shared : pool.next();
    if (picked === undefined) throw internalError('failed to allocate a nodePort: range is full');
    port['nodePort'] = picked;
    protocols.add(`${text(port, 'protocol')}/${picked}`);
    byNumber.set(integer(port, 'port'), picked);
  }
  return [];
}

function allocateHealthPort(spec: JsonObject, owned: number, pool: PortPool): void {
  const wanted = integer(spec, 'healthCheckNodePort');
  if (wanted !== 0) {
    if (wanted === owned) return;
    const why = pool.reserve(wanted);
    if (why !== undefined)
      throw internalError(`failed to allocate requested HealthCheck NodePort ${wanted}: ${why}`);
    return;
  }
  const picked = pool.next();
  if (picked === undefined)
    throw internalError('failed to allocate a HealthCheck NodePort 0: range is full');
  spec['healthCheckNodePort'] = picked;
}

export function claimsOf(service: KubeObject): Claim[] {
  const spec = shape.specOf(service);
  const addresses =
    shape.isExternalName(spec) || shape.isHeadless(spec) ? [] : texts(spec, 'clusterIPs');
  return [
    ...addresses
      .filter((address) => parseIp(address) !== undefined)
      .map((address) => addressClaim(service, address, [...addresses])),
    ...portClaims(service, spec),
  ];
}

function addressClaim(service: KubeObject, address: string, all: string[]): Claim {
  const name = canonical(address);
  const { namespace = '', name: serviceName = '', uid = '', creationTimestamp } = service.metadata;
  return {
    key: addressPrefix + name,
    value: {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IPAddress',
      metadata: {
        name,
        uid: derivedUid(`${uid}/${name}`),
        ...(creationTimestamp === undefined ? {} : { creationTimestamp }),
        labels: {
          'ipaddress.kubernetes.io/ip-family': shape.familyOf(name),
          'ipaddress.kubernetes.io/managed-by': addressManager,
        },
      },
      spec: { parentRef: { group: '', resource: 'services', namespace, name: serviceName } },
    },
    taken: invalid('spec.clusterIPs', all, `failed to allocate IP ${address}: ${alreadyTaken}`),
  };
}

/** If several ports share a node port, a conflict is reported on the first of them. */
function portClaims(service: KubeObject, spec: JsonObject): Claim[] {
  const { namespace = '', name = '', uid = '' } = service.metadata;
  const fields = new Map<number, string>();
  const add = (port: number, field: string): void => {
    if (port !== 0 && !fields.has(port)) fields.set(port, field);
  };
  for (const [index, port] of children(spec, 'ports').entries())
    add(integer(port, 'nodePort'), `spec.ports[${index}].nodePort`);
  add(integer(spec, 'healthCheckNodePort'), 'spec.healthCheckNodePort');
  return Array.from(fields, ([port, field]) => ({
    key: portPrefix + String(port),
    value: { service: { namespace, name, uid } },
    taken: invalid(field, port, portTaken),
  }));
}

/**
 * Derives a UUID deterministically from the Service's UID, because allocations are recomputed on
 * every write.
 */
function derivedUid(seed: string): string {
  const hex = createHash('sha256').update(seed).digest('hex');
  const variant = ((Number.parseInt(hex.slice(16, 17), 16) & 3) | 8).toString(16);
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    `${variant}${hex.slice(17, 20)}`,
    hex.slice(20, 32),
  ].join('-');
}
