import * as fc from 'fast-check';
import { describeSet } from '../script.ts';
import {
  difference,
  equalSets,
  hasPath,
  insertPath,
  intersection,
  isEmpty,
  recursiveDifference,
  restrict,
  fieldSetFromPaths,
  union,
  type FieldSet,
  type MutableFieldSet,
  type Path,
  emptySet,
} from '../../../../apiserver/patch/managed-fields/field-set.ts';
import {
  keyElement,
  valueElement,
} from '../../../../apiserver/patch/managed-fields/path-element.ts';
import { parseFieldsV1, toFieldsV1 } from '../../../../apiserver/patch/managed-fields/fields-v1.ts';
import { mapOf } from '../sizes.ts';

const element = fc.oneof(
  fc.constantFrom('a', 'b', 'c').map((name) => `f:${name}`),
  fc.constantFrom(1, 10, 2, 'x').map((port) => keyElement({ port, protocol: 'TCP' })),
  fc.constantFrom(1, 10, 2, 'x', true, '<').map(valueElement),
  fc.constantFrom('i:0', 'i:10', 'i:2'),
);
const paths = fc.array(fc.array(element, { minLength: 1, maxLength: 4 }), { maxLength: 12 });
const setOf = (all: readonly Path[]): FieldSet => {
  const set: MutableFieldSet = {};
  for (const path of all) insertPath(set, path);
  return set;
};
const sets = paths.map(setOf);

describe('a field set', () => {
  it('has exactly the paths put into it', async () => {
    await fc.assert(
      fc.property(paths, paths, (inside, others) => {
        const set = setOf(inside);
        const texts = new Set(inside.map((path) => path.join('/')));
        for (const path of [...inside, ...others])
          expect(hasPath(set, path)).toBe(texts.has(path.join('/')));
      }),
    );
  });

  it('round-trips through FieldsV1', async () => {
    await fc.assert(
      fc.property(sets, (set) => {
        const wire = toFieldsV1(set);
        expect(equalSets(parseFieldsV1(wire), set)).toBe(true);
        expect(JSON.stringify(toFieldsV1(parseFieldsV1(wire)))).toBe(JSON.stringify(wire));
      }),
    );
  });

  it('obeys the laws of sets', async () => {
    await fc.assert(
      fc.property(sets, sets, paths, (a, b, probes) => {
        for (const path of probes) {
          expect(hasPath(union(a, b), path)).toBe(hasPath(a, path) || hasPath(b, path));
          expect(hasPath(intersection(a, b), path)).toBe(hasPath(a, path) && hasPath(b, path));
          expect(hasPath(difference(a, b), path)).toBe(hasPath(a, path) && !hasPath(b, path));
        }
        expect(equalSets(union(a, b), union(b, a))).toBe(true);
        expect(equalSets(union(difference(a, b), intersection(a, b)), a)).toBe(true);
        expect(isEmpty(difference(a, a))).toBe(true);
      }),
    );
  });

  it('includes descendants in recursiveDifference and restrict', () => {
    const set = fieldSetFromPaths(['spec.a', 'spec.b.c', 'status.d']);
    expect(describeSet(recursiveDifference(set, fieldSetFromPaths(['spec.b', 'status'])))).toBe(
      '.spec.a',
    );
    expect(describeSet(restrict(set, fieldSetFromPaths(['status'])))).toBe('.status.d');
  });

  it('serializes elements in the order and format of kube-apiserver', () => {
    const set = setOf([
      [valueElement('b')],
      [keyElement({ protocol: 'TCP', port: 443 })],
      [keyElement({ port: 80, protocol: 'TCP' })],
      ['f:b', 'f:c'],
      ['f:b'],
      ['f:a'],
      [valueElement('<a>')],
    ]);
    expect(JSON.stringify(toFieldsV1(set))).toBe(
      String.raw`{"f:a":{},"f:b":{".":{},"f:c":{}},"k:{\"port\":80,\"protocol\":\"TCP\"}":{},"k:{\"port\":443,\"protocol\":\"TCP\"}":{},"v:\"\\u003ca\\u003e\"":{},"v:\"b\"":{}}`,
    );
  });

  it('normalizes keys, skips unknown element types and rejects malformed input', () => {
    const read = parseFieldsV1({ 'k:{ "b": 1, "a": 2 }': {}, 'x:future': {} });
    expect(describeSet(read)).toBe('[a=2,b=1]');
    for (const bad of [{ f: {} }, { 'k:nonsense': {} }, { 'i:x': {} }, { 'f:a': 'b' }, 'text'])
      expect(() => parseFieldsV1(bad)).toThrow();
  });
});

describe('the operations on small sets', () => {
  const parse = (text) => structuredClone(fieldSetFromPaths(text.split(' ').filter(Boolean)));
  const samples = ['', 'a', 'b', 'a.b', 'a a.b', 'a.b a.c', 'a a.c b'];
  const isBelow = (path, other) => `${path}.`.startsWith(`${other}.`);

  it.each([
    ['difference', difference, (path, others) => !others.includes(path)],
    ['intersection', intersection, (path, others) => others.includes(path)],
    [
      'recursiveDifference',
      recursiveDifference,
      (path, others) => !others.some((it) => isBelow(path, it)),
    ],
    [
      'restrict',
      restrict,
      (path, others) => others.some((it) => isBelow(path, it) || isBelow(it, path)),
    ],
  ])('%s filters the paths, and returns its input if it keeps all', (_, operation, keeps) => {
    for (const a of samples.slice(1))
      for (const b of samples) {
        const kept = a
          .split(' ')
          .filter((path) => keeps(path, b.split(' ')))
          .join(' ');
        const input = parse(a);
        const result = operation(input, parse(b));
        expect([a, b, result, result === input]).toEqual([a, b, parse(kept), kept === a]);
      }
  });

  it.each(samples)('union and equalSets agree with the paths of %j', (a) => {
    const set = parse(a);
    expect(union(set, set)).toBe(set);
    expect([equalSets(set, set), hasPath(set, []), hasPath(set, ['f:x', 'f:y'])]).toEqual([
      true,
      false,
      false,
    ]);
    for (const b of samples)
      expect([union(set, parse(b)), equalSets(set, parse(b))]).toEqual([
        parse(`${a} ${b}`),
        a === b,
      ]);
  });

  it.each([
    [100, 2],
    [101, 1],
  ])('two calls of isEmpty list %i keys %i times', (size, count) => {
    const ownKeys = jest.fn(Reflect.ownKeys);
    const set = new Proxy(mapOf(size, emptySet), { ownKeys });
    expect([isEmpty(set), isEmpty(set), ownKeys.mock.calls.length]).toEqual([false, false, count]);
  });
});
