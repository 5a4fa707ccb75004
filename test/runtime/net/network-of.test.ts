import { networkOf } from '../../../runtime/net/network-of.ts';

it.each([
  ['192.0.2.7', '192.0.2.7'],
  ['::ffff:192.0.2.7', '::ffff:192.0.2.7'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2'],
  ['2001:db8::7', '2001:db8:0:0'],
  ['2001:db8:0:0:1::', '2001:db8:0:0'],
  ['2001::5:6:7:8:9', '2001:0:0:5'],
  ['::1', '0:0:0:0'],
  ['1::4:5:6:7:8', '1:0:0:4'],
  ['fe80::', 'fe80:0:0:0'],
  ['', ''],
  [undefined, ''],
])('maps the address %s to the client network %s', (address, network) => {
  expect(networkOf(address)).toBe(network);
});
