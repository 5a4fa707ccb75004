import {
  findLocation,
  read,
  insert,
  overwrite,
  remove,
} from '../../../apiserver/patch/json-pointer.ts';

const at = (key, container = ['a', 'b']) => ({ container, key });

it.each([
  ['/a~1b/~01', { container: [{ c: 1 }], key: '~1' }],
  ['/a~1b/-1/c', { container: { c: 1 }, key: 'c' }],
  ['/a~1b/x/c', undefined],
  ['/null/c', undefined],
])('findLocation resolves %s', (pointer, location) => {
  expect(findLocation({ 'a/b': [{ c: 1 }], null: null }, pointer)).toEqual(location);
});

it('a negative index counts from the end', () => {
  const list = ['a', 'b'];
  overwrite(at('-2', list), 'c');
  insert(at('-1', list), 'd');
  expect([list, read(at('-1')), read(at('+00'))]).toEqual([['c', 'b', 'd'], 'b', 'a']);
});

it.each([
  [at('1x'), "value was not a proper array index: '1x'"],
  [at('x1'), "value was not a proper array index: 'x1'"],
  [at('-3'), 'Unable to access invalid index: -3: invalid index referenced'],
  [at('a', {}), 'Unable to remove nonexistent key: a: missing value'],
])('remove rejects %j', (location, message) => {
  expect(() => remove(location)).toThrow(message);
});
