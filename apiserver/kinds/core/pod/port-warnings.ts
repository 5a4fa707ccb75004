// Warns about conflicting container ports. The containers of a Pod share a network namespace, so
// only one of them can listen on each port.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { getObjects, getInt, getString } from '../../../apimachinery/field-accessors.ts';
import type { ContainerWithPath } from './validation-context.ts';

interface NamedPort {
  readonly port: JsonObject;
  readonly path: string;
}

/** A response cannot carry more warnings than this. */
export const maxWarnings = 100;
/** Each port is compared with at most this many earlier ports of the same number. */
const maxCompared = 10;

export function portWarnings(containers: readonly ContainerWithPath[]): string[] {
  const ports: NamedPort[] = [];
  for (const { container, path } of containers)
    getObjects(container, 'ports').forEach((port, index) => {
      ports.push({ port, path: `${path}.ports[${index}]` });
    });
  if (ports.length < 2) return hostIpWarnings(ports);
  return [
    ...hostIpWarnings(ports),
    ...duplicateNumberWarnings(ports),
    ...duplicateNameWarnings(ports),
  ];
}

/** The warning formats the port like Go's `%+v`. */
function hostIpWarnings(ports: readonly NamedPort[]): string[] {
  const warnings: string[] = [];
  for (const { port, path } of ports) {
    const hostIp = getString(port, 'hostIP');
    if (hostIp === '' || getInt(port, 'hostPort') !== 0) continue;
    const number = getInt(port, 'containerPort');
    const formatted = `Name:${getString(port, 'name')} HostPort:0 ContainerPort:${number} Protocol:${getString(port, 'protocol')} HostIP:${hostIp}`;
    warnings.push(`${path}: hostIP set without hostPort: {${formatted}}`);
    if (warnings.length >= maxWarnings) break;
  }
  return warnings;
}

function duplicateNumberWarnings(ports: readonly NamedPort[]): string[] {
  const warnings: string[] = [];
  const seen = new Map<string, NamedPort[]>();
  for (const named of ports) {
    const { port, path } = named;
    const number = `${getString(port, 'protocol')}/${getInt(port, 'containerPort')}`;
    const others = seen.get(number) ?? [];
    seen.set(number, others);
    for (const other of others) {
      const conflict = classifyConflict(port, other.port);
      if (conflict !== undefined)
        warnings.push(`${path}: ${conflict} port definition with ${other.path}`);
    }
    if (warnings.length >= maxWarnings) break;
    if (others.length < maxCompared) others.push(named);
  }
  return warnings;
}

function classifyConflict(port: JsonObject, other: JsonObject): string | undefined {
  const hostPorts = [getInt(port, 'hostPort'), getInt(other, 'hostPort')];
  const addresses = [getString(port, 'hostIP'), getString(other, 'hostIP')];
  const isSameHostPort = hostPorts[0] === hostPorts[1];
  if (isSameHostPort && addresses[0] === addresses[1]) return 'duplicate';
  if (hostPorts.includes(0)) return 'overlapping';
  return isSameHostPort && addresses.includes('') ? 'dangerously ambiguous' : undefined;
}

/** Warns about port names that are used more than once. Within one container, that is an error. */
function duplicateNameWarnings(ports: readonly NamedPort[]): string[] {
  const seen = new Map<string, string>();
  return ports.flatMap(({ port, path }) => {
    const name = getString(port, 'name');
    const first = seen.get(name);
    if (first !== undefined)
      return [
        `${path}: duplicate port name ${JSON.stringify(name)} with ${first}, services and probes that select ports by name will use ${first}`,
      ];
    if (name !== '') seen.set(name, path);
    return [];
  });
}
