// The order and the omissions are in the API reference of the field sourceIPs.
import { sourceIps } from '../../../../apiserver/http/audit/source-ips.ts';

const [a, b, c] = ['192.0.2.1', '192.0.2.2', '2001:db8::ffff:192.0.2.3'];
const read = (forwarded, real, remoteAddress) =>
  sourceIps({
    headers: { 'x-forwarded-for': forwarded, 'x-real-ip': real },
    socket: { remoteAddress },
  });

it.each([
  [a, b, c, [a, b, c]],
  [`${a}, unknown, ${b}`, a, a, [a, b, a]],
  [a, undefined, `::ffff:${a}`, [a]],
  [a, '::ffff:1', undefined, [a, '::ffff:1']],
])('X-Forwarded-For %s, X-Real-Ip %s and the peer %s give %j', (forwarded, real, peer, ips) => {
  expect(read(forwarded, real, peer)).toEqual(ips);
});

it('reads only the whole addresses in the last 4,096 characters', () => {
  expect(read(`${a},${b}`.padEnd(4096))).toEqual([a, b]);
  expect(read(`${c},` + `${a},${b}`.padEnd(4097))).toEqual([b]);
});
