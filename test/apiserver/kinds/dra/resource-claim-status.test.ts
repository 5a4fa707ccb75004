// Tests the validation of ResourceClaim status.
import { cloneJson } from '../../../../apiserver/apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { created, lines, objectOf, set, strategyOf } from '../support.ts';

const claims = strategyOf('resourceclaims.resource.k8s.io');
const device = { driver: 'x.y', pool: 'a/b', device: 'd' };
const condition = {
  type: 'Ready',
  status: 'True',
  reason: 'Up',
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};
const claim = objectOf('ResourceClaim', 'c', {
  spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'x' } }] } },
  status: {
    allocation: {
      devices: {
        results: [{ request: 'r', ...device }],
        config: [
          { source: 'FromClaim', requests: ['r'], opaque: { driver: 'x.y', parameters: {} } },
        ],
      },
    },
    devices: [
      {
        ...device,
        conditions: [condition],
        data: { a: 1 },
        networkData: { interfaceName: 'eth0', ips: ['10.0.0.1/8'], hardwareAddress: 'ab' },
      },
    ],
  },
});

const statusErrors = (path: string, value: Json): string[] => {
  const next = cloneJson(claim);
  set(next, path, value);
  return lines(claims.validateStatusUpdate?.(next, objectOf('ResourceClaim', 'c')) ?? []);
};

it('accepts a status as schedulers and drivers write it', () => {
  expect(statusErrors('status.devices.0.data', { b: 2 })).toEqual([]);
});

const result = 'allocation.devices.results.0';
const first = 'devices.0';

it.each<[path: string, value: Json, error: string]>([
  [`${result}.driver`, '', 'Required value'],
  [`${result}.device`, 'a.b', 'must not contain dots'],
  [`${result}.pool`, 'a//b', 'a lowercase RFC 1123 subdomain'],
  [`${result}.shareID`, 'x', 'error validating uid: invalid UUID length: 1'],
  [`${result}.bindingConditions`, ['a'], 'bindingFailureConditions are required'],
  ['allocation.devices.config.0.source', 'X', 'supported values: "FromClaim", "FromClass"'],
  ['allocation.devices.config.0.requests', ['other'], 'must be the name of a request'],
  ['allocation.nodeSelector', { nodeSelectorTerms: [] }, 'must have at least one'],
  [`${first}.data`, 'x', 'must be a valid JSON object'],
  [`${first}.data`, { a: 'x'.repeat(10_240) }, 'may not be more than 10240 bytes'],
  [`${first}.conditions`, [condition, condition], 'Duplicate value: "Ready"'],
  [`${first}.networkData.ips`, ['10.0.0.1'], 'must be a valid address in CIDR form'],
  [`${first}.networkData.interfaceName`, 'a'.repeat(257), 'may not be more than 256 bytes'],
  ['devices', [device, device], 'Duplicate value: "x.y/a/b/d"'],
])('rejects %s: %j', (path, value, error) => {
  expect(statusErrors(`status.${path}`, value).join('\n')).toContain(error);
});

// Tests the validation of device status in a ResourceClaim, with kube-apiserver's error messages.
describe('device status', () => {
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
});
