import { propagationFinalizers } from '../../../apiserver/rest/propagation-policy.ts';

it.each([
  ['', 'events', []],
  ['events.k8s.io', 'events', []],
  ['example.com', 'events', ['foregroundDeletion']],
  ['example.com', 'customresourcedefinitions', ['foregroundDeletion']],
  ['apiextensions.k8s.io', 'others', ['foregroundDeletion']],
  ['apiextensions.k8s.io', 'customresourcedefinitions', ['orphan']],
])(
  'a foreground deletion in the group %j of %s turns the orphan finalizer into %j',
  (group, plural, expected) => {
    const stored = { metadata: { finalizers: ['orphan'] } };
    expect(propagationFinalizers({ group, plural }, stored, { propagation: 'Foreground' })).toEqual(
      expected,
    );
  },
);

it.each([
  ['configmaps', [], 'Foreground', []],
  ['configmaps', ['orphan'], 'Background', ['orphan']],
  ['events', ['orphan'], 'Foreground', ['orphan']],
  ['namespaces', ['orphan'], 'Foreground', ['foregroundDeletion']],
])(
  'without a garbage collector, %s with %j and the policy %s get %j',
  (plural, finalizers, propagation, expected) => {
    const [resource, stored] = [{ group: '', plural }, { metadata: { finalizers } }];
    const deps = { ignoresPropagationPolicy: true };
    expect(propagationFinalizers(resource, stored, { propagation }, deps)).toEqual(expected);
  },
);
