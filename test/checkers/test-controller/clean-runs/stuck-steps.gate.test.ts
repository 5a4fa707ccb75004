import {
  findStuckSteps,
  toStuckNote,
} from '../../../../checkers/test-controller/clean-runs/stuck-steps.ts';
import { Expectation } from '../../../../checkers/test-controller/compare/expectation.ts';
import { drift } from '../../../../checkers/test-controller/faults/catalog/drift.ts';
import { planRuns } from '../../../../checkers/test-controller/faults/plan.ts';
import { object, snapshotOf } from '../snapshots.ts';

const sample = object(
  'Widget',
  { name: 'w' },
  { spec: { secretName: 'license', app: 'shop', from: [{ kind: 'ConfigMap', name: 'base' }] } },
);
const request = (fields) => ({
  verb: 'get',
  group: '',
  kind: 'Secret',
  resource: 'secrets',
  subresource: '',
  namespace: 'default',
  ...fields,
});
const twice = (fields) => [request(fields), request(fields)];
const errors = (text) => Array(3).fill(`ERROR ${text}`);
const notReady = (message) =>
  object(
    'Widget',
    { name: 'w' },
    { status: { conditions: [{ type: 'Ready', status: 'False', message }] } },
  );
const pendingPod = (status, spec = {}) => ({
  isNew: true,
  latest: object('Pod', { name: 'p' }, { spec, status: { phase: 'Pending', ...status } }),
});
const unschedulable = pendingPod({
  conditions: [{ type: 'PodScheduled', status: 'False', message: 'Insufficient cpu' }],
});
const withClaim = (storageClassName) => [
  pendingPod({}, { volumes: [{ persistentVolumeClaim: { claimName: 'c' } }] }),
  object(
    'PersistentVolumeClaim',
    { name: 'c' },
    { spec: { storageClassName }, status: { phase: 'Pending' } },
  ),
];
const withStatus = (status) => object('Widget', { name: 'w' }, { status });
const withReady = (status) => withStatus({ conditions: [{ type: 'Ready', status }] });
const statefulSet = object('StatefulSet', { name: 's' });
const runningPod = {
  isNew: true,
  latest: object(
    'Pod',
    { name: 'p', ownerReferences: [statefulSet.metadata] },
    { status: { phase: 'Running' } },
  ),
};
const warningAbout = (latest, reason, message, ...others) => ({
  objects: [{ latest, isNew: true }, ...others],
  warningEvents: [{ involvedObject: latest.metadata, reason, message }],
});
const denied = twice({ name: 'a', code: 403, deniedPermission: 'get secrets' });

function setUp({
  objects = [],
  requests = [],
  log = [],
  conditions = [],
  optional = [],
  earlier = {},
  ...rest
}) {
  const steps = [
    { number: 0, action: { type: 'start' }, conditions: [] },
    { number: 1, action: { type: 'apply', manifests: [{ object: sample }] }, conditions },
  ];
  const checkpoint = {
    snapshot: snapshotOf(objects),
    requests,
    log,
    stepLog: log,
    warningEvents: [],
    changesByRequest: new Map(),
    ...rest,
  };
  const run = [{ ...checkpoint, snapshot: snapshotOf([]), requests: [], ...earlier }, checkpoint];
  const stuckSteps = findStuckSteps([run], { steps, optionalPermissions: optional });
  return { steps, run, stuckSteps };
}

it.each([
  [{ requests: twice({ name: 'license', code: 404 }) }, 'asking for Secret default/license'],
  [{ requests: twice({ name: 'ca', code: 404 }), log: errors('no ca') }, 'Secret default/ca'],
  [
    { log: errors('{"error":"Secret \\"ca\\" not found"}') },
    'the controller reports Secret "ca" not found',
  ],
  [
    { objects: [notReady('secrets "ca" not found')] },
    'the controller reports secrets "ca" not found',
  ],
  [{ objects: [notReady('no leader')] }, 'has Ready=False: no leader'],
  [{ requests: denied }, 'get Secret default/a keeps getting 403'],
  [{ objects: [unschedulable] }, 'Pod default/p is Pending: Insufficient cpu'],
  [{ objects: withClaim('fast') }, 'names the StorageClass fast, which does not exist'],
  [{ objects: withClaim('') }, 'names no StorageClass'],
  [
    { log: ['db-0.db.default.svc:2379 code = DeadlineExceeded'] },
    'connection to db-0.db.default.svc:2379)',
  ],
  [{ log: ['connect ETIMEDOUT db.default.svc:7000'] }, '(connect ETIMEDOUT db.default.svc:7000)'],
  [warningAbout(pendingPod({}).latest, 'FailedMount', 'no volume'), 'is Pending: no volume'],
  [
    { requests: [request({ name: 'license', code: 404 })] },
    'controller asks for Secret default/license',
  ],
  [
    { log: ['INFO ConfigMap "base" not found'] },
    'the controller reports ConfigMap "base" not found',
  ],
  [
    warningAbout(sample, 'Waiting', 'secrets "ca" not found'),
    'the controller reports secrets "ca" not found',
  ],
  [warningAbout(statefulSet, 'FailedCreate', 'exceeded quota'), 'has no Pods: exceeded quota'],
  [{ objects: [withStatus({ phase: 'Creating' })] }, 'Widget default/w has the phase Creating'],
  [{ objects: [withReady('Unknown')] }, 'has Ready=Unknown'],
  [{ objects: [runningPod], hasFailedConnections: true }, 'probably to its Pods'],
  [
    { earlier: { requests: [request({ verb: 'create', changed: true })] } },
    'nothing since its start',
  ],
  [
    { log: Array(3).fill('12:00\tERROR\tReconciler error\t{"name": "w", "error": "no \\"a\\""}') },
    'the controller keeps logging ERROR: Reconciler error: no "a"',
  ],
])('findStuckSteps quotes the evidence for a cause (%#)', (input, evidence) => {
  expect(setUp(input).stuckSteps.at(-1).sign.evidence).toContain(evidence);
});

