import { RefCountedEdges } from '../../../../../apiserver/auth/authorization/node/ref-counted-edges.ts';

it('an edge exists until it is removed as often as it was added', () => {
  const edges = new RefCountedEdges();
  for (const target of 'aab') edges.add('key', target);
  for (const [target, remaining] of [
    ['c', { a: 2, b: 1 }],
    ['a', { a: 1, b: 1 }],
    ['a', { b: 1 }],
    ['b', {}],
    ['b', {}],
  ]) {
    edges.remove('key', target);
    expect(Object.fromEntries(edges.targets('key'))).toEqual(remaining);
  }
  expect(edges.targets('key')).toBe(edges.targets('unknown'));
});
