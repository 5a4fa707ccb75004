// Builds the sourceIPs of an audit event: the addresses in proxy headers, then the peer address.
// Only the peer address cannot be spoofed.
import { isIP } from 'node:net';
import type { HttpRequest } from '../transport/types.js';

export interface Source extends Pick<HttpRequest, 'headers'> {
  readonly socket: Pick<HttpRequest['socket'], 'remoteAddress'>;
}

export function sourceIps({ headers, socket }: Source): readonly string[] {
  const ips = ipsIn(headers['x-forwarded-for']);
  const [real] = ipsIn(headers['x-real-ip']);
  if (real !== undefined && !ips.includes(real)) ips.push(real);
  const [sender] = ipsIn(socket.remoteAddress);
  if (sender !== undefined && ips.at(-1) !== sender) ips.push(sender);
  return ips;
}

/** A dual-stack listener reports IPv4 addresses as `::ffff:192.0.2.1`. */
const mapped = /^::ffff:(?=\d+\.)/i;

/**
 * No real proxy chain is this long, and checking thousands of addresses costs more than the
 * request. The end of the list is kept, because it comes from the nearest proxies.
 */
const listLengthMax = 4_096;

function ipsIn(list: string | string[] = ''): string[] {
  const text = String(list);
  const ips = text.slice(-listLengthMax).split(',');
  // The first entry may have been cut.
  if (text.length > listLengthMax) ips.shift();
  return ips.map((ip) => ip.trim().replace(mapped, '')).filter((ip) => isIP(ip) !== 0);
}
