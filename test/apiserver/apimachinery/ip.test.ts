// Tests that IP and CIDR validation rejects notations that parsers interpret differently.
import { expect, it } from '@jest/globals';
import { isCanonicalIp, isCidr, isInterfaceAddress } from '../../../apiserver/apimachinery/ip.js';

const canonical = (text: string): string => `must be in canonical form ("${text}")`;
const zeros = 'must not have leading 0s in IP or prefix length';

it.each([
  [isCidr, '10.0.0.0/08', [zeros]],
  [isCidr, '10.0.0.0', ['must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)']],
  [isCidr, '10.0.0.0/8', []],
  [isCidr, '2001:DB8::/64', []],
  [isCidr, '10.0.0.1/8', ['must not have bits set beyond the prefix length']],
  [isCidr, '::ffff:1.2.3.0/120', ['must not have an IPv4-mapped IPv6 address']],
  [isCidr, '010.0.0.0/8', [zeros]],
  [isCanonicalIp, '2001:db8::1', []],
  [isCanonicalIp, '2001:DB8:0::1', [canonical('2001:db8::1')]],
  [isInterfaceAddress, '10.0.0.1/8', []],
  [isInterfaceAddress, '010.0.0.1/8', [canonical('10.0.0.1/8')]],
  [isInterfaceAddress, '2001:DB8::1/64', [canonical('2001:db8::1/64')]],
  [
    isInterfaceAddress,
    '10.0.0.1',
    ['must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)'],
  ],
] as const)('%p %s', (check, text, problems) => {
  expect(check(text)).toEqual(problems);
});
