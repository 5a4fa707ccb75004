// Tests garbage collection with ownerReferences that change, cross namespaces or name an unreadable
// kind.
import { mayHaveGcMetadata } from '../../../controllers/garbage-collector/owner-references.ts';
import { openFixture } from '../restart-fixture.ts';

let fixture;
beforeEach(async () => {
  fixture = await openFixture();
});

async function getSettled(object) {
  await fixture.settle(0);
  return fixture.client.get(object);
}

const expectGone = (object) => expect(getSettled(object)).rejects.toMatchObject({ code: 404 });

const map = (namespace: string, name: string, more: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...more },
});

it.each(['Foreground', 'Orphan'] as const)(
  'a dependent in another namespace does not block the deletion of its owner: %s',
  async (policy) => {
    const admin = fixture.client;
    await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } });
    const { metadata } = await admin.create(map('default', 'owner'));
    const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata.uid };
    const ownerReferences = [{ ...reference, blockOwnerDeletion: true }];
    const finalizers = ['example.com/stays'];
    await admin.create(map('other', 'foreign', { ownerReferences, finalizers }));
    await admin.delete(map('default', 'owner'), { propagationPolicy: policy });
    await expectGone(map('default', 'owner'));
    const foreign = await admin.get(map('other', 'foreign'));
    expect(foreign.metadata.ownerReferences).toEqual(ownerReferences);
  },
);

it('an owner of an unreadable kind is assumed to exist', async () => {
  const admin = fixture.client;
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', name: 'a' };
  const gone = { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: '1' };
  const owned = map('default', 'owned', { ownerReferences: [{ ...review, uid: '2' }, gone] });
  await admin.create(owned);
  const { metadata } = await getSettled(owned);
  expect(metadata.ownerReferences).toEqual([{ ...review, uid: '2' }]);
});

async function createOwner(name: string) {
  const { metadata } = await fixture.client.create(map('default', name));
  return { apiVersion: 'v1', kind: 'ConfigMap', name, uid: metadata.uid, blockOwnerDeletion: true };
}

it('a foreground deletion finishes if a blocking dependent has another live owner', async () => {
  const admin = fixture.client;
  const [deleted, live] = [await createOwner('deleted'), await createOwner('live')];
  await admin.create(map('default', 'shared', { ownerReferences: [deleted, live] }));
  await admin.delete(map('default', 'deleted'), { propagationPolicy: 'Foreground' });
  await expectGone(map('default', 'deleted'));
  expect((await admin.get(map('default', 'shared'))).metadata.ownerReferences).toEqual([live]);
});

it.each([
  ['removed', () => null],
  ['made non-blocking', (reference) => [{ ...reference, blockOwnerDeletion: false }]],
])('a foreground deletion finishes when the blocking reference is %s', async (_, change) => {
  const admin = fixture.client;
  const reference = await createOwner('owner');
  const finalizers = ['example.com/stays'];
  const dependent = map('default', 'dependent', { ownerReferences: [reference], finalizers });
  await admin.create(dependent);
  await admin.delete(map('default', 'owner'), { propagationPolicy: 'Foreground' });
  expect((await getSettled(dependent)).metadata).toHaveProperty('deletionTimestamp');
  await admin.patch(
    dependent,
    { metadata: { ownerReferences: change(reference) } },
    { type: 'merge' },
  );
  await expectGone(map('default', 'owner'));
  expect((await admin.get(dependent)).metadata.finalizers).toEqual(finalizers);
});

it.each([
  [{ name: 'a' }, false],
  [{ ownerReferences: [{}] }, true],
  [{ deletionTimestamp: '2026-01-01T00:00:00Z' }, true],
])('an entry with %j concerns the collector, as bytes and decoded: %s', (metadata, expected) => {
  const entries = [{ text: Buffer.from(JSON.stringify({ metadata })) }, { decoded: { metadata } }];
  expect(entries.map(mayHaveGcMetadata)).toEqual([expected, expected]);
});
