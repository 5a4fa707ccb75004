import { anything } from '../../../apiserver/apimachinery/compiled-type.ts';
import type { Json, JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Type } from '../../../apiserver/apimachinery/compiled-type.ts';
import { applyStrategicMergePatch } from '../../../apiserver/patch/strategic-merge.ts';
import { deploymentType, podType, serviceType, statusOf, typeNamed } from './kubernetes-types.ts';
import { runToCompletion } from './script.ts';
import { countYields, range, mapOf } from './sizes.ts';

const patched = (type: Type, target: JsonObject, patch: JsonObject): JsonObject =>
  runToCompletion(applyStrategicMergePatch(target, patch, type));

const pod = (spec: JsonObject): JsonObject => ({ spec });

describe('a strategic merge patch', () => {
  it('merges containers by name and appends new ones after those it names', () => {
    const target = pod({ containers: [{ name: 'a', image: '1', tty: true }, { name: 'b' }] });
    const patch = pod({
      containers: [
        { name: 'c', image: '3' },
        { name: 'a', image: '2' },
      ],
    });
    expect(patched(podType, target, patch)).toEqual(
      pod({
        containers: [
          { name: 'c', image: '3' },
          { name: 'a', image: '2', tty: true },
          { name: 'b' },
        ],
      }),
    );
  });

  it('replaces a list without a merge key', () => {
    const type = typeNamed('io.k8s.api.core.v1.LimitRange');
    const target = { spec: { limits: [{ type: 'Pod' }, { type: 'Container' }] } };
    const patch = { spec: { limits: [{ type: 'PersistentVolumeClaim' }] } };
    expect(patched(type, target, patch)).toEqual(patch);
  });

  it('deletes an item by its key', () => {
    const target = pod({ containers: [{ name: 'a' }, { name: 'b' }] });
    const patch = pod({ containers: [{ name: 'a', $patch: 'delete' }] });
    expect(patched(podType, target, patch)).toEqual(pod({ containers: [{ name: 'b' }] }));
  });

  it('replaces a merging list on $patch: replace', () => {
    const target = pod({ containers: [{ name: 'a' }, { name: 'b' }] });
    const patch = pod({ containers: [{ name: 'c' }, { $patch: 'replace' }] });
    expect(patched(podType, target, patch)).toEqual(pod({ containers: [{ name: 'c' }] }));
  });

  it('replaces a map on $patch: replace, and empties it on $patch: delete', () => {
    const target = { metadata: { labels: { a: '1' }, annotations: { b: '2' } } };
    const patch = {
      metadata: { labels: { $patch: 'replace', c: '3' }, annotations: { $patch: 'delete' } },
    };
    expect(patched(podType, target, patch)).toEqual({
      metadata: { labels: { c: '3' }, annotations: {} },
    });
  });

  it('merges a list of scalars and deletes from it', () => {
    const target = { metadata: { finalizers: ['a', 'b', 'c'] } };
    expect(patched(podType, target, { metadata: { finalizers: ['d'] } })).toEqual({
      metadata: { finalizers: ['d', 'a', 'b', 'c'] },
    });
    const patch = { metadata: { '$deleteFromPrimitiveList/finalizers': ['b'] } };
    expect(patched(podType, target, patch)).toEqual({ metadata: { finalizers: ['a', 'c'] } });
  });

  it('orders as $setElementOrder says and keeps the others between their old neighbours', () => {
    const target = pod({ containers: [{ name: 'a' }, { name: 'x' }, { name: 'b' }] });
    const patch = pod({
      '$setElementOrder/containers': [{ name: 'b' }, { name: 'a' }],
      containers: [{ name: 'b', image: '2' }],
    });
    expect(patched(podType, target, patch)).toEqual(
      pod({ containers: [{ name: 'x' }, { name: 'b', image: '2' }, { name: 'a' }] }),
    );
  });

  it('orders a list it does not otherwise change', () => {
    const target = { metadata: { finalizers: ['a', 'b'] } };
    const patch = { metadata: { '$setElementOrder/finalizers': ['b', 'a'] } };
    expect(patched(podType, target, patch)).toEqual({ metadata: { finalizers: ['b', 'a'] } });
  });

  it('drops the defaulted rollingUpdate when kubectl switches the strategy', () => {
    const target = {
      spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%' } } },
    };
    const patch = { spec: { strategy: { $retainKeys: ['type'], type: 'Recreate' } } };
    expect(patched(deploymentType, target, patch)).toEqual({
      spec: { strategy: { type: 'Recreate' } },
    });
  });

  it('switches the source of a volume with $retainKeys', () => {
    const target = pod({ volumes: [{ name: 'v', emptyDir: {} }] });
    const patch = pod({
      '$setElementOrder/volumes': [{ name: 'v' }],
      volumes: [{ $retainKeys: ['name', 'hostPath'], name: 'v', hostPath: { path: '/x' } }],
    });
    expect(patched(podType, target, patch)).toEqual(
      pod({ volumes: [{ name: 'v', hostPath: { path: '/x' } }] }),
    );
  });

  it('carries out a three-way apply of a Service', () => {
    const target = {
      metadata: { labels: { app: 'x' } },
      spec: {
        clusterIP: '10.0.0.1',
        ports: [
          { name: 'http', port: 80, protocol: 'TCP', targetPort: 80 },
          { name: 'https', port: 443, protocol: 'TCP', targetPort: 443 },
        ],
        selector: { app: 'x' },
      },
    };
    const patch = {
      metadata: { labels: { app: null, tier: 'web' } },
      spec: {
        '$setElementOrder/ports': [{ port: 443 }],
        ports: [
          { port: 443, targetPort: 8443 },
          { $patch: 'delete', port: 80 },
        ],
      },
    };
    expect(patched(serviceType, target, patch)).toEqual({
      metadata: { labels: { tier: 'web' } },
      spec: {
        clusterIP: '10.0.0.1',
        ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: 8443 }],
        selector: { app: 'x' },
      },
    });
  });

  it('removes fields set to null, including inside new values', () => {
    const target = { spec: { nodeName: 'n' } };
    const patch = { spec: { nodeName: null, securityContext: { runAsUser: null, runAsGroup: 1 } } };
    expect(patched(podType, target, patch)).toEqual({
      spec: { securityContext: { runAsGroup: 1 } },
    });
  });

  it('leaves target and patch as they were', () => {
    const target = pod({ containers: [{ name: 'a' }, { name: 'b' }] });
    const patch = pod({ containers: [{ name: 'a', $patch: 'delete' }], nodeName: null });
    const before = structuredClone([target, patch]);
    patched(podType, target, patch);
    expect([target, patch]).toEqual(before);
  });

  it('keeps int64 values exact', () => {
    const target = { spec: { activeDeadlineSeconds: 9223372036854775806n } };
    const patch = { spec: { priority: 1 } };
    expect(patched(podType, target, patch)).toEqual({
      spec: { activeDeadlineSeconds: 9223372036854775806n, priority: 1 },
    });
  });

  it('rejects a string in place of a map', () => {
    const target = { metadata: { labels: { a: '1' } } };
    expect(statusOf(() => patched(podType, target, { metadata: { labels: 'invalid' } }))).toEqual({
      code: 422,
      reason: 'Invalid',
      message:
        ' "" is invalid: patch: Invalid value: "map[metadata:map[labels:invalid]]": cannot restore map from string',
    });
  });

  it('accepts quantities and int-or-string values as numbers or strings', () => {
    const patch = pod({ containers: [{ name: 'a', resources: { limits: { cpu: 1 } } }] });
    expect(patched(podType, {}, patch)).toEqual(patch);
    const probe = { spec: { ports: [{ port: 80, targetPort: 'http' }] } };
    expect(patched(serviceType, {}, probe)).toEqual(probe);
  });

  it('names the item without its merge key', () => {
    const target = pod({ containers: [{ name: 'a' }] });
    const run = (): unknown => patched(podType, target, pod({ containers: [{ image: 'x' }] }));
    expect(statusOf(run)).toEqual({
      code: 500,
      reason: '',
      message: 'map: map[image:x] does not contain declared merge key: name',
    });
  });

  const targetOfAll = {
    metadata: { labels: { a: '1' }, finalizers: ['a'] },
    spec: { containers: [{ name: 'a' }], nodeName: 'n' },
  };
  const inOrder = (order: Json, ...containers: Json[]): JsonObject =>
    pod({ '$setElementOrder/containers': order, containers });
  const noList = 'expected a []interface {}, but received a';
  const noMatch = "doesn't match $setElementOrder list:\n";
  it.each<[code: number, message: string, patch: JsonObject]>([
    [400, 'invalid patch format of retainKeys', { metadata: { $retainKeys: 'labels' } }],
    [400, 'invalid patch format of retainKeys', { metadata: { $retainKeys: [], labels: {} } }],
    [400, 'invalid patch format of primitive list', { $deleteFromPrimitiveList: [] }],
    [400, 'invalid patch format of setElementOrder list', { $setElementOrder: [] }],
    [500, 'unknown patch type: spam in map: map[$patch:spam]', { spec: { $patch: 'spam' } }],
    [500, 'unknown patch type: %!s(int64=5) in map: map[$patch:5]', { spec: { $patch: 5 } }],
    [
      500,
      'unknown patch type: x in map: map[$patch:x name:b]',
      pod({ containers: [{ $patch: 'x', name: 'b' }] }),
    ],
    [
      500,
      'merging lists cannot yet be specified in the patch',
      pod({ containers: [{ $patch: 'merge', name: 'b' }] }),
    ],
    [500, `${noList} string`, pod({ '$setElementOrder/containers': 'a' })],
    [500, `${noList} %!s(<nil>)`, pod({ '$setElementOrder/containers': [], containers: null })],
    [500, `${noList} map[string]interface {}`, { '$setElementOrder/spec': [] }],
    [
      500,
      'unable to find api field in struct PodSpec for the json field "x"',
      pod({ '$setElementOrder/x': [] }),
    ],
    [
      500,
      'value for key 1 is not a map',
      pod({ '$setElementOrder/containers': [{ name: 'a' }, 5] }),
    ],
    [500, 'expected a map[string]interface {}, but received a int64', inOrder([{ name: 'a' }], 5)],
    [
      500,
      `The order in patch list:\n[map[name:a] map[name:b]]\n ${noMatch}[map[name:b] map[name:a]]\n`,
      inOrder([{ name: 'b' }, { name: 'a' }], { name: 'a' }, { name: 'b' }),
    ],
    [
      500,
      `The order in patch list:\n[map[name:b]]\n ${noMatch}[map[name:a]]\n`,
      inOrder([{ name: 'a' }], { name: 'b' }),
    ],
    [
      500,
      'list element types are not identical: [[map[name:a]] [x <nil>]]',
      pod({ containers: ['x', null] }),
    ],
    [500, 'list element types are not identical: [[a] [5]]', { metadata: { finalizers: [5] } }],
  ])('returns %i: %s', (code, message, patch) => {
    const status = statusOf(() => patched(podType, targetOfAll, patch));
    expect([status.code, status.message]).toEqual([code, message]);
  });

  it('validates $setElementOrder before merging', () => {
    const patch = { metadata: { $patch: 'spam' }, spec: {}, '$setElementOrder/spec': [] };
    expect(statusOf(() => patched(podType, targetOfAll, patch)).message).toContain(noList);
  });

  it('keeps nulls inside a replaced map or list', () => {
    const target = { metadata: { labels: { a: '1' } }, spec: { tolerations: [{ key: 'a' }] } };
    const patch = {
      metadata: { labels: { $patch: 'replace', b: null } },
      spec: { tolerations: [{ key: 'b', value: null }] },
    };
    expect(patched(podType, target, patch)).toEqual({
      metadata: { labels: { b: null } },
      spec: { tolerations: [{ key: 'b', value: null }] },
    });
  });

  it('strips directives from new values', () => {
    const container = { name: 'b', securityContext: { $patch: 'delete' }, args: [{ $patch: 'x' }] };
    expect(patched(podType, pod({}), pod({ containers: [container] }))).toEqual(
      pod({ containers: [{ name: 'b', args: [] }] }),
    );
  });

  it('applies $deleteFromPrimitiveList to a new list', () => {
    const metadata = { finalizers: ['a', 'b'], '$deleteFromPrimitiveList/finalizers': ['b'] };
    expect(patched(podType, { metadata: {} }, { metadata })).toEqual({
      metadata: { finalizers: ['a'] },
    });
  });

  it('takes a new item of a list as it is', () => {
    const added = { name: 'b', env: [{ name: 'A', value: '1', $patch: 'merge' }] };
    const before = pod({ containers: [{ name: 'a' }] });
    expect(patched(podType, before, pod({ containers: [added] }))).toEqual(
      pod({ containers: [added, { name: 'a' }] }),
    );
  });

  it('changes the first of several items with one key, and deletes all of them', () => {
    const dns = [{ port: 53, protocol: 'UDP' }, { port: 80 }, { port: 53, protocol: 'TCP' }];
    const change = (ports: Json): JsonObject =>
      patched(serviceType, { spec: { ports: dns } }, { spec: { ports } });
    expect(change([{ port: 53, name: 'dns' }])).toEqual({
      spec: {
        ports: [
          { port: 53, protocol: 'UDP', name: 'dns' },
          { port: 53, protocol: 'TCP' },
          { port: 80 },
        ],
      },
    });
    expect(change([{ port: 53, $patch: 'delete' }])).toEqual({ spec: { ports: [{ port: 80 }] } });
  });

  it('distinguishes merge keys by type', () => {
    const target = { spec: { ports: [{ port: 80 }] } };
    const patch = { spec: { ports: [{ port: '80', $patch: 'delete' }] } };
    expect(patched(serviceType, target, patch)).toEqual(target);
  });

  // Results recorded from kube-apiserver. The columns are the original list, the patch items, the
  // deleted items, $setElementOrder and the result.
  it.each([
    ['ab', 'c', '', undefined, 'cab'],
    ['abc', 'ec', 'b', undefined, 'eac'],
    ['abc', 'ec', '', 'ec', 'eabc'],
    ['abc', '', '', 'dc', 'abc'],
    ['abc', 'e', '', 'ecb', 'eacb'],
    ['abc', 'e', '', 'cea', 'bcea'],
    ['abc', 'ec', 'b', 'ec', 'aec'],
    ['abcd', 'ec', 'b', 'ec', 'adec'],
    ['abcd', 'ec', 'x', 'ec', 'eabcd'],
    ['abc', 'efc', 'b', 'efc', 'aefc'],
    ['abc', 'b', 'b', undefined, 'bac'],
    ['abc', 'ee', '', undefined, 'eabc'],
  ])('orders %s with %s without %s by %s as %s', (before, items, deleted, order, after) => {
    const named = (names: string): JsonObject[] => Array.from(names, (name) => ({ name }));
    const deletions = named(deleted).map((item): JsonObject => ({ ...item, $patch: 'delete' }));
    const patch = pod({
      containers: [...named(items), ...deletions],
      ...(order === undefined ? {} : { '$setElementOrder/containers': named(order) }),
    });
    expect(patched(podType, pod({ containers: named(before) }), patch)).toEqual(
      pod({ containers: named(after) }),
    );
  });

  it('deletes any number of items in one pass over the list', () => {
    const names = Array.from({ length: 60_000 }, (_, index) => `V${index}`);
    const target = pod({ containers: [{ name: 'a', env: names.map((name) => ({ name })) }] });
    const env = names.slice(1).map((name) => ({ $patch: 'delete', name }));
    expect(patched(podType, target, pod({ containers: [{ name: 'a', env }] }))).toEqual(
      pod({ containers: [{ name: 'a', env: [{ name: 'V0' }] }] }),
    );
  });

  it('yields repeatedly while processing long lists', () => {
    const finalizers = Array.from({ length: 50_000 }, (_, index) => `${index}`);
    const target = { metadata: { finalizers: finalizers.slice(25_000) } };
    const patch = { metadata: { finalizers, '$setElementOrder/finalizers': finalizers } };
    const steps = applyStrategicMergePatch(target, patch, podType);
    let pausesCount = 0;
    while (steps.next().done !== true) pausesCount++;
    // Each of the five passes over the list yields after every 1,000 items.
    expect(pausesCount).toBeGreaterThan(250);
  });

  it('allows repeated changes to an item, but limits them for a large item', () => {
    const changes = Array.from({ length: 100 }, (_, index) => ({ name: 'a', image: `${index}` }));
    const change = pod({ containers: changes });
    expect(patched(podType, pod({ containers: [{ name: 'a' }] }), change)).toEqual(
      pod({ containers: [{ name: 'a', image: '99' }] }),
    );
    const env = Array.from({ length: 1000 }, (_, index) => ({ name: `V${index}` }));
    const large = pod({ containers: [{ name: 'a', env }] });
    expect(statusOf(() => patched(podType, large, change))).toEqual({
      code: 413,
      reason: 'RequestEntityTooLarge',
      message:
        'Request entity too large: the patch changes the same items of a list too often: more than 50000 fields',
    });
  });
});

