// Tests the scale subresource of workloads.
import { crd } from '../../../support/objects/objects.ts';
import { RestFixture, type TestRequest } from '../../../support/servers/rest-fixture.ts';
import { TestServer } from '../../../support/servers/running-server.ts';
import { until } from '../../../support/until.ts';
import { openRest, widget } from '../open-rest.ts';

const merge = 'application/merge-patch+json';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

describe('/scale', () => {
  const deployments = { resource: 'deployments', group: 'apps' };
  const scale = { ...deployments, name: 'web', subresource: 'scale' };
  beforeEach(async () => {
    await fixture.create({
      ...deployments,
      body: {
        metadata: { name: 'web' },
        spec: {
          replicas: 2,
          selector: { matchLabels: { app: 'web', tier: 'a' } },
          template: {
            metadata: { labels: { app: 'web', tier: 'a' } },
            spec: { containers: [{ name: 'c', image: 'i' }] },
          },
        },
      },
    });
  });

  it('returns a Scale with the selector as a string', async () => {
    const object = await fixture.get(scale);
    expect(object).toMatchObject({
      kind: 'Scale',
      apiVersion: 'autoscaling/v1',
      metadata: { name: 'web', namespace: 'default' },
      spec: { replicas: 2 },
      status: { replicas: 0, selector: 'app=web,tier=a' },
    });
  });

  it.each([
    [{ labels: { 'not valid': 'a' } }, 422],
    [{ uid: 'of-another-object' }, 409],
  ])('rejects a patch of the metadata to %j with %i', async (metadata, code) => {
    const body = { metadata, spec: { replicas: 5 } };
    expect(await fixture.refusal('patch', { ...scale, body, contentType: merge })).toMatchObject({
      code,
    });
    expect((await fixture.get(scale)).spec).toEqual({ replicas: 2 });
  });

  it('rejects a patch that produces an invalid Scale with 422', async () => {
    const body = { spec: { replicas: 'many' } };
    await expect(
      fixture.request('patch', { ...scale, body, contentType: merge }),
    ).rejects.toMatchObject({
      code: 422,
      message: expect.stringContaining('patch: Invalid value'),
    });
  });

  it('updates the replicas of the parent through PUT and PATCH', async () => {
    const current = await fixture.get(scale);
    const put = await fixture.request('update', {
      ...scale,
      body: { ...current, spec: { replicas: 5 } },
    });
    expect(put.object['spec']).toEqual({ replicas: 5 });
    const body = { spec: { replicas: 7 } };
    await fixture.request('patch', { ...scale, body, contentType: merge });
    const parent = await fixture.get({ ...deployments, name: 'web' });
    expect([parent['spec'], parent.metadata.generation]).toMatchObject([{ replicas: 7 }, 3]);
    const stale = await fixture.refusal('update', { ...scale, body: current });
    expect(stale.code).toBe(409);
    const negative = await fixture.refusal('patch', {
      ...scale,
      body: { spec: { replicas: -1 } },
      contentType: merge,
    });
    expect(negative.message).toBe(
      'Scale.autoscaling "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0',
    );
  });

  it('supports server-side apply, with ownership of and conflicts on spec.replicas', async () => {
    const apply = (manager: string, replicas: number, query = ''): TestRequest => ({
      ...scale,
      body: { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas } },
      contentType: 'application/apply-patch+yaml',
      query: `fieldManager=${manager}${query}`,
    });
    const conflict = await fixture.refusal('patch', apply('hpa', 5));
    expect(conflict.message).toBe(
      'Apply failed with 1 conflict: conflict with "test" using autoscaling/v1: .spec.replicas',
    );
    const { object } = await fixture.request('patch', apply('hpa', 5, '&force=true'));
    expect([object['spec'], object.metadata.managedFields]).toEqual([{ replicas: 5 }, undefined]);
    const parent = await fixture.get({ ...deployments, name: 'web' });
    expect([parent['spec'], parent.metadata.generation]).toMatchObject([{ replicas: 5 }, 2]);
    expect(parent.metadata.managedFields).toMatchObject([
      {
        manager: 'hpa',
        operation: 'Apply',
        apiVersion: 'apps/v1',
        subresource: 'scale',
        fieldsV1: { 'f:spec': { 'f:replicas': {} } },
      },
      { manager: 'test', operation: 'Update' },
    ]);
    await fixture.request('patch', apply('hpa', 5));
    expect(await fixture.get({ ...deployments, name: 'web' })).toEqual(parent);
    const other = { ...apply('hpa', 5), body: { apiVersion: 'apps/v1', kind: 'Deployment' } };
    expect((await fixture.refusal('patch', other)).message).toBe(
      'invalid object type: apps/v1, Kind=Deployment',
    );
  });
});

it("an apply to a custom resource's /scale succeeds if no manager owns the replicas", async () => {
  const server = await TestServer.start(['--controllers='], { log: () => undefined });
  try {
    const { api } = server;
    const definition = crd('widgets', 'Widget');
    definition.spec.versions[0].subresources.scale = {
      specReplicasPath: '.spec.replicas',
      statusReplicasPath: '.status.replicas',
    };
    await api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);
    const widgets = '/apis/example.com/v1/namespaces/default/widgets';
    await until(async () => (await api.get(widgets)).code === 200);
    const metadata = { name: 'web' };
    await api.post(widgets, { apiVersion: 'example.com/v1', kind: 'Widget', metadata, spec: {} });

    const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata, spec: { replicas: 3 } };
    const { code, json } = await api.patch(`${widgets}/web/scale?fieldManager=a`, 'apply', scale);
    expect([code, json.spec]).toEqual([200, { replicas: 3 }]);
  } finally {
    await server.stop();
  }
});

describe('the Scale of a custom resource', () => {
  const version = {
    subresources: { scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' } },
  };
  const scale = (replicas) => ({
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name: 'a' },
    spec: { replicas },
  });
  const ownersOf = async (rest) =>
    (await rest.send('get widgets/a')).metadata.managedFields
      ?.filter((it) => it.fieldsV1['f:spec']?.['f:size'])
      .map((it) => it.manager);

  it.each([
    [1, 'merge', 2, ['two']],
    [1, 'merge', 1, ['one']],
    [1, 'merge', 0, []],
    [0, 'merge', 0, ['one']],
    [undefined, 'merge', 2, []],
    [undefined, 'apply', 2, ['two']],
    [1, 'apply', 1, ['one', 'two']],
  ])(
    'with %s replicas and a %s of %i has the managers %j',
    async (size, verb, replicas, owners) => {
      const rest = await openRest();
      rest.serveWidgets([version]);
      await rest.send('apply widgets/a?fieldManager=one', widget({ spec: { size, other: 1 } }));
      const kinds = [];
      rest.hooks.mutate = rest.hooks.validate = ({ object }) => void kinds.push(object.kind);
      const { status } = await rest.send(
        `${verb} widgets/a/scale?fieldManager=two`,
        scale(replicas),
      );
      expect([(await ownersOf(rest)).sort(), kinds, status]).toEqual([
        owners,
        ['Scale', 'Scale'],
        { replicas: 0 },
      ]);
    },
  );

  it('ignores the manager of a version that has been removed', async () => {
    const rest = await openRest();
    rest.serveWidgets([version, version]);
    await rest.send('create widgets.v2', widget({ spec: { size: 1 } }, 'v2'));
    rest.serveWidgets([version]);
    await rest.send('apply widgets/a/scale?fieldManager=two', scale(2));
    expect(await ownersOf(rest)).toEqual(['two']);
  });
});
