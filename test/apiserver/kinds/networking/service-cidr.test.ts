import { createErrors, objectOf, strategyOf } from '../support.ts';

it.each([
  ['10.9.8.0/24', undefined],
  ['192.168.5.5/24', 'must not have bits set beyond the prefix length'],
  ['::ffff:1.2.3.0/120', 'must not have an IPv4-mapped IPv6 address'],
  ['2001:0db8::/64', 'must be in canonical form ("2001:db8::/64")'],
])('a new ServiceCIDR must be in canonical form: %s', (cidr, why) => {
  const object = objectOf('ServiceCIDR', 'a', { spec: { cidrs: [cidr] } });
  const errors = createErrors(strategyOf('servicecidrs.networking.k8s.io'), object);
  const expected = `spec.cidrs[0]: Invalid value: "${cidr}": ${why ?? ''}`;
  expect(errors).toEqual(why === undefined ? [] : [expected]);
});
