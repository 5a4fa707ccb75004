import { isAtRest } from './model.ts';

it('only kube-controller-manager may overlook a dependent of a foreground deletion', () => {
  const node = { kind: 'ConfigMap', namespace: 'default', finalizers: [], owners: [] };
  const owner = { ...node, name: 'owner', isTerminating: true, finalizers: ['foregroundDeletion'] };
  const dependentOf = (name, blockOwnerDeletion) => ({
    ...node,
    name,
    isTerminating: false,
    owners: [{ kind: 'ConfigMap', name: 'owner', blockOwnerDeletion }],
  });
  const blocking = { ...dependentOf('blocking', true), isTerminating: true, finalizers: ['hold'] };
  const nodes = [owner, blocking, dependentOf('overlooked', false)];
  const state = new Map(nodes.map((each) => [each.name, each]));
  const isAtRestOn = (isReference) => isAtRest(state, { isReference, isResolvable: () => true });
  expect([isAtRestOn(true), isAtRestOn(false)]).toEqual([true, false]);
});
