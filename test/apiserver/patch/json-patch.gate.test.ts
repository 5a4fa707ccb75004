import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import * as jsonPatch from '../../../apiserver/patch/json-patch.ts';
import { findLocation } from '../../../apiserver/patch/json-pointer.ts';
import { statusOf } from './kubernetes-types.ts';
import { runToCompletion, catchApiError } from './script.ts';
import { countYields, nest, range } from './sizes.ts';

const { maxJsonPatchOperations: maxOperations } = jsonPatch;
const applyJsonPatch = (document: Json, patch: Json): Json =>
  runToCompletion(jsonPatch.applyJsonPatch(document, patch));

interface PatchCase {
  readonly name: string;
  readonly document: Json;
  readonly patch: Json;
  /** Undefined if the patch must fail. */
  readonly result?: Json;
}

// The cases of RFC 6902 appendix A that kube-apiserver follows, and those where it differs.
const cases: readonly PatchCase[] = [
  {
    name: 'A.1 adds an object member',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/baz', value: 'qux' }],
    result: { baz: 'qux', foo: 'bar' },
  },
  {
    name: 'A.2 adds an array element',
    document: { foo: ['bar', 'baz'] },
    patch: [{ op: 'add', path: '/foo/1', value: 'qux' }],
    result: { foo: ['bar', 'qux', 'baz'] },
  },
  {
    name: 'A.3 removes an object member',
    document: { baz: 'qux', foo: 'bar' },
    patch: [{ op: 'remove', path: '/baz' }],
    result: { foo: 'bar' },
  },
  {
    name: 'A.4 removes an array element',
    document: { foo: ['bar', 'qux', 'baz'] },
    patch: [{ op: 'remove', path: '/foo/1' }],
    result: { foo: ['bar', 'baz'] },
  },
  {
    name: 'A.5 replaces a value',
    document: { baz: 'qux', foo: 'bar' },
    patch: [{ op: 'replace', path: '/baz', value: 'boo' }],
    result: { baz: 'boo', foo: 'bar' },
  },
  {
    name: 'A.6 moves a value',
    document: { foo: { bar: 'baz', waldo: 'fred' }, qux: { corge: 'grault' } },
    patch: [{ op: 'move', from: '/foo/waldo', path: '/qux/thud' }],
    result: { foo: { bar: 'baz' }, qux: { corge: 'grault', thud: 'fred' } },
  },
  {
    name: 'A.7 moves an array element',
    document: { foo: ['all', 'grass', 'cows', 'eat'] },
    patch: [{ op: 'move', from: '/foo/1', path: '/foo/3' }],
    result: { foo: ['all', 'cows', 'eat', 'grass'] },
  },
  {
    name: 'A.8 tests a value successfully',
    document: { baz: 'qux', foo: ['a', 2, 'c'] },
    patch: [
      { op: 'test', path: '/baz', value: 'qux' },
      { op: 'test', path: '/foo/1', value: 2 },
    ],
    result: { baz: 'qux', foo: ['a', 2, 'c'] },
  },
  {
    name: 'A.9 fails on a value that differs',
    document: { baz: 'qux' },
    patch: [{ op: 'test', path: '/baz', value: 'bar' }],
  },
  {
    name: 'A.10 adds a nested object',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/child', value: { grandchild: {} } }],
    result: { foo: 'bar', child: { grandchild: {} } },
  },
  {
    name: 'A.11 ignores unrecognized elements',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/baz', value: 'qux', xyz: 123 }],
    result: { foo: 'bar', baz: 'qux' },
  },
  {
    name: 'A.12 rejects adding to a nonexistent target',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/baz/bat', value: 'qux' }],
  },
  {
    name: 'A.14 unescapes ~ and /',
    document: { '/': 9, '~1': 10 },
    patch: [{ op: 'test', path: '/~01', value: 10 }],
    result: { '/': 9, '~1': 10 },
  },
  {
    name: 'A.15 distinguishes strings from numbers',
    document: { '/': 9, '~1': 10 },
    patch: [{ op: 'test', path: '/~01', value: '10' }],
  },
  {
    name: 'A.16 appends an array value',
    document: { foo: ['bar'] },
    patch: [{ op: 'add', path: '/foo/-', value: ['abc', 'def'] }],
    result: { foo: ['bar', ['abc', 'def']] },
  },
  {
    name: 'replaces a missing field, as kube-apiserver does',
    document: {},
    patch: [{ op: 'replace', path: '/a', value: 1 }],
    result: { a: 1 },
  },
  {
    name: 'treats a missing field as null in a test operation',
    document: {},
    patch: [{ op: 'test', path: '/a', value: null }],
    result: {},
  },
  {
    name: 'counts negative indexes from the end',
    document: [1, 2, 3],
    patch: [{ op: 'remove', path: '/-1' }],
    result: [1, 2],
  },
  {
    name: 'rejects an index past the end',
    document: [1],
    patch: [{ op: 'add', path: '/2', value: 0 }],
  },
  {
    name: 'rejects removing a missing field',
    document: {},
    patch: [{ op: 'remove', path: '/a' }],
  },
  {
    name: 'rejects adding the whole document',
    document: {},
    patch: [{ op: 'add', path: '', value: {} }],
  },
  { name: 'rejects an unknown operation', document: {}, patch: [{ op: 'spam', path: '/a' }] },
  {
    name: 'ignores inherited properties',
    document: {},
    patch: [{ op: 'remove', path: '/constructor' }],
  },
];

