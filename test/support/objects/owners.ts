// Builders for the tests of owners and dependents.
import { crd, crdVersion } from './objects.ts';

/** The metadata of a dependent that blocks the foreground deletion of its owners. */
export const dependentOf = (...owners) => ({
  ownerReferences: owners.map(({ apiVersion, kind, metadata: { name, uid } }) => ({
    apiVersion,
    kind,
    name,
    uid,
    blockOwnerDeletion: true,
  })),
});

/** The metadata of an object whose finalizer no controller removes. */
export const held = { finalizers: ['example.com/hold'] };

export const secret = (name, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, ...metadata },
});

export const widget = (name, metadata = {}) => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name, ...metadata },
});

export const widgetCrd = crd('widgets', 'Widget');

/** A merge patch for a CRD, after which it serves only the given ones of `v1` and `v2`. */
export const serving = (...served) => ({
  spec: {
    versions: ['v1', 'v2'].map((name) => ({
      ...crdVersion(name),
      served: served.includes(name),
      storage: name === (served[0] ?? 'v1'),
    })),
  },
});