it.each([
  ['an optional object', { requests: twice({ name: 'overrides', code: 404 }) }],
  ["a lookup of the sample's own name", { requests: twice({ name: 'w', code: 404 }) }],
  [
    'an object that was created later',
    {
      requests: twice({ name: 'license', code: 404 }),
      objects: [object('Secret', { name: 'license' })],
    },
  ],
  [
    'one lookup of a name that the sample has for another purpose',
    { requests: [request({ name: 'shop', code: 404 })] },
  ],
  [
    'a rejected Pod that was created later',
    warningAbout(statefulSet, 'FailedCreate', 'exceeded quota', runningPod),
  ],
  [
    'a failed connection of a controller that reports success',
    { objects: [runningPod, withReady('True')], hasFailedConnections: true },
  ],
  [
    'a missing object of a controller that reports success',
    { requests: twice({ name: 'license', code: 404 }), objects: [withReady('True')] },
  ],
  [
    'a missing object after which the controller creates another',
    {
      requests: [...twice({ name: 'license', code: 404 }), request({ verb: 'create', code: 201 })],
    },
  ],
  ['an error from before the step', { log: errors('no metrics'), stepLog: [] }],
  ['an optional permission', { requests: denied, optional: ['get secrets'] }],
  ['an error before a wait that is met', { log: errors('no metrics'), conditions: [{}] }],
  ['a Pending Pod that the scenario waits for', { objects: [unschedulable], conditions: [{}] }],
])('findStuckSteps finds nothing in %s', (_, input) => {
  expect(setUp(input).stuckSteps).toEqual([]);
});

const skipped = 'the clean runs look stuck in this step';

it.each([
  ['license', { log: errors('cannot read license') }, skipped],
  ['license', { objects: [notReady('waiting for license')] }, skipped],
  ['license', {}, undefined],
  ['license', { objects: [notReady('no leader')] }, undefined],
  ['overrides', {}, undefined],
  ['overrides', { log: ['dial tcp metrics.default.svc'], objects: [withReady('True')] }, undefined],
])(
  'drift is skipped only if the controller keeps failing without the Secret %s (%#)',
  (name, input, reason) => {
    const creation = request({ verb: 'create', name: 'child', changed: true, code: 201 });
    const child = { latest: object('Secret', { name: 'child' }), isNew: true };
    const { steps, run, stuckSteps } = setUp({
      ...input,
      objects: [{ ...child, isCreatedByController: true }, ...(input.objects ?? [])],
      requests: [creation, ...twice({ name, code: 404 })],
    });
    const expectation = new Expectation([run], { ignore: [], steps });
    const runs = planRuns(expectation, steps, [drift], stuckSteps);
    expect(runs.map(({ notApplicable }) => notApplicable)).toEqual([reason]);
  },
);

const refused = errors('connect ECONNREFUSED db.default.svc');
const healthyPrograms = { quietLog: [], failures: [], unusedRules: [] };
const withFailure = (state, ...log) => ({
  ...healthyPrograms,
  failures: [{ description: 'failed', pod: 'default/p', state, log }],
});

it.each([
  [undefined, "--pod-program '{match: {image: IMAGE}"],
  [{ ...healthyPrograms, quietLog: refused }, 'its program listens on that port'],
  [{ ...healthyPrograms, quietLog: refused, unusedRules: ['no match'] }, '--pod-program: no match'],
  [withFailure('exited'), 'accepts its arguments'],
  [withFailure('unready'), "answers the container's probes"],
])('findStuckSteps advises on a failed connection with the programs %j', (programs, advice) => {
  expect(setUp({ log: refused, programs }).stuckSteps.at(-1).sign.advice).toContain(advice);
});

