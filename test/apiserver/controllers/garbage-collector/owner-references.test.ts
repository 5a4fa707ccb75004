// Tests garbage collection with ownerReferences to another namespace or to an unreadable kind.
import { afterAll, beforeAll, beforeEach, expect, it } from '@jest/globals';
import { testCluster } from '../../../../apiserver/testing/index.js';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const map = (namespace: string, name: string, more: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...more },
});

it.each(['Foreground', 'Orphan'] as const)(
  'a dependent in another namespace does not block the deletion of its owner: %s',
  async (policy) => {
    const admin = cluster.client();
    await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } });
    const { metadata } = await admin.create(map('default', 'owner'));
    const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata.uid };
    const ownerReferences = [{ ...reference, blockOwnerDeletion: true }];
    const finalizers = ['example.com/stays'];
    await admin.create(map('other', 'foreign', { ownerReferences, finalizers }));
    await admin.delete(map('default', 'owner'), { propagationPolicy: policy });
    await cluster.untilGone(map('default', 'owner'));
    const foreign = await admin.get(map('other', 'foreign'));
    expect(foreign.metadata.ownerReferences).toEqual(ownerReferences);
    await admin.patch(map('other', 'foreign'), { metadata: { finalizers: null } });
  },
);

it('an owner of an unreadable kind is assumed to exist', async () => {
  const admin = cluster.client();
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', name: 'a' };
  const gone = { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: '1' };
  const owned = map('default', 'owned', { ownerReferences: [{ ...review, uid: '2' }, gone] });
  await admin.create(owned);
  const { metadata } = await cluster.until(
    owned,
    (now) => now.metadata.ownerReferences?.length === 1,
  );
  expect(metadata.ownerReferences).toEqual([{ ...review, uid: '2' }]);
});
