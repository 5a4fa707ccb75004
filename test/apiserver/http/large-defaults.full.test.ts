// A default that is added to a CRD later can be much larger than the stored objects.
import { isDeepStrictEqual } from 'node:util';
import { TestServer } from '../../support/servers/running-server.ts';
import { until } from '../../support/until.ts';

const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const desks = '/apis/example.com/v1/namespaces/default/desks';
const drawers = Object.fromEntries(Array.from({ length: 30_000 }, (_, n) => [`drawer${n}`, n]));

const makeCrd = (properties: object) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'desks.example.com' },
  spec: {
    group: 'example.com',
    names: { plural: 'desks', kind: 'Desk' },
    scope: 'Namespaced',
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } },
        },
      },
    ],
  },
});

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
  await server.post(crdsPath, makeCrd({ n: { type: 'integer' } }));
  while ((await server.request(desks)).code !== 200);
  await server.post(desks, desk('old'));
  await server.post(desks, desk('labeled'));
  const open = { type: 'object', additionalProperties: { type: 'integer' }, default: drawers };
  const properties = { drawers: open, wood: { type: 'string', default: 'oak' } };
  await mergePatch(`${crdsPath}/desks.example.com`, makeCrd(properties));
  await until(async () => (await server.request(`${desks}/old`)).json.spec.wood === 'oak');
});
afterAll(() => server.stop());

const desk = (name) => ({
  apiVersion: 'example.com/v1',
  kind: 'Desk',
  metadata: { name },
  spec: {},
});

const mergePatch = (path, patch) =>
  server.request(path, {
    method: 'PATCH',
    headers: { 'Content-Type': 'application/merge-patch+json' },
    body: JSON.stringify(patch),
  });

const hasAllDefaults = async (name) =>
  isDeepStrictEqual((await server.request(`${desks}/${name}`)).json.spec, {
    wood: 'oak',
    drawers,
  });

it('a new object is stored with a default of 500 KB', async () => {
  await server.post(desks, desk('new'));
  expect(await hasAllDefaults('new')).toBe(true);
});

it('omitted defaults do not count as a change of the spec', async () => {
  const { json } = await mergePatch(`${desks}/labeled`, { metadata: { labels: { a: 'b' } } });
  expect(json.metadata.generation).toBe(1);
  expect(await hasAllDefaults('labeled')).toBe(true);
});

it('a get or a list that omits a default has a warning', async () => {
  const warningOf = async (path) => (await server.request(path)).headers.warning;
  expect(await warningOf(`${desks}/old`)).toContain('omits defaults of the CRD');
  expect(await warningOf(desks)).toContain('omits defaults of the CRD');
  expect(await warningOf(`${desks}/new`)).toBeUndefined();
});

it('an older object is read without that default until it is written again', async () => {
  expect((await server.request(`${desks}/old`)).json.spec).toEqual({ wood: 'oak' });
  expect((await mergePatch(`${desks}/old`, {})).code).toBe(200);
  expect(await hasAllDefaults('old')).toBe(true);
  const { metadata } = (await server.request(`${desks}/old`)).json;
  expect((await mergePatch(`${desks}/old`, {})).json.metadata).toEqual(metadata);
});