it.each([
  [
    'connections that failed while a program was starting',
    { log: refused, programs: healthyPrograms },
  ],
  [
    'failed connections before a wait that is met',
    { log: refused, programs: { ...healthyPrograms, quietLog: refused }, conditions: [{}] },
  ],
  [
    'errors of a program that has recovered',
    { log: errors('no quorum'), programs: healthyPrograms },
  ],
  [
    'an error that a successful reconciliation logs too',
    {
      log: errors('no TLS'),
      objects: [withReady('True')],
      programs: { ...healthyPrograms, quietLog: ['ERROR no TLS'] },
    },
  ],
  [
    'an unready program if the controller reports success',
    { programs: withFailure('unready'), objects: [withReady('True')] },
  ],
])('findStuckSteps ignores %s', (_, input) => {
  expect(setUp(input).stuckSteps.filter(({ step }) => step.number === 1)).toEqual([]);
});

it("findStuckSteps quotes a program's error, and not the usage after it", () => {
  const programs = withFailure(
    'exited',
    'unknown flag: --x',
    'Usage:',
    '  --log-level info or error',
  );
  expect(setUp({ programs }).stuckSteps.at(-1).sign.evidence).toBe('failed: unknown flag: --x');
});

it('findStuckSteps fills in the rule for the Pod that the controller dials', () => {
  const spec = { containers: [{ image: 'example.com/db:1', command: ['/bin/db'] }] };
  const objects = [runningPod, object('Pod', { name: 'db-0' }, { spec })];
  const { stuckSteps } = setUp({ objects, log: ['dial tcp db-0.db.default.svc:80'] });
  expect(stuckSteps.at(-1).sign.advice).toContain(
    `--pod-program '{match: {image: "example.com/db:1"}, program: db}'`,
  );
});

it("findStuckSteps reports a program's lasting error, although a status reports success", () => {
  const log = errors('401');
  const programs = { ...healthyPrograms, quietLog: log };
  const { stuckSteps } = setUp({ log, programs, objects: [withReady('True')] });
  expect(stuckSteps.at(-1).sign.evidence).toBe('the controller keeps logging ERROR 401');
});

it('findStuckSteps names a rule that matches none of the running Pods', () => {
  const programs = { ...healthyPrograms, unusedRules: ['no match'] };
  const { stuckSteps } = setUp({ objects: [runningPod, withReady('False')], programs });
  expect(stuckSteps.at(-1).sign.evidence).toBe('no match');
});

it('toStuckNote keeps the words that released --accept patterns match', () => {
  const stuck = setUp({ log: errors('no quorum') }).stuckSteps.at(-1);
  expect(toStuckNote(stuck).message).toContain('): it keeps logging ERROR no quorum; assuming');
});

it.each([
  ['exec', 'no exec rule matches', '--exec'],
  ['exec', 'container a is not valid for pod p', 'Correct the sample'],
  ['portforward', 'port-forward is not supported', '--pod-program'],
])('findStuckSteps advises on a rejected %s: %s', (subresource, message, advice) => {
  const requests = [request({ verb: 'create', kind: 'Pod', subresource, code: 400, message })];
  expect(setUp({ requests }).stuckSteps.at(-1).sign.advice).toContain(advice);
});

it.each([[errors('NOAUTH')], [['ERROR read: EOF']], [refused]])(
  'findStuckSteps quotes a running program if the controller logs %j',
  (log) => {
    const outputs = [{ label: 'default/p', log: ['ERROR bad client', 'idle'] }];
    const { stuckSteps } = setUp({ log, programs: { ...healthyPrograms, quietLog: log, outputs } });
    expect(stuckSteps.at(-1).sign.advice).toMatch(/--pod-program.* logs "ERROR bad client"/);
  },
);

it('findStuckSteps asks for the namespace of a Lease that cannot be created, and not for the Lease', () => {
  const lease = { kind: 'Lease', name: 'lock', code: 404 };
  const requests = [...twice(lease), request({ ...lease, verb: 'create' })];
  const log = errors('cannot create lock: namespaces "system" not found');
  expect(setUp({ requests, log }).stuckSteps.at(-1).sign.advice).toContain('namespaces system');
});

const invalidCreate = request({ verb: 'create', name: 'A!', code: 422, error: 'Invalid' });
const failing = { requests: [invalidCreate], log: errors('invalid name') };

it.each([
  ['keeps failing to create an invalid object', true, failing],
  [
    'changes nothing after its start',
    true,
    { earlier: { requests: [request({ verb: 'create', changed: true })] } },
  ],
  ['probes with an invalid object', false, { requests: [invalidCreate] }],
  ['fails as the scenario expects', false, { ...failing, conditions: [{ object: sample }] }],
  ['fails to update', false, { ...failing, requests: [{ ...invalidCreate, verb: 'update' }] }],
])('a controller that %s ends the sweep: %s', (_case, endsSweep, input) => {
  expect(setUp(input).stuckSteps.at(-1).sign.endsSweep).toBe(endsSweep);
});