describe('a JSON patch', () => {
  for (const { name, document, patch, result } of cases) {
    it(name, () => {
      const before = structuredClone(document);
      if (result === undefined)
        expect(statusOf(() => applyJsonPatch(document, patch))).toEqual({
          code: 422,
          reason: 'Invalid',
          message: 'the server rejected our request due to an error in our request',
        });
      else expect(applyJsonPatch(document, patch)).toEqual(result);
      expect(document).toEqual(before);
    });
  }

  it.each([
    [{ op: 'add', path: '/a/b' }, 'add operation does not apply: doc is missing path: "/a/b"'],
    [
      { op: 'remove', path: '/a/b' },
      'remove operation does not apply: doc is missing path: "/a/b"',
    ],
    [
      { op: 'replace', path: '/a/b' },
      'replace operation does not apply: doc is missing path: /a/b',
    ],
    [{ op: 'test', path: '/a/b' }, 'test operation does not apply: is missing path: /a/b'],
    [
      { op: 'copy', from: '/a/b', path: '/c' },
      'copy operation does not apply: doc is missing from path: /a/b',
    ],
    [
      { op: 'move', from: '/c', path: '/a/b' },
      'move operation does not apply: doc is missing destination path: /a/b',
    ],
  ])('names the missing path in the error for %j', (operation, message) => {
    const cause = expect.objectContaining({ message: `${message}: missing value` });
    expect(() => applyJsonPatch({ c: 1 }, [operation])).toThrow(expect.objectContaining({ cause }));
  });

  it('keeps integers beyond a double', () => {
    const patch: Json = [{ op: 'copy', from: '/a', path: '/b' }];
    expect(applyJsonPatch({ a: 9007199254740993n }, patch)).toEqual({
      a: 9007199254740993n,
      b: 9007199254740993n,
    });
  });

  it('treats __proto__ as an ordinary property', () => {
    const patched = applyJsonPatch({}, [{ op: 'add', path: '/__proto__', value: { a: 1 } }]);
    expect(JSON.stringify(patched)).toBe('{"__proto__":{"a":1}}');
    expect(Object.getPrototypeOf(patched)).toBe(Object.prototype);
  });

  it('does not let a value in the patch change through a later operation', () => {
    const patch: Json = [
      { op: 'add', path: '/a', value: { list: [] } },
      { op: 'add', path: '/a/list/-', value: 1 },
    ];
    const before = structuredClone(patch);
    applyJsonPatch({}, patch);
    expect(patch).toEqual(before);
  });

  it('is malformed unless it is an array of objects', () => {
    expect(statusOf(() => applyJsonPatch({}, {}))).toMatchObject({
      code: 400,
      message:
        'error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp',
    });
    expect(statusOf(() => applyJsonPatch({}, [{ op: 1, path: '/a' }])).code).toBe(400);
  });

  it('has at most 10,000 operations', () => {
    const patch = Array.from({ length: maxOperations + 1 }, () => ({ op: 'test', path: '/a' }));
    expect(statusOf(() => applyJsonPatch({}, patch))).toMatchObject({
      code: 413,
      message:
        'Request entity too large: The allowed maximum operations in a JSON patch is 10000, got 10001',
    });
  });

  it('cannot grow an object without bound by copying', () => {
    const wide = Array.from({ length: 40 }, () => ({ op: 'copy', from: '/a', path: '/a/-' }));
    expect(statusOf(() => applyJsonPatch({ a: ['x'] }, wide)).code).toBe(422);
    const deep = Array.from({ length: 1100 }, () => ({ op: 'copy', from: '/a', path: '/a/a' }));
    expect(statusOf(() => applyJsonPatch({ a: {} }, deep)).code).toBe(422);
  });

  it('moves a value of any size in one step', () => {
    const large = Object.fromEntries(Array.from({ length: 60_000 }, (_, index) => [index, {}]));
    const there = { op: 'move', from: '/here', path: '/there' };
    const back = { op: 'move', from: '/there', path: '/here' };
    const moves = Array.from({ length: maxOperations }, (_, index) => (index % 2 ? back : there));
    expect(applyJsonPatch({ here: large }, moves)).toEqual({ here: large });
  });

  it('yields after each traversal of a copied value, which can be large', () => {
    const copies = Array.from({ length: 40 }, (_, to) => ({
      op: 'copy',
      from: '/a',
      path: `/${to}`,
    }));
    const steps = jsonPatch.applyJsonPatch({ a: {} }, copies);
    let count = 0;
    while (steps.next().done !== true) count++;
    expect(count).toBeGreaterThanOrEqual(3 * copies.length);
  });

  it('stops parsing a long pointer at the first missing segment', () => {
    // Splitting the whole pointer on every call would take minutes.
    const pointer = '/a'.repeat(1_000_000);
    for (let times = 0; times < 1_000; times++)
      expect(findLocation({ b: 1 }, pointer)).toBeUndefined();
  });

  it('cannot nest an object without bound, whatever the operation', () => {
    const many = Array.from({ length: 1100 }, (_, index) => index);
    const siblings = Object.fromEntries(many.map((index) => [index, {}]));
    const moves = many
      .slice(1)
      .map((index) => ({ op: 'move', from: `/${index - 1}`, path: `/${index}/inner` }));
    expect(statusOf(() => applyJsonPatch(siblings, moves)).code).toBe(422);
    let deep: Json = {};
    for (let level = 1; level < 600; level++) deep = { a: deep };
    const bottom = '/a'.repeat(600);
    const replacements = [
      { op: 'replace', path: '/a', value: deep },
      { op: 'replace', path: bottom, value: deep },
    ];
    expect(statusOf(() => applyJsonPatch({ a: 1 }, replacements)).code).toBe(422);
  });
});

