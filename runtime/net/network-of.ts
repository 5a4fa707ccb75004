// Groups client addresses for per-client limits.
import { isIPv6 } from 'node:net';

const ipv6GroupCount = 8;

/**
 * Returns an IPv4 address unchanged, and the /64 prefix of an IPv6 address, because a client with
 * one IPv6 address controls the whole prefix.
 */
export function networkOf(address = ''): string {
  if (address.includes('.') || !isIPv6(address)) return address;
  const [left = [], right = []] = address
    .split('::')
    .map((half) => half.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: ipv6GroupCount - left.length - right.length }, () => '0');
  return [...left, ...zeros, ...right].slice(0, ipv6GroupCount / 2).join(':');
}
