import * as fc from 'fast-check';
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { runToCompletion } from '../../../apiserver/apimachinery/incremental.ts';
import * as steps from '../../../apiserver/patch/merge-patch.ts';
import { statusOf } from './kubernetes-types.ts';
import { countYields, mapOf } from './sizes.ts';

const applyMergePatch = (target: Json, patch: Json): Json =>
  runToCompletion(steps.applyMergePatch(target, patch));
const mergeValue = (target: Json, patch: Json): Json =>
  runToCompletion(steps.mergeValue(target, patch));

// RFC 7386 appendix A.
const cases: readonly (readonly [Json, Json, Json])[] = [
  [{ a: 'b' }, { a: 'c' }, { a: 'c' }],
  [{ a: 'b' }, { b: 'c' }, { a: 'b', b: 'c' }],
  [{ a: 'b' }, { a: null }, {}],
  [{ a: 'b', b: 'c' }, { a: null }, { b: 'c' }],
  [{ a: ['b'] }, { a: 'c' }, { a: 'c' }],
  [{ a: 'c' }, { a: ['b'] }, { a: ['b'] }],
  [{ a: { b: 'c' } }, { a: { b: 'd', c: null } }, { a: { b: 'd' } }],
  [{ a: [{ b: 'c' }] }, { a: [1] }, { a: [1] }],
  [
    ['a', 'b'],
    ['c', 'd'],
    ['c', 'd'],
  ],
  [{ a: 'b' }, ['c'], ['c']],
  [{ a: 'foo' }, null, null],
  [{ a: 'foo' }, 'bar', 'bar'],
  [{ e: null }, { a: 1 }, { e: null, a: 1 }],
  [[1, 2], { a: 'b', c: null }, { a: 'b' }],
  [{}, { a: { bb: { ccc: null } } }, { a: { bb: {} } }],
];

// JSON has no undefined and no -0.
const json = fc.jsonValue().map((value) => JSON.parse(JSON.stringify(value)) as Json);

describe('a merge patch', () => {
  for (const [target, patch, result] of cases) {
    it(`produces ${JSON.stringify(result)} from ${JSON.stringify(target)} with ${JSON.stringify(patch)}`, () => {
      expect(mergeValue(target, patch)).toEqual(result);
    });
  }

  it('is idempotent and does not mutate its arguments', async () => {
    await fc.assert(
      fc.property(json, json, (target, patch) => {
        const before = structuredClone([target, patch]);
        const once = mergeValue(target, patch);
        expect(mergeValue(once, patch)).toEqual(once);
        expect([target, patch]).toEqual(before);
      }),
    );
  });

  it('must be an object or an array', () => {
    expect(statusOf(() => applyMergePatch({}, 'text'))).toMatchObject({
      code: 400,
      message: 'Invalid JSON Patch',
    });
  });

  it('treats inherited property names as ordinary keys', () => {
    expect(applyMergePatch({}, { toString: { a: 1 } })).toEqual({ toString: { a: 1 } });
  });
});

it('a merge patch yields once for each 1,000 properties at any depth', () => {
  expect(countYields(steps.applyMergePatch({}, { a: mapOf(1500), b: mapOf(600) }))).toBe(2);
});

it('a merge patch ignores undefined properties, and cannot be null', () => {
  expect(applyMergePatch({ a: 1 }, { a: undefined })).toEqual({ a: 1 });
  expect(() => applyMergePatch({}, null)).toThrow('Invalid JSON Patch');
});

it('dropNullsInLists keeps the nulls that delete a property', () => {
  const patch = { a: null, b: { c: null, d: [null, { e: null, f: { g: null, h: 'i' } }] } };
  steps.dropNullsInLists(patch);
  expect(patch).toEqual({ a: null, b: { c: null, d: [null, { f: { h: 'i' } }] } });
});
