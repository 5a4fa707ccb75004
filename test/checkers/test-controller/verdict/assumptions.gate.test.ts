import { randomUUID } from 'node:crypto';
import { findUnwrittenKinds } from '../../../../checkers/test-controller/clean-runs/clean-remarks.ts';
import {
  findStuckSteps,
  toStuckNote,
} from '../../../../checkers/test-controller/clean-runs/stuck-steps.ts';
import {
  compareWork,
  writesBetween,
} from '../../../../checkers/test-controller/compare/compare-work.ts';
import { compare } from '../../../../checkers/test-controller/compare/compare.ts';
import { allFaults } from '../../../../checkers/test-controller/faults/catalog.ts';
import { crash } from '../../../../checkers/test-controller/faults/catalog/write-faults.ts';
import { planRuns } from '../../../../checkers/test-controller/faults/plan.ts';
import { allAssumptions, rate } from '../../../../checkers/test-controller/verdict/assumptions.ts';
import { expectationOf, object, snapshotOf } from '../snapshots.ts';

const widget = (fields, metadata = {}) => object('Widget', { name: 'w', ...metadata }, fields);
const spec = (value) => [widget({ spec: { size: 1, ...value } })];
const generation = (observedGeneration) => [
  widget({ status: { observedGeneration } }, { generation: 2 }),
];
const part = (history = {}) => ({
  latest: object('Part', { name: 'p-bcdfg', generateName: 'p-' }),
  ...history,
});
const named = (uid, history = {}) => ({ latest: object('Part', { name: 'p', uid }), ...history });
const gone = { exists: false };
const changed = (field, latest = widget({})) => [{ latest, changes: new Map([[field, 1]]) }];
const seed = (value) => widget({ spec: { seed: value } });
const overwritten = { span: { isOverwritten: true } };
const lives = (kind) => ({
  clean: [object(kind, { name: 'p' })],
  before: [object(kind, { name: 'p', uid: 'a' })],
  actual: [{ latest: object(kind, { name: 'p', uid: 'a' }), ...gone }, object(kind, { name: 'p' })],
});
const rollback = { fault: 'stale-view', hidesUpdate: true };
const deletion = { span: { endsWithDeletion: true } };

/** Returns `error`, or the name of the note or warning, for each difference. */
function judge({
  clean,
  actual,
  before,
  span,
  fault = span ? 'overlap' : 'crash',
  hidesUpdate,
  periodic = [],
  varies,
}) {
  const expectation = expectationOf(typeof clean === 'function' ? clean : () => clean);
  const [state, earlier] = [actual, before ?? []].map((it) =>
    expectation.normalize(snapshotOf(it)),
  );
  const writes = fault === 'restart' ? writesBetween(earlier, state) : [];
  const circumstances = {
    expectation: { periodicWrites: periodic, variesInSomeStep: () => varies === true },
    state,
    before: earlier,
    params: span ?? { hidesUpdate },
  };
  const applied = allFaults.find(({ name }) => name === fault);
  const commands = compareWork(expectation.states(0), state).filter(({ object }) =>
    object.includes('exec'),
  );
  const differences = [...writes, ...compare(expectation.states(0), state), ...commands];
  return differences
    .map((difference) => rate(difference, applied, { ...circumstances, differences }))
    .map((rated) => rated.assumption ?? rated.severity);
}

