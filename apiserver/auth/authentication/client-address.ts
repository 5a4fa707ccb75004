// Derives the client's network and connection, which are the keys for fair queuing before
// authentication.
import { isIPv6 } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { ClientId } from '../../webhook-client/fair-limiter.js';

export const getClientAddress = ({ remoteAddress = '', remotePort = 0 }: TLSSocket): ClientId => ({
  address: clientNetwork(remoteAddress),
  connection: `${remoteAddress} ${remotePort}`,
});

const ipv6GroupCount = 8;

/**
 * Returns an IPv4 address unchanged, and the /64 prefix of an IPv6 address, because a client with
 * one IPv6 address controls the whole prefix.
 */
export function clientNetwork(address: string): string {
  if (address.includes('.') || !isIPv6(address)) return address;
  const [left = [], right = []] = address
    .split('::')
    .map((half) => half.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: ipv6GroupCount - left.length - right.length }, () => '0');
  return [...left, ...zeros, ...right].slice(0, ipv6GroupCount / 2).join(':');
}
