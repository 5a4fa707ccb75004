// Tests that IP and CIDR validation rejects notations that parsers interpret differently.
import {
  validateCanonicalIp,
  validateCidr,
  validateInterfaceAddress,
} from '../../../apiserver/apimachinery/ip.ts';

const canonical = (text: string): string => `must be in canonical form ("${text}")`;
const zeros = 'must not have leading 0s in IP or prefix length';

it.each([
  [validateCidr, '10.0.0.0/08', [zeros]],
  [validateCidr, '10.0.0.0', ['must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)']],
  [validateCidr, '10.0.0.0/8', []],
  [validateCidr, '2001:DB8::/64', []],
  [validateCidr, '10.0.0.1/8', ['must not have bits set beyond the prefix length']],
  [validateCidr, '::ffff:1.2.3.0/120', ['must not have an IPv4-mapped IPv6 address']],
  [validateCidr, '010.0.0.0/8', [zeros]],
  [validateCanonicalIp, '2001:db8::1', []],
  [validateCanonicalIp, '2001:DB8:0::1', [canonical('2001:db8::1')]],
  [validateInterfaceAddress, '10.0.0.1/8', []],
  [validateInterfaceAddress, '010.0.0.1/8', [canonical('10.0.0.1/8')]],
  [validateInterfaceAddress, '2001:DB8::1/64', [canonical('2001:db8::1/64')]],
  [
    validateInterfaceAddress,
    '10.0.0.1',
    ['must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)'],
  ],
] as const)('%p %s', (check, text, problems) => {
  expect(check(text)).toEqual(problems);
});
