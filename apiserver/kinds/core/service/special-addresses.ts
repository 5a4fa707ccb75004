// Rejects unspecified, loopback and link-local addresses, which must not receive Service traffic.
import assert from 'node:assert/strict';
import { stringOrEmpty } from '../../../apimachinery/kube-object.ts';
import { cidrRange, parseCidr, parseLegacyIp } from '../../../apimachinery/ip.ts';
import type { FieldValidator } from '../../validation/validators.ts';

const specialRanges = [
  ['127.0.0.0/8', '::1/128', 'may not be in the loopback range (127.0.0.0/8, ::1/128)'],
  ['169.254.0.0/16', 'fe80::/10', 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'],
  [
    '224.0.0.0/24',
    'ff02::/16',
    'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)',
  ],
].map(([v4 = '', v6 = '', message = '']) => ({ 4: parseRange(v4), 6: parseRange(v6), message }));

/** Ranges are parsed once at startup, because an Endpoints object can have 50,000 addresses. */
function parseRange(text: string): { readonly first: bigint; readonly last: bigint } {
  const cidr = parseCidr(text);
  assert.ok(cidr, text);
  return cidrRange(cidr);
}

/** Validates an address of an Endpoints object or EndpointSlice, or an external IP. */
export const nonSpecialIp: FieldValidator = (value, ctx) => {
  const address = stringOrEmpty(value);
  const parsed = parseLegacyIp(address);
  if (parsed === undefined) return;
  if (parsed.value === 0n) ctx.invalid('', address, `may not be unspecified (${address})`);
  // The four flag bits of an IPv6 multicast address do not affect its scope (RFC 4291, 2.7).
  const isMulticast = parsed.value >> 120n === 0xffn;
  const bits = isMulticast ? parsed.value & ~(0xfn << 116n) : parsed.value;
  // Each entry has its IPv4 range under the key 4, and its IPv6 range under 6.
  for (const { message, [parsed.family]: range } of specialRanges)
    if (bits >= range.first && bits <= range.last) ctx.invalid('', address, message);
};
