import { listDiscardedChanges } from '../../console/discarded-changes.ts';

const deletionsOf = (keys) =>
  keys.map((key, n) => ({ type: 'changed', revision: n + 1, changes: [{ key, type: 'delete' }] }));

it('lists the first two changes after the snapshot', () => {
  const keys = ['a', 'b', 'c', 'd'].map((name) => `/registry/configmaps/default/${name}`);
  expect(listDiscardedChanges(deletionsOf(keys), 1)).toEqual([
    { key: keys[1], type: 'delete', revision: 2 },
    { key: keys[2], type: 'delete', revision: 3 },
  ]);
});

it.each([
  '/registry/.apiservers/2d6477669d9ecb09',
  '/registry/services/endpoints/default/kubernetes',
  '/registry/endpointslices/default/kubernetes',
  '/registry/endpointslices/default/kubernetes-ipv4-6443',
  '/registry/leases/kube-node-lease/node-1',
  '/registry/events/default/demo.1',
])('leaves out %s, which the cluster writes on its own', (backgroundKey) => {
  // The name of this namespace is also that of a resource.
  const key = '/registry/configmaps/events/treasure';
  expect(listDiscardedChanges(deletionsOf([backgroundKey, key]), 0)).toEqual([
    { key, type: 'delete', revision: 2 },
  ]);
});
