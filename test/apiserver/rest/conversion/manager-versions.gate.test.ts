// test/differential/crd-versions.full.test.ts compares these rules with kube-apiserver.
import { startCluster } from '../../../../cluster/index.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { until } from '../../../support/until.ts';
import { openRest, withProperties, widget } from '../open-rest.ts';

const version = (name: string, properties: object) => ({
  name,
  served: true,
  storage: name === 'v2',
  schema: {
    openAPIV3Schema: {
      type: 'object',
      properties: {
        spec: { type: 'object', properties: { watts: { type: 'integer' }, ...properties } },
      },
    },
  },
});

/** Only v2 has `spec.colour`. The manager `deployer` has applied the Lamp at v1. */
async function setUp(colour: object, conversion?: object, options: object = {}) {
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'lamps.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'lamps', kind: 'Lamp' },
      versions: [version('v1', {}), version('v2', { colour: { type: 'string', ...colour } })],
      conversion,
    },
  };
  const cluster = await startCluster({ ...options, crds: crd });
  onTestFinished(() => cluster.stop());
  const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  onTestFinished(() => api.close());
  const apply = (name: string, spec: object, manager = 'deployer') =>
    api.patch(`/apis/example.com/${name}/lamps/desk?fieldManager=${manager}`, 'apply', {
      apiVersion: `example.com/${name}`,
      kind: 'Lamp',
      metadata: { name: 'desk' },
      spec,
    });
  return { api, apply, crd, client: cluster.client() };
}

const path = '/apis/example.com/v2/lamps/desk';
const undeclared = '.spec.colour: field not declared in schema';

it("an apply fails if a default does not fit a manager's version, until an update clears the managers", async () => {
  const { api, apply, crd, client } = await setUp({ default: 'white' });
  await apply('v1', { watts: 40 });
  expect((await apply('v2', { watts: 60 })).json).toMatchObject({ code: 500, message: undeclared });
  const [v1, v2] = crd.spec.versions;
  await client.patch(crd, { spec: { versions: [{ ...v1, served: false }, v2] } });
  await until(async () => (await api.get('/apis/example.com/v1/lamps')).code === 404);
  expect((await apply('v2', { watts: 60 })).json.message).toBe(undeclared);
  const { json } = await api.patch(path, 'merge', { spec: { watts: 60 } });
  expect([json.spec, json.metadata.managedFields]).toEqual([
    { watts: 60, colour: 'white' },
    undefined,
  ]);
  expect((await apply('v2', { watts: 60 })).code).toBe(200);
});

it('an apply can add a field of the new version only after the managers have moved to it', async () => {
  const { apply } = await setUp({});
  await apply('v1', { watts: 40 });
  expect((await apply('v2', { colour: 'red' }, 'other')).json.message).toBe(
    `failed to convert new object: ${undeclared}`,
  );
  expect((await apply('v2', { watts: 40, colour: 'red' })).json.message).toBe(
    `failed to prune fields: failed to convert merged object to last applied version: ${undeclared}`,
  );
  expect((await apply('v2', { watts: 40 })).code).toBe(200);
  expect((await apply('v2', { watts: 40, colour: 'red' })).code).toBe(200);
});

it('an apply is not checked against a version that only a simulated webhook could produce', async () => {
  const clientConfig = { service: { namespace: 'default', name: 'converter' } };
  const conversion = {
    strategy: 'Webhook',
    webhook: { clientConfig, conversionReviewVersions: ['v1'] },
  };
  const { apply, client } = await setUp({}, conversion, { simulatedNodes: 1 });
  const spec = { selector: { app: 'converter' }, ports: [{ port: 443 }] };
  await client.create({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'converter' }, spec });
  await until(async () => (await apply('v1', { watts: 40 })).code < 300);
  expect((await apply('v2', { watts: 40, colour: 'red' })).json.spec).toEqual({
    watts: 40,
    colour: 'red',
  });
});

it.each([
  [
    'is no longer served',
    [{}, { ...withProperties({ a: { type: 'integer' } }), served: false }],
    /^500 failed to convert new object: \.b: field not/,
  ],
  ['has been removed', [{}], /invalid group\/version: example.com\/v2$/],
])('an apply fails on a manager whose version %s', async (_, versions, outcome) => {
  const rest = await openRest();
  rest.serveWidgets([{}, {}]);
  await rest.send('create widgets.v2', widget({ a: 1 }, 'v2'));
  rest.deps.resources.remove('example.com', 'widgets');
  rest.serveWidgets(versions);
  expect(await rest.outcome('apply widgets/a?fieldManager=test', widget({ b: 1 }))).toMatch(
    outcome,
  );
});
