// The forms and the order are those of structured-merge-diff's fieldpath package.
import {
  canonicalElement,
  displayElement,
  sortElements,
} from '../../../../apiserver/patch/managed-fields/path-element.ts';

it.each([
  ['f:', 'f:', '.'],
  ['i:-010', 'i:-10', '[-10]'],
  ['v: [1, null, "a"]', 'v:[1,null,"a"]', '[=[1,null,"a"]]'],
  ['k:{"b":{"c":1,"d":2},"a":true}', 'k:{"a":true,"b":{"c":1,"d":2}}', '[a=true,b=c=1d=2]'],
])('%s is stored as %s and displayed as %s', (text, element, displayed) => {
  expect([canonicalElement(text), displayElement(element)]).toEqual([element, displayed]);
});

it.each([
  ['f', 'must be 2 characters long'],
  ['fa', 'missing colon'],
  ['k:1', 'not an object'],
  ['i:1x', 'not an index'],
  ['i:x1', 'not an index'],
])('canonicalElement rejects %s', (text, message) => {
  expect(() => canonicalElement(text)).toThrow(message);
});

it('sortElements orders each pair by kind, and then by value', () => {
  const values = ['9', '10', '"a"', '"a!"', '"b"', 'false', 'true', '[1]', '{"a":1}'];
  const ordered = [
    '.',
    'f:a',
    'f:a!',
    'k:{"a":1}',
    'k:{"a":1,"b":9}',
    'k:{"a":1,"b":10}',
    ...values.map((value) => `k:{"a":${value}}`),
    'k:{"b":"a"}',
    'k:{"b":"a","c":"a"}',
    ...values.map((value) => `v:${value}`),
    'i:9',
    'i:10',
  ];
  const pairs = ordered.flatMap((first, at) => ordered.slice(at + 1).map((next) => [first, next]));
  expect(
    pairs.filter((it) => [it, it.toReversed()].some((pair) => sortElements(pair)[0] !== it[0])),
  ).toEqual([]);
  expect(sortElements(ordered.toReversed())).toEqual(ordered);
});
