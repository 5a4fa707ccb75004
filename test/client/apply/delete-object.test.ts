import {
  deleteObject,
  waitUntilGone,
  warnOfFinalizers,
} from '../../../client/apply/delete-object.ts';
import { configMap } from '../../support/objects/objects.ts';
import { held, widgetCrd } from '../../support/objects/owners.ts';
import { failWith, openApplyFixture } from './apply-fixture.ts';

const path = '/api/v1/namespaces/default/configmaps/a';

async function open(metadata) {
  const fixture = await openApplyFixture();
  const object = await fixture.other.create(configMap('a', {}, metadata));
  const onWarning = (text) => fixture.warnings.push(text);
  const remove = (options) =>
    deleteObject(fixture.client, path, { dryRun: 'none', onWarning, ...options });
  return { fixture, object, uid: object.metadata.uid, remove };
}

it("deleteObject returns the UID, and passes on the server's warnings", async () => {
  const { fixture, object, uid, remove } = await open();
  fixture.rest.warnings.push('deprecated');
  expect(await remove()).toEqual({ uid, finalizers: [] });
  expect(fixture.warnings).toEqual(['deprecated']);
  await expect(fixture.other.get(object)).rejects.toMatchObject({ code: 404 });
});

it.each(['client', 'server'])('deleteObject changes nothing in a %s dry run', async (dryRun) => {
  const { fixture, object, uid, remove } = await open(held);
  expect(await remove({ dryRun, uid })).toEqual({ uid, finalizers: [] });
  expect(await fixture.other.get(object)).toEqual(object);
});

it.each(['Orphan', 'Foreground'])(
  "a deletion with the policy %s warns only of users' finalizers",
  async (propagationPolicy) => {
    const { uid, remove } = await open({ finalizers: ['a.b/c', 'a.b/d'] });
    const deletion = await remove({ propagationPolicy });
    const warnings = [];
    warnOfFinalizers('configmap/a', deletion, (text) => warnings.push(text));
    expect(deletion.uid).toBe(uid);
    expect(warnings).toEqual([
      'configmap/a still exists until its finalizers are removed: a.b/c, a.b/d',
    ]);
  },
);

it.each([
  ['another', 0],
  [undefined, 1],
])('waitUntilGone for the UID %s polls %i more times', async (uid, pauseCount) => {
  const { fixture, remove } = await open();
  fixture.onPause = remove;
  await waitUntilGone(fixture.client, path, { uid });
  expect(fixture.pauseCount).toBe(pauseCount);
});

it('waitUntilGone does not take a failed read for a deletion', async () => {
  const { fixture, uid } = await open();
  fixture.intercept('GET', failWith(503));
  await expect(waitUntilGone(fixture.client, path, { uid })).rejects.toMatchObject({ code: 503 });
});

it('deleteObject does not report the finalizer that removes the objects of a CRD', async () => {
  const { client, other } = await openApplyFixture();
  await other.create(widgetCrd);
  const crdPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com';
  expect((await deleteObject(client, crdPath, { dryRun: 'none' })).finalizers).toEqual([]);
});
