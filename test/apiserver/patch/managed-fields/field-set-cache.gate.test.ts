// Tests the cache of field sets for new objects, which is keyed by object shape. Results must not
// depend on earlier objects.
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import type {
  Json,
  JsonObject,
  KubeObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Type } from '../../../../apiserver/apimachinery/compiled-type.ts';
import { getCreatedFields } from '../../../../apiserver/patch/managed-fields/field-set-cache.ts';
import { newFields } from '../../../../apiserver/patch/managed-fields/new-fields.ts';
import { stripUnownedFields } from '../../../../apiserver/patch/managed-fields/ownership.ts';
import { customType, podType } from '../kubernetes-types.ts';
import { range, mapOf } from '../sizes.ts';
import { topologies } from './topologies.ts';

const scalars = fc.constantFrom<Json>('a', 'b', 1, true, null);
const { any } = fc.letrec<{ any: Json }>((tie) => ({
  any: fc.oneof(
    { maxDepth: 5 },
    { weight: 2, arbitrary: scalars },
    fc.array(tie('any'), { maxLength: 2 }),
    fc.dictionary(
      fc.constantFrom('name', 'containers', 'ports', 'containerPort', 'env', 'labels', 'other'),
      tie('any'),
      { maxKeys: 3, noNullPrototype: true },
    ),
  ),
}));

/** Returns a value of the same shape with different scalars. */
function varied(value: Json, next: () => Json): Json {
  if (Array.isArray(value)) return value.map((item) => varied(item, next));
  if (typeof value !== 'object' || value === null) return next();
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, varied(member ?? null, next)]),
  );
}

const types: readonly (readonly [string, Type])[] = [
  ['a Pod', podType],
  ['a custom resource', customType({ type: 'object' })],
];

it.each(types)('the cached field set of %s equals the computed one', async (_, type) => {
  const fieldsOf = (object: KubeObject): string =>
    JSON.stringify(getCreatedFields({ live: undefined, type, manager: '', now: '' }, object));
  const expected = (object: JsonObject): string =>
    JSON.stringify(stripUnownedFields(newFields(type, object)));
  await fc.assert(
    fc.property(
      any,
      any,
      fc.array(scalars, { minLength: 9, maxLength: 9 }),
      (spec, labels, pool) => {
        let at = 0;
        const next = (): Json => pool[at++ % pool.length] ?? null;
        // Safe because the test covers arbitrary shapes.
        const object = { apiVersion: 'v1', kind: 'K', metadata: { labels }, spec } as KubeObject;
        const other = varied(object, next) as KubeObject; // Safe because the shape is unchanged.
        for (const one of [object, other, object]) expect(fieldsOf(one)).toBe(expected(one));
      },
    ),
    { numRuns: 1_000 },
  );
});

it('objects that differ only in an item of a set have their own cached field sets', () => {
  for (const finalizer of ['a', 'b']) {
    const object = { apiVersion: 'v1', kind: 'Pod', metadata: { finalizers: [finalizer] } };
    const fields = getCreatedFields({ type: podType, manager: '', now: '' }, object);
    expect(getCreatedFields({ type: podType, manager: '', now: '' }, object)).toBe(fields);
    expect(Object.keys(fields['f:metadata']['f:finalizers'])).toEqual(['.', `v:"${finalizer}"`]);
  }
});

it('does not cache the field set of an object with a large key', () => {
  const labelled = (key: string): unknown =>
    getCreatedFields(
      { live: undefined, type: podType, manager: '', now: '' },
      { apiVersion: 'v1', kind: 'Pod', metadata: { labels: { [key]: 'x' } }, spec: {} },
    );
  expect(labelled('app')).toBe(labelled('app'));
  const long = 'x'.repeat(100_000);
  expect(labelled(long)).not.toBe(labelled(long));
});

// A WeakRef cannot refer to a string, so a process that does nothing else measures its heap.
it('does not retain the request body of which a cached name is a slice', () => {
  const urlOf = (path: string) => import.meta.resolve(`../../../../${path}.ts`);
  const program = `
    import { parseJson } from '${urlOf('apiserver/apimachinery/json/json')}';
    import { getCreatedFields } from '${urlOf('apiserver/patch/managed-fields/field-set-cache')}';
    import { podType } from '${urlOf('test/apiserver/patch/kubernetes-types')}';
    const bodyBytes = 4_000_000;
    function create(name) {
      // JSON.parse would copy the name. A duplicate key selects the parser that slices.
      const body = ' '.repeat(bodyBytes) + '{"containers":[{"name":"","name":"' + name + '"}]}';
      const spec = parseJson(body, { onDuplicate: () => undefined });
      getCreatedFields({ type: podType }, { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec });
    }
    const measureHeap = () => (gc(), process.memoryUsage().heapUsed);
    create('a');
    const before = measureHeap();
    for (let at = 0; at < 8; at++) create('a-container-with-a-long-name-' + at);
    console.log(Math.round((measureHeap() - before) / bodyBytes));`;
  const flags = ['--expose-gc', '--input-type=module', '--eval', program];
  const retainedBodies = Number.parseInt(
    execFileSync(process.execPath, flags, { encoding: 'utf8' }),
  );
  expect(retainedBodies).toBeLessThan(2);
});

it('getCreatedFields reuses the last eight small results that have the same filters', () => {
  const type = { ...topologies };
  const get = (size, filters) =>
    getCreatedFields({ type, ...filters }, { metadata: {}, map: mapOf(size) });
  const first = get(1);
  expect([get(1, { ignoreFields: ['map'] }), get(1, { onlyFields: ['set'] })]).toEqual([{}, {}]);
  expect(get(500)).not.toBe(get(500));
  for (const index of range(5)) get(2 + index);
  expect(get(1)).toBe(first);
  get(7);
  expect(get(1)).not.toBe(first);
});
