import { goValue, goType } from '../../../../apiserver/patch/managed-fields/go-format.ts';

it.each([
  [null, '<nil>', 'nil'],
  [2n ** 60n, '1152921504606846976', 'int64'],
  [1.5, '1.5', 'float64'],
  [[1, undefined], '[1 <nil>]', '[]interface {}'],
  [{ b: 1, a: 2, c: undefined }, 'map[a:2 b:1]', 'map[string]interface {}'],
])('%p is printed as %s of type %s', (value, text, type) => {
  expect([goValue(value), goType(value)]).toEqual([text, type]);
});

it('goValue truncates after 10,000 characters', () => {
  const longest = 'x'.repeat(10_000);
  expect([goValue(longest), goValue(`${longest}y`)]).toEqual([longest, `${longest}...`]);
});
