import { itemsByKeys } from '../../../../apiserver/schema/structural/list-map-keys.ts';

it('itemsByKeys tells apart integer keys above 2^53', () => {
  const old = [
    { id: 2n ** 60n, name: 'a' },
    { id: 2n ** 60n + 1n, name: 'b' },
  ];
  const find = itemsByKeys(old, {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['id'],
  });
  expect(find?.({ id: 2n ** 60n + 1n })).toBe(old[1]);
  expect(find?.({ id: String(2n ** 60n) })).toBeUndefined();
});
