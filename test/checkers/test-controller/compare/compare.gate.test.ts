import { compareWork } from '../../../../checkers/test-controller/compare/compare-work.ts';
import {
  compare,
  findVaryingFields,
} from '../../../../checkers/test-controller/compare/compare.ts';
import { describeCoverage } from '../../../../checkers/test-controller/report/coverage.ts';
import { expectationOf, nowMs, object, snapshotOf } from '../snapshots.ts';

/** `clean` builds the objects of the runs 0 to 2, and `faulty` those of run 3. */
function differences(clean, faulty = clean, check = compare) {
  const expectation = expectationOf(clean);
  const state = expectation.normalize(snapshotOf(faulty(3)));
  return check(expectation.states(0), state).map(({ message }) => message);
}

const widget = (status, metadata = {}) => object('Widget', { name: 'w', ...metadata }, { status });
const pod = (suffix) => object('Pod', { name: `web-${suffix}`, generateName: 'web-' });

describe('the comparison with clean runs', () => {
  it('does not depend on UIDs, generated names, times, addresses, Nodes or list order', () => {
    const build = (run) => {
      const own = pod(`bcdf${run}`);
      const other = run === 3 ? 2 : 1;
      const conditions = [{ type: 'A' }, { type: 'B', at: `2026-01-0${other}T00:00:00Z` }];
      const message = `${own.metadata.name} (${own.metadata.uid}) on node-${other} at 10.0.0.${other}`;
      return [own, widget({ message, conditions: run === 3 ? conditions.reverse() : conditions })];
    };
    expect(differences(build)).toEqual([]);
  });

  it('compares a large schema of a CRD as one value, whatever the order of its keys', () => {
    const crd = (openAPIV3Schema) => [
      object(
        'CustomResourceDefinition',
        { name: 'c' },
        { spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema } }] } },
      ),
    ];
    const description = 'x'.repeat(30_000);
    const clean = () => crd({ description, type: 'object' });
    expect(differences(clean, () => crd({ type: 'object', description }))).toEqual([]);
    expect(differences(clean, () => crd({ description, type: 'string' }))).toEqual([
      expect.stringMatching(/spec\.versions\[v1\]\.schema\b.*"schema \w{12}"/),
    ]);
  });

  it.each(['spec.versions[v1].schema.openAPIV3Schema.title', 'spec.*.title', '*.title'])(
    'ignores only the field %s inside a large schema of a CRD',
    (field) => {
      const crd = (title, type) => {
        const schema = { openAPIV3Schema: { description: 'x'.repeat(30_000), title, type } };
        const spec = { versions: [{ name: 'v1', schema }] };
        return [object('CustomResourceDefinition', { name: 'c' }, { spec })];
      };
      const expectation = expectationOf(() => crd('a', 'object'), {}, [], [{ field }]);
      const state = expectation.normalize(snapshotOf(crd('b', 'string')));
      expect(compare(expectation.states(0), state).map((it) => it.field)).toEqual([
        'spec.versions[v1].schema.openAPIV3Schema.type',
      ]);
    },
  );

  it('does not depend on the zone in a copy of the labels of a Pod', () => {
    const build = (run) => {
      const labels = { 'topology.kubernetes.io/zone': run === 3 ? 'zone-b' : 'zone-a' };
      const annotations = { handled: JSON.stringify({ labels }) };
      return [object('Pod', { name: 'runner', labels, annotations })];
    };
    expect(differences(build)).toEqual([]);
  });

  it('lists missing objects before fields', () => {
    const secret = (user) => object('Secret', { name: 's' }, { type: user });
    expect(
      differences(
        () => [secret('a'), widget({})],
        () => [secret('b')],
      ),
    ).toEqual(['Widget default/w: is missing', 'Secret default/s: type is "b", expected "a"']);
  });

  it('reports one annotation and one condition next to masked ones', () => {
    const build = (run, value = 'a') => [
      widget(
        { conditions: [{ type: 'Ready', reason: value, message: `took ${run} ms` }] },
        { annotations: { 'example.com/hash': value, seed: String(run), [`key-${run}`]: 'x' } },
      ),
    ];
    expect(differences(build, (run) => build(run, 'b'))).toEqual([
      'Widget default/w: metadata.annotations["example.com/hash"] is "b", expected "a"',
      'Widget default/w: status.conditions[Ready].reason is "b", expected "a"',
    ]);
  });

  it('groups the names that the controller makes random', () => {
    const secret = (name) => object('Secret', { name });
    const build = (run) => [secret('db-ca'), secret(`db-${run}x`)];
    expect(differences(build)).toEqual([]);
    expect(differences(build, (run) => [secret(`db-${run}x`)])).toEqual([
      'Secret default/db-ca: is missing',
    ]);
  });

  it('keeps the Pods of a StatefulSet apart', () => {
    expect(
      differences(
        () => [pod('0')],
        () => [pod('1')],
      ),
    ).toContain('Pod default/web-0: is missing');
  });

  it('counts surplus objects that have been deleted again', () => {
    const surplus = () => [pod('bbbbb'), { latest: pod('ccccc'), exists: false }];
    const clean = () => [pod('ddddd')];
    expect(differences(clean, surplus)).toEqual([
      'Pod default/web-*: 2 created and 1 deleted, expected 1 and 0',
    ]);
  });

  it('reports an outdated observedGeneration, but not another generation', () => {
    const at = (generation, observedGeneration) => () => [
      widget({ observedGeneration }, { generation }),
    ];
    expect(differences(at(2, 2), at(3, 3))).toEqual([]);
    expect(differences(at(2, 2), at(2, 1))).toEqual([
      'Widget default/w: status.observedGeneration is <outdated>, expected <current>',
    ]);
  });

  it('reports a missing random value, and shows no value of a Secret', () => {
    const secret = (data) => [object('Secret', { name: 's' }, { data })];
    expect(
      differences(
        (run) => secret({ key: btoa(`k${run}`), user: btoa('a') }),
        () => secret({ user: btoa('b') }),
      ),
    ).toEqual([
      'Secret default/s: data.key is unset, expected a value (not shown)',
      'Secret default/s: data.user is different, expected a value (not shown)',
    ]);
  });

  it('does not show the copy of a Secret in its annotation', () => {
    const key = 'kubectl.kubernetes.io/last-applied-configuration';
    const secret = (password) => () => {
      const annotations = { [key]: JSON.stringify({ stringData: { password } }) };
      return [object('Secret', { name: 's', annotations })];
    };
    expect(differences(secret('new'), secret('old'))).toEqual([
      `Secret default/s: metadata.annotations["${key}"] is different, expected a value (not shown)`,
    ]);
  });

  it('skips objects and status that only built-in controllers write', () => {
    const build = (run) => [
      object('Deployment', { name: 'web' }, { status: { replicas: Number(run === 3) } }),
      ...(run === 3 ? [{ latest: pod('bbbbb'), isTouched: false }] : []),
    ];
    expect(differences(build)).toEqual([]);
  });

  const rules = (...ingress) => ({ ingress });
  const at = (time) => ({ at: time });
  it.each([
    [rules({ port: 80 }), rules({ port: 80 }, {}), 'spec.ingress[*] is {}, expected unset'],
    [{ a: 1, selector: {} }, { a: 1 }, 'spec.selector is unset, expected {}'],
    [{ args: ['a', 'b'] }, { args: ['b', 'a'] }, 'spec.args[*] is ["b","a"], expected ["a","b"]'],
    [
      { initContainers: [{ name: 'a' }, { name: 'b' }] },
      { initContainers: [{ name: 'b' }, { name: 'a' }] },
      'spec.initContainers[*] in order is b, a, expected a, b',
    ],
    [
      rules({ port: 1, to: 'a' }, { port: 2, to: 'b' }),
      rules({ port: 1, to: 'b' }, { port: 2, to: 'a' }),
      'spec.ingress[*] as a whole is {port: 1, to: "b"}, {port: 2, to: "a"}, expected {port: 1, to: "a"}, {port: 2, to: "b"}',
    ],
    [{ ip: '10.20.7.1' }, { ip: '10.20.7.2' }, 'spec.ip is "10.20.7.2", expected "10.20.7.1"'],
    [{ leader: 'node-7' }, { leader: 'node-8' }, 'spec.leader is "node-8", expected "node-7"'],
    [{ nodePort: 30080 }, { nodePort: 31999 }, 'spec.nodePort is 31999, expected 30080'],
    [{ bytes: 10000000 }, { bytes: 20000000 }, 'spec.bytes is 20000000, expected 10000000'],
    [
      at('2026-01-01T00:00:00Z'),
      at('0001-01-01T00:00:00Z'),
      'spec.at is "0001-01-01T00:00:00Z", expected "<time>"',
    ],
  ])('tells %j from %j', (clean, faulty, message) => {
    const build = (spec) => () => [object('Widget', { name: 'w' }, { spec })];
    expect(differences(build(clean), build(faulty))).toEqual([`Widget default/w: ${message}`]);
  });

  it('reports an empty string in place of a random value', () => {
    expect(
      differences(
        (run) => [widget({ id: `id${run}` })],
        () => [widget({ id: '' })],
      ),
    ).toEqual(['Widget default/w: status.id is "", expected a value (not shown)']);
  });

  it.each([
    (ms) => Math.floor(ms / 1000),
    (ms) => Math.floor(ms / 60_000),
    (ms) => new Date(ms).toISOString().replace(/\D/g, '').slice(0, 12),
  ])('does not depend on a time in a name that all clean runs share (%#)', (format) => {
    const build = (run) => {
      const name = `backup-${format(nowMs + (run === 3 ? 60_000 : 0))}`;
      return [object('Job', { name }), widget({ active: name })];
    };
    expect(differences(build)).toEqual([]);
  });

  it('lists the masked fields', () => {
    const expectation = expectationOf((run) => [widget({ id: run, size: 1, [`key-${run}`]: 1 })]);
    expect([...findVaryingFields(expectation.states(0))]).toEqual([
      ['Widget default/w', ['status.id', 'status.key-*']],
    ]);
  });
});

