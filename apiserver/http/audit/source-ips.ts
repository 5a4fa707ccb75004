// Builds the sourceIPs of an audit event: the addresses in proxy headers, then the peer address.
// Only the peer address cannot be spoofed.
import { isIP } from 'node:net';
import type { HttpRequest } from '../transport/types.ts';

export interface RequestSource extends Pick<HttpRequest, 'headers'> {
  readonly socket: Pick<HttpRequest['socket'], 'remoteAddress'>;
}

export function sourceIps({ headers, socket }: RequestSource): readonly string[] {
  const ips = parseIps(headers['x-forwarded-for']);
  const [realIp] = parseIps(headers['x-real-ip']);
  if (realIp !== undefined && !ips.includes(realIp)) ips.push(realIp);
  const [peer] = parseIps(socket.remoteAddress);
  if (peer !== undefined && ips.at(-1) !== peer) ips.push(peer);
  return ips;
}

/** A dual-stack listener reports IPv4 addresses as `::ffff:192.0.2.1`. */
const ipv4MappedPrefix = /^::ffff:(?=\d+\.)/i;

/**
 * No real proxy chain is this long, and checking thousands of addresses costs more than the
 * request. The end of the list is kept, because it comes from the nearest proxies.
 */
const maxListLength = 4_096;

function parseIps(list: string | string[] = ''): string[] {
  const raw = String(list);
  const ips = raw.slice(-maxListLength).split(',');
  // The first entry may have been cut.
  if (raw.length > maxListLength) ips.shift();
  return ips.map((ip) => ip.trim().replace(ipv4MappedPrefix, '')).filter((ip) => isIP(ip) !== 0);
}
