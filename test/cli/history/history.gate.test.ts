// Tests how changes are attributed to field managers in the output of blame and log.
import { formatBlame } from '../../../cli/history/blame.ts';
import { formatLogEntry } from '../../../cli/history/log.ts';
import { writersOf, type Fields, type KubernetesObject } from '../../../cli/history/managers.ts';
import { updateBlame, initialBlame, type BlameNode } from '../../../cli/history/blame-index.ts';

const managed = (manager: string, time: string, fieldsV1: Fields) => ({
  manager,
  operation: 'Update',
  time,
  fieldsV1,
});
const leaf = {};
const containers = (fields: Fields): Fields => ({
  'f:spec': { 'f:containers': { 'k:{"name":"web"}': { '.': leaf, 'f:name': leaf, ...fields } } },
});
const pod = (image: string, managedFields: object[]): KubernetesObject & { spec: object } => ({
  kind: 'Pod',
  metadata: { managedFields },
  spec: { containers: [{ image, name: 'web' }], hostname: 'a' },
});

const created = '2026-01-02T03:04:05Z';
const later = '2026-01-02T03:05:00Z';
const maker = managed('maker', created, {
  'f:spec': { ...containers({ 'f:image': leaf })['f:spec'], 'f:hostname': leaf },
});
const before = pod('nginx:1.29', [maker]);
const after = pod('nginx:1.30', [
  managed('maker', created, { 'f:spec': { 'f:hostname': leaf } }),
  managed('setter', later, containers({ 'f:image': leaf })),
]);

/** Returns the blame lines without timestamps, which depend on the local time zone. */
const blamedLines = (object: KubernetesObject, marked: BlameNode): string[] =>
  formatBlame(object, marked)
    .split('\n')
    .slice(1)
    .map((line) =>
      line.trimStart().replace(/ {2}(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d| {19}) {2}/, ' '),
    );

describe('the field managers of a change', () => {
  it('are those with new managedFields entries', () => {
    expect(writersOf(undefined, before, undefined)).toEqual({ managers: ['maker'], time: created });
    expect(writersOf(before, after, undefined)).toEqual({ managers: ['setter'], time: later });
  });

  it('are those with an entry from the same second if no entry is new', () => {
    expect(writersOf(after, after, '2026-01-02T03:05:00.678Z').managers).toEqual(['setter']);
  });

  it('are unknown if no entry matches', () => {
    const noManagers = { managers: [], time: undefined };
    expect(writersOf(after, after, undefined)).toEqual(noManagers);
    expect(writersOf(after, after, '2026-01-02T03:06:00Z')).toEqual(noManagers);
  });
});

describe('blame', () => {
  const change = { revision: 7, time: later, managers: ['setter'] };

  it('labels its columns', () => {
    expect(formatBlame(after, initialBlame(after, 6))).toMatch(/^REV {2}TIME {17}MANAGER\n/);
  });

  it('keeps the attribution of unchanged lines', () => {
    const first = updateBlame(undefined, undefined, before, {
      revision: 5,
      time: created,
      managers: ['maker'],
    });
    expect(blamedLines(after, updateBlame(first, before, after, change))).toEqual([
      '5 maker    kind: Pod',
      '5 maker    metadata: {}',
      '5 maker    spec:',
      '5 maker      containers:',
      '7 setter     - image: nginx:1.30',
      '5 maker        name: web',
      '5 maker      hostname: a',
      '',
    ]);
  });

  it('shows the field owner and a revision bound for lines older than the history', () => {
    const lines = blamedLines(after, initialBlame(after, 6));
    expect(lines).toContain('≤6 setter     - image: nginx:1.30');
    expect(lines).toContain('≤6 maker    spec:');
    expect(lines).toContain('≤6 maker      hostname: a');
    expect(lines).toContain('≤6 -        kind: Pod');
  });

  it('finds the owner of a list item by all its key fields, or by its value', () => {
    const ports = (keys: string): Fields => ({ 'f:ports': { [`k:${keys}`]: leaf } });
    const managedFields = [
      managed('tcp', created, ports('{"port":53,"protocol":"TCP"}')),
      managed('udp', created, ports('{"port":53,"protocol":"UDP"}')),
      managed('first', created, { 'f:set': { '.': leaf, 'v:"a"': leaf } }),
      managed('second', created, { 'f:set': { 'v:"b"': leaf } }),
    ];
    const object = {
      metadata: { managedFields },
      ports: ['UDP', 'TCP', 'SCTP'].map((protocol) => ({ protocol, port: 53 })),
      set: ['b', 'a'],
    };
    expect(blamedLines(object, initialBlame(object, 6))).toEqual(
      expect.arrayContaining([
        '≤6 udp        protocol: UDP',
        '≤6 tcp        protocol: TCP',
        '≤6 -          protocol: SCTP',
        '≤6 second   - b',
        '≤6 first    - a',
      ]),
    );
  });

  it.each<[string, (name: string) => string, (names: string[]) => object]>([
    ['a keyed list', (name) => `k:{"name":"${name}"}`, (names) => names.map((name) => ({ name }))],
    ['a set', (name) => `v:"${name}"`, (names) => names],
    ['a map', (name) => `f:${name}`, (names) => Object.fromEntries(names.map((name) => [name, 1]))],
  ])('reads the owned fields of %s a constant number of times', (_, elementOf, valueOf) => {
    const names = Array.from({ length: 100 }, (_, index) => `item-${index}`);
    let scans = 0;
    const fields = new Proxy(Object.fromEntries(names.map((name) => [elementOf(name), leaf])), {
      ownKeys(target) {
        scans++;
        return Reflect.ownKeys(target);
      },
    });
    const managedFields = [managed('maker', created, { 'f:spec': fields })];
    const object = { metadata: { managedFields }, spec: valueOf(names) };
    const node = updateBlame(initialBlame(object, 6), object, object, change);
    const items = [...node.members.get('spec')!.members.values()];
    expect(items.map(({ lastChange }) => lastChange.manager)).toEqual(names.map(() => 'maker'));
    expect(scans).toBeLessThan(10);
  });
});

describe('log', () => {
  const change = { revision: 7, time: undefined, managers: ['setter'], user: 'alice' };

  it('prints each changed field', () => {
    expect(formatLogEntry({ ...change, verb: 'updated', before, after })).toMatch(
      /^revision 7 +updated by alice with setter\n {4}spec\.containers\[web\]\.image: "nginx:1\.29" → "nginx:1\.30"\n$/,
    );
  });

  it('redacts Secret data', () => {
    const secret = (value: string) => ({ kind: 'Secret', metadata: {}, data: { key: value } });
    const text = formatLogEntry({
      ...change,
      verb: 'updated',
      before: secret('b2xk'),
      after: secret('bmV3'),
    });
    expect(text).toContain('data.key');
    expect(text).not.toMatch(/b2xk|bmV3/);
  });
});