describe('the normalization of values', () => {
  const day = (offset) => new Date(nowMs + offset * 86_400_000).toISOString();
  const dateTag = (offset) => day(offset).slice(0, 10).replaceAll('-', '');
  const withSpec = (value) => object('Widget', { name: 'w' }, { spec: { value } });
  const stepsWith = (...values) =>
    values.map((value, number) => ({
      number,
      title: 'apply',
      action: { type: 'apply', manifests: [{ object: withSpec(value) }] },
      conditions: [],
    }));
  const compareValues = (clean, actual, steps) => {
    const expectation = expectationOf(() => [withSpec(clean)], {}, steps);
    return compare(expectation.states(0), expectation.normalize(snapshotOf([withSpec(actual)])));
  };

  it.each([
    [`app:${dateTag(0)}`, `app:${dateTag(-1)}`],
    [day(0), day(-1)],
    [String(nowMs / 1000), String(nowMs / 1000 - 60)],
    ['2026-06-01T12:00Z', '2026-06-01T12:01Z'],
    ['Mon, 01 Jun 2026 12:00:00 GMT', 'Mon, 01 Jun 2026 12:00:01 GMT'],
    ['node-1', 'node-2'],
    ['zone-a', 'zone-b'],
    ['10.0.0.1', '10.0.0.2'],
  ])('tells %s from %s only if the scenario contains them', (clean, actual) => {
    expect(compareValues(clean, actual, [])).toEqual([]);
    expect(compareValues(clean, actual, stepsWith(actual, clean))).toMatchObject([
      { message: `Widget default/w: spec.value is "${actual}", expected "${clean}"` },
    ]);
  });

  const secret = (text) => [object('Secret', { name: 's' }, { data: { at: btoa(text) } })];

  it('masks a time inside a Secret, but not the text around it', () => {
    const clean = () => secret(`sleep at ${day(0)}`);
    expect(differences(clean, () => secret(`sleep at ${day(0.001)}`))).toEqual([]);
    expect(differences(clean, () => secret(`wake at ${day(0)}`))).toEqual([
      'Secret default/s: data.at is different, expected a value (not shown)',
    ]);
  });

  it('lists each field with a mask, and does not call a differing field masked', () => {
    const steps = stepsWith('a');
    const expectation = expectationOf((run) => [
      ...secret(day(0)),
      widget({ id: run, at: day(0), ip: '10.0.0.1' }),
    ]);
    const scenario = { steps, ignore: [{ kind: 'Pod', field: 'spec' }] };
    const linesWith = (differing) =>
      describeCoverage({
        selection: { replay: 'clean' },
        expectation,
        scenario,
        runs: new Map(),
        differing,
      }).notChecked.slice(2);
    expect(linesWith([])).toEqual([
      'masked in Widget default/w, as the clean runs differ: status.id',
      'what is ignored on request: Pod:spec',
      'the times in Secret default/s (data.at), Widget default/w (status.at)',
      'the addresses of Pods, Services and Nodes in Widget default/w (status.ip)',
    ]);
    expect(linesWith([{ object: 'Widget default/w', field: 'status.id' }])[0]).toBe(
      'the exact value of status.id in Widget default/w after step 0, as the clean runs differ',
    );
  });
});

