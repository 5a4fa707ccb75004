import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { createControllerApi } from '../../../cluster/server/create-controller-api.ts';
import { ItemClient } from '../../../controllers/garbage-collector/item-client.ts';
import { itemOf, resolveOwner } from '../../../controllers/garbage-collector/item.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { resource } from './extension-model.ts';

const v2 = { ...resource, version: 'v2' };
const unrelated = [
  { ...resource, group: 'example.org' },
  { ...resource, plural: 'gadgets', kind: 'Gadget' },
];
const item = itemOf(resource, 'default', 'a');
const failure = (code) => new ApiError(code, '', 'injected');

/** Each object of the extension server names the resource through which it was read. */
async function open(...versions) {
  const rest = await new RestFixture().open();
  onTestFinished(() => rest.close());
  const remote = {
    get: jest.fn(async (ref) => ({ from: ref.resource })),
    updateMetadata: jest.fn(),
  };
  const aggregatedApis = {
    resources: () => [...unrelated, ...versions],
    unavailable: () => ['example.com/v9'],
    client: () => remote,
  };
  const context = { api: createControllerApi(rest.deps), aggregatedApis };
  return { rest, context, remote, versions, client: new ItemClient(context) };
}

describe('ItemClient', () => {
  it.each([
    ['a newer version', [v2, resource], { state: 'present', value: { from: v2 } }],
    [
      'a newer, unavailable version',
      [{ ...resource, version: 'v9' }, resource],
      { state: 'present', value: { from: resource } },
    ],
    ['only another version', [v2], { state: 'present', value: { from: v2 } }],
    ['no version', [], { state: 'unknown', reason: 'no version of widgets.example.com is served' }],
  ])('looks up an object of which %s is served', async (_, versions, result) => {
    expect(await (await open(...versions)).client.get(item)).toEqual(result);
  });

  it.each([
    ['absent', [resource]],
    ['present', [v2]],
    ['unknown', []],
  ])('finds an object %s after a 404, by the versions that remain', async (state, remaining) => {
    const { client, remote, versions } = await open(resource);
    remote.get.mockImplementationOnce(async () => {
      versions.splice(0, 1, ...remaining);
      throw failure(404);
    });
    expect((await client.get(item)).state).toBe(state);
  });

  it('accepts a response from a version that is retired meanwhile', async () => {
    const { client, remote, versions } = await open(resource);
    remote.get.mockImplementationOnce(async () => versions.pop());
    expect((await client.get(item)).state).toBe('present');
  });

  it('does not take a failed read for absence', async () => {
    const { client, remote } = await open(resource);
    remote.get.mockRejectedValue(failure(503));
    await expect(client.get(item)).rejects.toMatchObject({ code: 503 });
  });

  it('fails a change that conflicts, unless the object is gone', async () => {
    const { client, remote } = await open(resource);
    remote.updateMetadata.mockRejectedValue(failure(409));
    await expect(client.change(item, () => true)).rejects.toThrow(
      `the update of ${item.id} failed`,
    );
    remote.get.mockRejectedValue(failure(404));
    await expect(client.change(item, () => true)).resolves.toBeUndefined();
  });

  it.each([true, false])('writes only if the change returns true: %s', async (isChanged) => {
    const { client, remote } = await open(resource);
    await client.change(item, () => isChanged);
    await client.changeIfUnchanged(item, { from: resource }, () => isChanged);
    const call = [{ resource, namespace: 'default', name: 'a' }, { from: resource }];
    expect(remote.updateMetadata.mock.calls).toEqual(isChanged ? [call, call] : []);
  });

  it('does not change a local object that has changed since the decision', async () => {
    const { client, rest } = await open();
    const request = { resource: 'secrets', name: 'a', body: { metadata: { name: 'a' } } };
    await rest.create({ ...request, name: undefined });
    const local = itemOf(rest.resource(request), 'default', 'a');
    const label =
      (value) =>
      ({ metadata }) =>
        Boolean((metadata.labels = { value }));
    const { value: seen } = await client.get(local);
    for (const value of ['first', 'second'])
      await client.changeIfUnchanged(local, seen, label(value));
    expect((await rest.get(request)).metadata.labels).toEqual({ value: 'first' });
  });
});

it.each([
  ['example.com/v1', 'Widget', 'shop', 'widgets.example.com/shop/a'],
  ['example.com/v3', 'Widget', 'shop', undefined],
  ['example.net/v1', 'Widget', 'shop', undefined],
  ['example.com/v1', 'widget', 'shop', 'widgets.example.com/shop/a'],
  ['v1', 'configmap', 'shop', 'configmaps/shop/a'],
  ['v1', 'configMap', 'shop', undefined],
  ['v1', 'Node', 'shop', 'nodes/a'],
  ['v1', 'Node', undefined, 'nodes/a'],
  ['v1', 'Secret', undefined, undefined],
  ['authentication.k8s.io/v1', 'TokenReview', 'shop', undefined],
])(
  'resolveOwner resolves %s %s from the namespace %s to %s',
  async (apiVersion, kind, namespace, id) => {
    const { context } = await open(resource);
    expect(resolveOwner(context, { apiVersion, kind, name: 'a' }, namespace)?.id).toBe(id);
  },
);
