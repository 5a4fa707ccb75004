import { findSigns } from '../../../../checkers/test-controller/clean-runs/signs.ts';
import { object, snapshotOf } from '../snapshots.ts';

const sample = object('Widget', { name: 'demo' });
const thrice = (...errors) => [...errors, ...errors, ...errors].map((text) => `ERROR ${text}`);

function signsOf({ type = 'apply', objects = [], requests = [], stepLog = [] }) {
  const step = { number: 1, action: { type, manifests: [{ object: sample }] }, conditions: [] };
  const scenario = { steps: [step], optionalPermissions: [] };
  const snapshot = snapshotOf(objects);
  return findSigns({
    step,
    scenario,
    snapshot,
    requests,
    stepLog,
    harmlessLog: [],
    warningEvents: [],
  });
}

it.each([
  ['leases', 'pass -n system'],
  ['secrets', 'Add the permission'],
])(
  'one denied read of a Lease, with a Role for %s in default, advises "%s"',
  (resource, advice) => {
    const role = object(
      'Role',
      { name: 'lock' },
      { rules: [{ verbs: ['get'], resources: [resource] }] },
    );
    const lease = { group: 'coordination.k8s.io', kind: 'Lease', resource: 'leases' };
    const signs = signsOf({
      objects: [{ latest: role, group: 'rbac.authorization.k8s.io' }],
      requests: [{ ...lease, verb: 'get', namespace: 'system', name: 'lock', code: 403 }],
    });
    expect(signs).toMatchObject([{ type: 'blocked', advice: expect.stringContaining(advice) }]);
  },
);

it('a controller that retries a deleted sample is not advised to add it', () => {
  const stepLog = thrice('Widget.example.com "demo" not found');
  expect(
    signsOf({ type: 'delete', objects: [{ latest: sample, exists: false }], stepLog }),
  ).toMatchObject([{ advice: expect.stringContaining('IgnoreNotFound') }]);
});

it('a repeated error is shown with the one before it', () => {
  expect(signsOf({ stepLog: thrice('missing spec.size', 'validation failed') })).toMatchObject([
    { evidence: expect.stringMatching(/missing spec\.size.*validation failed/) },
  ]);
});