describe('the work of a strategic merge patch', () => {
  const run = (target, patch, type = anything) => applyStrategicMergePatch(target, patch, type);

  it.each([
    ['999 fields', mapOf(999), 0],
    ['1,000 fields, which are parsed and then merged', mapOf(1000), 2],
    ['1,001 fields, which also end each stage', mapOf(1001), 4],
    ['a new map', { a: mapOf(2500) }, 3],
    ['a new list', { a: range(2500) }, 3],
  ])('is split for %s', (_, patch, count) => {
    expect(countYields(run({}, patch))).toBe(count);
  });

  it('counts the items of several lists together', () => {
    const env = range(300).map((index) => ({ name: `e${index}` }));
    const withEnv = (env) => ({
      spec: { containers: range(4).map((it) => ({ name: `c${it}`, env })) },
    });
    // The merge of 1,200 items takes two steps, and the type check visits twice as many values.
    expect(countYields(run(withEnv([]), withEnv(env), podType))).toBe(4);
  });

  it('is limited to 50,000 fields in items that the patch repeats', () => {
    const container = { name: 'a', image: null, args: range(4997).map(String) };
    const repeat = (count) => {
      const containers = range(1 + count).map(() => ({ name: 'a' }));
      return runToCompletion(
        run({ spec: { containers: [container] } }, { spec: { containers } }, podType),
      );
    };
    expect(repeat(10).spec.containers).toHaveLength(1);
    expect(() => repeat(11)).toThrow('more than 50000 fields');
  });

  it.each([
    [{ a: null, b: undefined }, { b: [1] }],
    [
      { a: { x: { $patch: 'delete' } }, c: [{ $patch: 'delete' }] },
      { a: {}, b: [1], c: [] },
    ],
    [
      { '$deleteFromPrimitiveList/a': [1], b: 2 },
      { a: 1, b: 2 },
    ],
    [{ $retainKeys: ['a'], '$deleteFromPrimitiveList/b': [1] }, { a: 1 }],
  ])('leaves no undefined value for %j', (patch, expected) => {
    expect(runToCompletion(run({ a: 1, b: [1] }, patch))).toStrictEqual(expected);
  });
});

it.each([
  [{ $retainKeys: ['a'], a: 1, b: 1 }, 'invalid patch format of retainKeys'],
  [{ hostname: { '$setElementOrder/b': [] } }, 'unable to find api field'],
  [{ hostname: { a: {} } }, 'unrecognized type: string'],
])('the patch %j of a Pod with a map in place of a string is rejected', (spec, message) => {
  const steps = applyStrategicMergePatch({ spec: { hostname: { a: {} } } }, { spec }, podType);
  expect(() => runToCompletion(steps)).toThrow(message);
});
