// Warns about conflicting container ports. The containers of a Pod share a network namespace, so
// only one of them can listen on each port.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { children, integer, text } from '../../validation/field-accessors.js';
import type { NamedContainer } from './validation-context.js';

interface NamedPort {
  readonly port: JsonObject;
  readonly path: string;
}

/** A response cannot carry more warnings than this. */
export const warningsMax = 100;
/** Each port is compared with at most this many earlier ports of the same number. */
const comparedMax = 10;

export function portWarnings(containers: readonly NamedContainer[]): string[] {
  const ports = containers.flatMap(({ container, path }) =>
    children(container, 'ports').map((port, index) => ({ port, path: `${path}.ports[${index}]` })),
  );
  return [...withoutHostPort(ports), ...sharedNumbers(ports), ...sharedNames(ports)];
}

/** The warning formats the port like Go's `%+v`. */
function withoutHostPort(ports: readonly NamedPort[]): string[] {
  const warnings: string[] = [];
  for (const { port, path } of ports) {
    const hostIp = text(port, 'hostIP');
    if (hostIp === '' || integer(port, 'hostPort') !== 0) continue;
    const number = integer(port, 'containerPort');
    const shown = `Name:${text(port, 'name')} HostPort:0 ContainerPort:${number} Protocol:${text(port, 'protocol')} HostIP:${hostIp}`;
    warnings.push(`${path}: hostIP set without hostPort: {${shown}}`);
    if (warnings.length >= warningsMax) break;
  }
  return warnings;
}

function sharedNumbers(ports: readonly NamedPort[]): string[] {
  const warnings: string[] = [];
  const known = new Map<string, NamedPort[]>();
  for (const named of ports) {
    const { port, path } = named;
    const number = `${text(port, 'protocol')}/${integer(port, 'containerPort')}`;
    const others = known.get(number) ?? [];
    known.set(number, others);
    for (const other of others) {
      const how = likeness(port, other.port);
      if (how !== undefined) warnings.push(`${path}: ${how} port definition with ${other.path}`);
    }
    if (warnings.length >= warningsMax) break;
    if (others.length < comparedMax) others.push(named);
  }
  return warnings;
}

function likeness(one: JsonObject, other: JsonObject): string | undefined {
  const hostPorts = [integer(one, 'hostPort'), integer(other, 'hostPort')];
  if (hostPorts[0] !== hostPorts[1]) return hostPorts.includes(0) ? 'overlapping' : undefined;
  const addresses = [text(one, 'hostIP'), text(other, 'hostIP')];
  if (addresses[0] === addresses[1]) return 'duplicate';
  return addresses.includes('') ? 'dangerously ambiguous' : undefined;
}

/** Warns about port names that are used more than once. Within one container, that is an error. */
function sharedNames(ports: readonly NamedPort[]): string[] {
  const known = new Map<string, string>();
  return ports.flatMap(({ port, path }) => {
    const name = text(port, 'name');
    const first = known.get(name);
    if (first !== undefined)
      return [
        `${path}: duplicate port name ${JSON.stringify(name)} with ${first}, services and probes that select ports by name will use ${first}`,
      ];
    if (name !== '') known.set(name, path);
    return [];
  });
}