// Each row has a case that the assumption is for, and the change that makes it a mistake.
const cases = [
  [
    'empty-is-unset',
    { clean: spec({}), actual: spec({ list: [] }) },
    { actual: spec({ list: [{}] }) },
  ],
  [
    'empty-is-unset',
    { clean: [widget({})], actual: [widget({ status: {} })] },
    { clean: spec({}), actual: spec({ selector: {} }) },
  ],
  [
    'newer-generation',
    { clean: generation(1), actual: generation(2) },
    { clean: generation(2), actual: generation(1) },
  ],
  [
    'varying-number',
    { varies: true, clean: spec({ until: 1900000001 }), actual: spec({ until: 1900000002 }) },
    { varies: false },
  ],
  [
    'varying-number',
    { varies: true, clean: spec({ took: '120 ms' }), actual: spec({ took: '135 ms' }) },
    { clean: spec({ size: 2 }), actual: spec({ size: 3 }) },
  ],
  [
    'deleted-owner',
    { clean: [], actual: [named('a', { ...gone, hadDeletedOwner: true })] },
    { actual: [named('a', gone)] },
  ],
  [
    'unknown-generated-name',
    { clean: [part()], actual: [part(), part(gone)] },
    { fault: 'watch-lag' },
  ],
  [
    'unknown-generated-name',
    { clean: [part()], actual: [part(), part(gone)] },
    { actual: [part(), part(gone), part(gone)] },
  ],
  [
    'stale-repeats-work',
    { fault: 'stale-view', clean: [], actual: [named('a', gone)] },
    { clean: [named('c')], before: [named('a')], actual: [named('a', gone), named('b')] },
  ],
  [
    'stale-repeats-work',
    {
      fault: 'stale-list',
      clean: (run) => [seed(run)],
      before: [seed(7)],
      actual: changed('spec.seed', seed(7)),
    },
    { before: [seed(8)] },
  ],
  [
    'periodic-write',
    {
      fault: 'restart',
      clean: [widget({})],
      before: [widget({})],
      actual: changed('spec.a'),
      periodic: [{ object: 'Widget default/w', field: 'spec.a' }],
    },
    { actual: changed('spec.b') },
  ],
  [
    'status-after-restart',
    { fault: 'restart', clean: [widget({})], before: [widget({})], actual: changed('status.at') },
    { actual: changed('spec.at') },
  ],
  [
    'deleted-before-seen',
    { ...deletion, clean: [part()], actual: [] },
    { clean: [part(gone)], actual: [part()] },
  ],
  [
    'upgrade-metadata',
    { fault: 'upgrade', clean: [widget({}, { labels: { a: 'b' } })], actual: [widget({})] },
    { clean: [widget({}, { finalizers: ['a'] })] },
  ],
  [
    'upgrade-leftover',
    { fault: 'upgrade', clean: spec({}), before: spec({ old: 1 }), actual: spec({ old: 1 }) },
    { before: spec({}) },
  ],
  [
    'depends-on-history',
    { ...overwritten, clean: spec({ kept: 1 }), actual: spec({}) },
    { span: {} },
  ],
  [
    'depends-on-history',
    {
      ...overwritten,
      clean: [widget({ status: { count: 3 } })],
      actual: [widget({ status: { count: 2 } })],
    },
    { clean: spec({ size: 3 }), actual: spec({ size: 2 }) },
  ],
  ['stale-rollback', { ...rollback, ...lives('Pod') }, lives('PersistentVolumeClaim')],
  ['stale-rollback', { ...rollback, ...lives('Pod') }, { hidesUpdate: false }],
  [
    'stale-rollback',
    { ...rollback, clean: [widget({})], actual: [widget({}, { annotations: { history: '1' } })] },
    { clean: spec({ size: 2 }), actual: spec({ size: 1 }) },
  ],
  ['drift', { fault: 'drift', clean: [part()], actual: [] }, { fault: 'crash' }],
  [
    'fresh-creation',
    { fault: 'fresh-creation', clean: spec({ a: 1 }), actual: spec({}) },
    { fault: 'crash' },
  ],
  [
    'other-command',
    { clean: [], actual: [{ pod: 'db', command: 'repair' }] },
    { clean: [{ pod: 'db', command: 'repair' }], actual: [] },
  ],
];

it('each assumption has a case and a nearby mistake', () => {
  const tested = new Set(cases.map(([name]) => name));
  expect(tested).toEqual(new Set(allAssumptions.map(({ name }) => name)));
});

it.each(cases)('%s covers its case, and not a nearby mistake (%#)', (name, accepted, mistake) => {
  expect(judge(accepted)).toEqual([name]);
  expect(judge({ ...accepted, ...mistake })).toEqual(['error']);
});

it.each([
  [1, []],
  [3, ['note']],
  [100, ['warning']],
])('%i more creations for a deleted owner give %j', (count, severities) => {
  const expectation = expectationOf(() => [named('a', gone)]);
  const again = Array.from({ length: count }, () =>
    named(randomUUID(), { ...gone, hadDeletedOwner: true }),
  );
  const state = expectation.normalize(snapshotOf([named('a', gone), ...again]));
  const differences = compare(expectation.states(0), state);
  expect(differences.map((it) => rate(it, crash, { expectation }).severity)).toEqual(severities);
});

describe('a condition that only the clean runs have', () => {
  const withStatus = (status, fields) => [
    widget({ status: { ...fields, conditions: status && [{ type: 'Updating', status }] } }),
  ];
  const done = { phase: 'Done' };
  it.each([
    ['is False', withStatus('False', done), done, 'depends-on-history'],
    ['is True', withStatus('True', done), done, 'error'],
    ['comes with another difference', withStatus('False', done), { phase: 'New' }, 'error'],
    ['is the whole status', withStatus('False'), undefined, 'error'],
  ])('is rated by whether it %s', (_, clean, status, rating) => {
    expect(new Set(judge({ clean, actual: [widget({ status })] }))).toEqual(new Set([rating]));
  });
});

