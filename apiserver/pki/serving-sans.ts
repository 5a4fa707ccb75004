// Computes the SANs of the serving certificate: the names of the `kubernetes` Service, the host
// name and the listen addresses.
import { isIP, isIPv4 } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';

const serviceNames = [
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
];

export function servingSans(
  bindAddress: string,
  serviceIpRanges: readonly string[],
  machineName: string = hostname(),
  addresses: () => readonly string[] = reachableAddresses,
): string[] {
  const bound = isUnspecified(bindAddress) ? addresses().slice(0, maxAddresses) : [bindAddress];
  const services = serviceIpRanges.map(firstAddress).filter((address) => address !== undefined);
  const names = machineSans(machineName);
  return [
    ...new Set([...serviceNames, 'localhost', ...names, '127.0.0.1', '::1', ...bound, ...services]),
  ];
}

/**
 * Returns the host name as a SAN, unless no client could connect to that name. An underscore is not
 * valid in DNS, but Go and OpenSSL accept it, and Docker Compose and Windows produce such names.
 */
export const machineSans = (machineName: string = hostname()): readonly string[] =>
  /^[\w.-]+$/.test(machineName) ? [machineName.toLowerCase()] : [];

/**
 * Limits the interface addresses in the certificate. A host that runs containers can have many,
 * because container networks add virtual interfaces.
 */
const maxAddresses = 32;

/**
 * Returns the host's external addresses. Link-local addresses are excluded, because they are
 * ambiguous across networks.
 */
const reachableAddresses = (): readonly string[] =>
  Object.values(networkInterfaces())
    .flatMap((interfaceAddresses) => interfaceAddresses ?? [])
    .filter(({ internal, address }) => !internal && !/^(169\.254\.|fe80:)/i.test(address))
    .map(({ address }) => address);

/**
 * Tells an IP address from a DNS name. `isIP` would compile its pattern for IPv6, which takes
 * several milliseconds of each start.
 */
export const isIpSan = (san: string): boolean => san.includes(':') || isIPv4(san);

/** Returns true for a wildcard bind address, which cannot be a SAN. */
export const isUnspecified = (address: string): boolean =>
  address === '0.0.0.0' || address === '::' || address === '';

/** Returns the address of the `kubernetes` Service in a range, such as 10.0.0.1 for 10.0.0.0/24. */
export function firstAddress(range: string): string | undefined {
  const [network = ''] = range.split('/');
  if (isIP(network) === 4) {
    const octets = network.split('.').map(Number);
    octets[3] = (octets[3] ?? 0) + 1;
    return octets.join('.');
  }
  if (isIP(network) === 6) return network.endsWith('::') ? `${network}1` : undefined;
  return undefined;
}
