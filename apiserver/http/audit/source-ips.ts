// Where a request comes from, as the audit log says it: first what proxies tell of those behind them, last who holds the connection.
// Only that one cannot be made up.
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

/** A listener for both families has those of IPv4 as `::ffff:192.0.2.1`. */
const mapped = /^::ffff:(?=\d+\.)/i;

/** No chain of proxies is as long, and to look at each of thousands takes longer than the request. What the nearest say stands last. */
const listLengthMax = 4_096;

function ipsIn(list: string | string[] = ''): string[] {
  const text = String(list);
  const ips = text.slice(-listLengthMax).split(',');
  // The first may be the end of another one.
  if (text.length > listLengthMax) ips.shift();
  return ips.map((ip) => ip.trim().replace(mapped, '')).filter((ip) => isIP(ip) !== 0);
}
