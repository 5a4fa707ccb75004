import { expect, it } from '@jest/globals';
import { propagationFinalizers } from '../../../apiserver/rest/propagation-policy.js';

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
