// Tests the validation of ResourceClaim status.
import { expect, it } from '@jest/globals';
import { cloneJson } from '../../../../apiserver/apimachinery/json/json.js';
import type { Json } from '../../../../apiserver/apimachinery/kube-object.js';
import { lines, objectOf, set, strategyOf } from '../support.js';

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