it("a deleted object's UID in an annotation's key is masked, and the value is compared", () => {
  const annotated = (value) => [widget({}, { annotations: { [`a.io/${randomUUID()}`]: value } })];
  const expectation = expectationOf(() => annotated('done'));
  const compareWith = (value) =>
    compare(expectation.states(0), expectation.normalize(snapshotOf(annotated(value))));
  expect(compareWith('done')).toEqual([]);
  expect(compareWith('new')).toMatchObject([{ field: 'metadata.annotations["a.io/<uid>"]' }]);
});

describe('the notes about the clean runs', () => {
  const steps = [{ number: 0, title: 'start', action: { type: 'start' }, conditions: [] }];
  const scenario = { steps, optionalPermissions: [] };
  const request = (verb, kind, fields = {}) => ({
    verb,
    kind,
    group: '',
    resource: `${kind.toLowerCase()}s`,
    subresource: '',
    namespace: 'default',
    name: 'w',
    ...fields,
  });
  const ready = (status) => [widget({ status: { conditions: [{ type: 'Ready', status }] } })];
  const log = (text, count) =>
    Array.from({ length: count }, (_, second) => `12:0${second} ${text}`);
  const exec = (code) =>
    request('get', 'Pod', { subresource: 'exec', command: ['pg_isready'], code });
  const denied = request('create', 'Widget', { code: 403, message: 'quota' });
  it.each([
    [ready('False'), {}, /stuck in step 0 \(start\): Widget default\/w has Ready=False/],
    [ready('True'), {}, undefined],
    [[], { log: log('ERROR dial tcp: no route', 3) }, /it keeps logging 12:02 ERROR dial/],
    [[], { log: log('ERROR dial tcp: no route', 2) }, undefined],
    [[], { log: log('get: dial tcp 10.0.0.1:80: refused', 1) }, /runs \(dial tcp .*: refused\)/],
    [[], { requests: [exec(400)] }, /no --exec rule answers the command "pg_isready" in Pod w/],
    [[], { requests: [exec(400), exec(101)] }, undefined],
    [[], { requests: [denied] }, /create Widget default\/w is rejected: quota/],
    [[], { requests: [denied, request('create', 'Widget')] }, undefined],
    [ready('True'), { requests: [request('watch', 'Job')] }, /watches jobs, but nothing wrote any/],
    [ready('True'), { requests: [request('watch', 'Widget')] }, undefined],
  ])('names a sign that they tested little, and no other (%#)', (objects, checkpoint, message) => {
    const expectation = expectationOf(() => objects, checkpoint);
    const stuck = findStuckSteps(expectation.runs, scenario).map(toStuckNote);
    const notes = [...stuck, ...findUnwrittenKinds(expectation)];
    expect(notes.map((note) => note.message)).toEqual(
      message ? [expect.stringMatching(message)] : [],
    );
  });

  it.each([
    [
      log('INFO dial tcp 10.0.0.1:9999: connect: network is unreachable', 1),
      'cannot connect to its Pods',
    ],
    [log('ERROR getaddrinfo EAI_AGAIN db-0.db.default.svc', 1), 'cannot connect to its Pods'],
    [
      log('ERROR dial tcp 192.0.2.1:443: i/o timeout', 3),
      'cannot connect to a server that it needs',
    ],
    [log('ERROR no master found', 3), 'keeps logging the same error'],
    [log('INFO assigned 10.0.0.1', 3), undefined],
  ])('gives the reason for the log %j in plain words', (lines, reason) => {
    const stuck = findStuckSteps(expectationOf(() => [], { log: lines }).runs, scenario);
    expect(stuck.map((it) => it.sign.reason)).toEqual(reason ? [`the controller ${reason}`] : []);
  });

  it('samples numbered writes, but not the one that stands out', () => {
    const names = [...Array.from({ length: 100 }, (_, number) => `copy-${number}`), 'marker'];
    const requests = names.map((name) => request('create', 'Secret', { name, changed: true }));
    const expectation = expectationOf(() => names.map((name) => object('Secret', { name })), {
      requests,
    });
    const crashes = planRuns(expectation, steps, [crash]);
    expect(crashes).toHaveLength(101);
    expect(crashes.filter(({ isSampledOut }) => !isSampledOut).map(({ id }) => id)).toEqual(
      ['copy-0', 'copy-50', 'copy-99', 'marker'].map(
        (it) => `0/crash/create/secrets/default/${it}`,
      ),
    );
  });
});
