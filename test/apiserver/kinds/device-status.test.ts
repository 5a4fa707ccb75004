// Tests the validation of device status in a ResourceClaim, with kube-apiserver's error messages.
import { describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { created, lines, objectOf, strategyOf } from './support.js';

const strategy = strategyOf('resourceclaims.resource.k8s.io');
const requests = [{ name: 'r', exactly: { deviceClassName: 'c' } }];
const claim = created(
  strategy,
  objectOf('ResourceClaim', 'c', { spec: { devices: { requests } } }),
);
const device: JsonObject = { driver: 'd.example', pool: 'p', device: 'd' };
const allocatedDevice = { request: 'r', ...device };
const allocation = (result: JsonObject, rest: JsonObject = {}): JsonObject => ({
  allocation: { devices: { results: [{ ...allocatedDevice, ...result }], ...rest } },
});
const withDeviceStatus = (fields: JsonObject, ...more: JsonObject[]): JsonObject => ({
  ...allocation({}),
  devices: [{ ...device, ...fields }, ...more],
});
const errorsOf = (status: JsonObject): string[] =>
  lines(strategy.validateStatusUpdate?.({ ...claim, status }, claim) ?? []);

const result = 'status.allocation.devices.results[0]';
const share = '0a5b1bd2-0d9c-4b0f-a3f5-0c7a0a1c9bbb';

it.each<[string, JsonObject]>([
  ['a share', allocation({ shareID: share, consumedCapacity: { memory: '1Gi' } })],
  ['conditions', allocation({ bindingConditions: ['a'], bindingFailureConditions: ['b'] })],
  ['an address', withDeviceStatus({ networkData: { ips: ['10.0.0.7/8', '2001:db8::1/64'] } })],
  ['data', withDeviceStatus({ data: { any: 1 } })],
])('accepts %s', (_what, status) => {
  expect(errorsOf(status)).toEqual([]);
});

describe('rejects', () => {
  it.each<[string, JsonObject, string]>([
    ['no pool', allocation({ pool: '' }), `${result}.pool: Required value`],
    [
      'an unknown request',
      allocation({ request: 'x' }),
      `${result}.request: Invalid value: "x": must be the name of a request in the claim or the name of a request and a subrequest separated by '/'`,
    ],
    [
      'bindingConditions without bindingFailureConditions',
      allocation({ bindingConditions: ['a'] }),
      `${result}.bindingFailureConditions: Invalid value: null: bindingFailureConditions are required to use bindingConditions`,
    ],
    [
      'an unknown configuration source',
      allocation({}, { config: [{ source: 'X', opaque: { driver: 'd', parameters: {} } }] }),
      'status.allocation.devices.config[0].source: Unsupported value: "X": supported values: "FromClaim", "FromClass"',
    ],
    [
      'a duplicate device',
      withDeviceStatus({}, device),
      'status.devices[1]: Duplicate value: "d.example/p/d"',
    ],
    [
      'an unallocated device',
      withDeviceStatus({ device: 'e' }),
      'status.devices[0]: Invalid value: "d.example/p/e": must be an allocated device in the claim',
    ],
    [
      'a non-canonical address',
      withDeviceStatus({ networkData: { ips: ['2001:DB8::1/64'] } }),
      'status.devices[0].networkData.ips[0]: Invalid value: "2001:DB8::1/64": must be in canonical form ("2001:db8::1/64")',
    ],
    [
      'data that is not an object',
      withDeviceStatus({ data: 'x' }),
      'status.devices[0].data: Invalid value: "<value omitted>": must be a valid JSON object',
    ],
    [
      'oversized data with an integer above 2^53',
      withDeviceStatus({ data: { a: 'x'.repeat(11_000), b: 2n ** 60n } }),
      'status.devices[0].data: Too long: may not be more than 10240 bytes',
    ],
    [
      'oversized data',
      withDeviceStatus({ data: { a: 'x'.repeat(11_000) } }),
      'status.devices[0].data: Too long: may not be more than 10240 bytes',
    ],
  ])('%s', (_what, status, expected) => {
    expect(errorsOf(status)).toEqual([expected]);
  });
});
