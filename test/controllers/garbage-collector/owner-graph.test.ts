import { OwnerGraph } from '../../../controllers/garbage-collector/owner-graph.ts';

const item = { id: 'shop/a', namespace: 'shop' };
const sibling = { id: 'blog/a', namespace: 'blog' };
const first = { uid: '1', kind: 'A' };
const second = { uid: '2', kind: 'B', blockOwnerDeletion: true };
const lists = [
  [],
  [first],
  [first, second],
  ...Object.entries(second).map(([key, value]) => [{ ...first, [key]: value }]),
  [first, { ...second, uid: '3' }],
];

it.each(lists.map((list) => [list]))(
  'OwnerGraph follows each change from the owners %j',
  (before) => {
    for (const after of lists) {
      const graph = new OwnerGraph();
      graph.set(item, before);
      expect(graph.set(item, after)).toEqual(after === before ? [] : before.map(({ uid }) => uid));
      expect([graph.has(item), graph.isEmpty]).toEqual([after.length > 0, after.length === 0]);
      for (const { uid, kind } of [first, second]) {
        const reference = after.find((each) => each.uid === uid);
        expect(graph.dependentsOf(uid, 'shop')).toEqual(reference ? [item] : []);
        expect(graph.blocks(item, uid)).toBe(reference?.blockOwnerDeletion ?? false);
        expect(graph.dependentsOfKind(kind)).toEqual(
          after.some((each) => each.kind === kind) ? [item] : [],
        );
      }
    }
  },
);

it('OwnerGraph gives only a cluster-scoped owner dependents in several namespaces', () => {
  const graph = new OwnerGraph();
  for (const each of [item, sibling]) graph.set(each, [first, first]);
  expect(graph.dependentsOf('1', 'shop')).toEqual([item]);
  expect(graph.dependentsOf('1', undefined)).toEqual([item, sibling]);
  graph.set(item, []);
  expect(graph.dependentsOf('1', undefined)).toEqual([sibling]);
  graph.set(sibling, []);
  expect(graph.isEmpty).toBe(true);
});