describe('the cause of a failed patch, which the author of a webhook sees', () => {
  it.each([
    [{}, 'Unexpected kind: unknown'],
    [{ op: 'add' }, 'add operation failed to decode path'],
    [{ op: 'remove', path: '/b' }, "error in remove for path: '/b': Unable to remove"],
    [{ op: 'test', path: '/a' }, 'testing value /a failed'],
    [{ op: 'replace', path: '', value: 1 }, 'must be object or array'],
    [{ op: 'replace', path: '', value: null }, 'must be object or array'],
    [{ op: 'add', path: '/a', value: nest(1100, (it) => [1, it]) }, 'exceeded max depth'],
  ])('names the fault (%#)', (operation, message) => {
    const error = catchApiError(() => applyJsonPatch({ a: 1 }, [operation]));
    expect(error.cause.message).toContain(message);
    expect(jsonPatch.isFailedTest(error)).toBe(operation.op === 'test');
  });

  it.each([1, null])('names the document %j', (document) => {
    expect(catchApiError(() => applyJsonPatch(document, [])).cause.message).toContain('neither');
  });
});

it('the empty pointer addresses the whole document', () => {
  const patch = ['replace', 'test'].map((op) => ({ op, path: '', value: { b: null } }));
  expect(applyJsonPatch({ a: 1 }, patch)).toEqual({ b: null });
});

it('copies can add exactly 3 MiB', () => {
  const copy = (from) => ({ op: 'copy', from, path: '/c' });
  const target = { a: 'x'.repeat(3 * 2 ** 20 - 2), b: 1 };
  expect(applyJsonPatch(target, [copy('/a')]).c).toBe(target.a);
  const { cause } = catchApiError(() => applyJsonPatch(target, [copy('/a'), copy('/b')]));
  expect(cause.message).toContain('is 3145729, exceeding the limit 3145728');
});

it('maxPatchedBytes doubles the size for each copy', () => {
  const patch = [{ op: 'copy' }, null, { op: 'add' }, { op: 'copy' }];
  expect([jsonPatch.maxPatchedBytes(patch, 3), jsonPatch.maxPatchedBytes({}, 3)]).toEqual([12, 3]);
});

it.each([
  [10_000, { op: 'add', value: 1 }, 100],
  [3, { op: 'add', value: null }, 1],
  [3, { op: 'add', value: {} }, 3],
  [3, { op: 'copy', from: '/a' }, 3],
])('%i operations %j take %i steps before the final check', (count, operation, expected) => {
  const patch = range(count).map(() => ({ path: '/b', ...operation }));
  expect(countYields(jsonPatch.applyJsonPatch({ a: 1 }, patch))).toBe(expected + 1);
});
