// Brings the subsets of an Endpoints object into the form that Kubernetes' RepackSubsets gives them:
// each port is in one subset, with the other ports that have the same addresses.
import type { CoreV1 } from '../../schemas/built-in-types.js';
import { portsKey, type Port } from './backends.ts';

export interface PackedAddress {
  readonly address: CoreV1.EndpointAddress;
  readonly isReady: boolean;
}

export interface PackedSubset {
  readonly ports: Port[];
  readonly addresses: readonly PackedAddress[];
}

const addressKey = ({ ip, targetRef }: CoreV1.EndpointAddress): string =>
  `${ip}/${targetRef?.uid ?? ''}`;

/** Returns each address once, in a stable order. It is ready unless a subset says otherwise. */
function mergeAddresses(subsets: readonly CoreV1.EndpointSubset[]): PackedAddress[] {
  const unready = subsets.flatMap(({ notReadyAddresses = [] }) => notReadyAddresses);
  const ready = subsets.flatMap(({ addresses = [] }) => addresses);
  const merged = new Map<string, PackedAddress>();
  for (const address of unready)
    merged.getOrInsert(addressKey(address), { address, isReady: false });
  for (const address of ready) merged.getOrInsert(addressKey(address), { address, isReady: true });
  return [...merged].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, packed]) => packed);
}

export function repackSubsets(subsets: readonly CoreV1.EndpointSubset[]): PackedSubset[] {
  // The subsets without ports share one entry, whose list of ports is empty.
  const byPort = new Map<string, { ports: Port[]; positions: number[] }>();
  for (const [position, subset] of subsets.entries()) {
    const listed = (subset.ports ?? []).map(({ name = '', protocol = 'TCP', ...others }) => [
      { name, protocol, ...others },
    ]);
    for (const ports of listed.length === 0 ? [[]] : listed)
      byPort.getOrInsert(portsKey(ports), { ports, positions: [] }).positions.push(position);
  }
  const packed = new Map<string, PackedSubset>();
  // Ports of the same subsets have the same addresses, which are therefore merged only once.
  for (const entries of Map.groupBy(byPort.values(), ({ positions }) =>
    positions.join(),
  ).values()) {
    const positions = entries[0]?.positions ?? [];
    const addresses = mergeAddresses(positions.flatMap((position) => subsets[position] ?? []));
    const key = addresses.map(({ address, isReady }) => [addressKey(address), isReady]).join();
    const subset = packed.getOrInsert(key, { ports: [], addresses });
    for (const { ports } of entries) subset.ports.push(...ports);
  }
  return [...packed.values()];
}