describe('the comparison of the work of a step', () => {
  const restarted = () => [
    { latest: pod('bbbbb'), exists: false, isTouched: false },
    { latest: pod('ccccc'), isNew: true, isTouched: false },
  ];
  const job = () => [{ latest: object('Job', { name: 'migrate' }), isNew: true, exists: false }];
  const exec =
    (...commands) =>
    () =>
      commands.map((command) => ({ pod: 'db-0', command }));
  it.each([
    [restarted, restarted, []],
    [restarted, () => [pod('bbbbb')], ['Pod default/web-*: was not replaced']],
    [
      () => restarted().slice(0, 1),
      () => [{ latest: pod('bbbbb'), isTouched: false }],
      ['Pod default/web-*: was not deleted'],
    ],
    [job, () => [], ['Job default/migrate: was never created']],
    [exec('reload'), exec('reload', 'reload'), []],
    [
      exec('reload'),
      exec('init'),
      ['Pod db-0: exec "reload" was not run', 'Pod db-0: exec "init" ran only in this run'],
    ],
    [(run) => exec(`login ${run}`)(), exec('login 3'), []],
  ])('finds what leaves no trace in the state (%#)', (clean, faulty, expected) => {
    expect(differences(clean, faulty, compareWork)).toEqual(expected);
  });
});
