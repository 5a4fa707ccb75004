// A default added to a CRD later can make small stored objects large on read. The server must not
// retain the enlarged objects.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { collectGarbage } from '../../support/garbage.js';
import { TestServer } from '../../support/running-server.js';

const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const desks = '/apis/example.com/v1/namespaces/default/desks';
const count = 130;
const objectBytes = 500_000;
/** The enlarged objects total 65 MB. */
const maxHeldBytes = 45_000_000;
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
  for (let n = 0; n < count; n++) {
    const desk = { apiVersion: 'example.com/v1', kind: 'Desk', metadata: { name: `d${n}` } };
    await server.post(desks, { ...desk, spec: { n } });
  }
  const open = { type: 'object', additionalProperties: { type: 'integer' }, default: drawers };
  await server.request(`${crdsPath}/desks.example.com`, {
    method: 'PATCH',
    headers: { 'Content-Type': 'application/merge-patch+json' },
    body: JSON.stringify(makeCrd({ n: { type: 'integer' }, drawers: open })),
  });
  while ((await server.request(`${desks}/d0`)).body.length < 100_000);
});
afterAll(() => server.stop());

/** Reads and discards that many response bytes, then returns the buffer memory still in use. */
async function buffersAfter(path: string, minBytes: number): Promise<number> {
  await collectGarbage();
  const before = process.memoryUsage().arrayBuffers;
  const sent = request(server.options(path)).end();
  // Safe because the response event emits an IncomingMessage.
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += (chunk as Buffer).length; // Safe because no encoding is set.
    if (bytes >= minBytes) break;
  }
  expect(bytes).toBeGreaterThanOrEqual(minBytes);
  const held = (): number => process.memoryUsage().arrayBuffers - before;
  // Buffer memory is released some time after garbage collection.
  for (let round = 0; round < 50 && held() > maxHeldBytes; round++) await collectGarbage();
  return held();
}

it('a list includes the defaults', async () => {
  const { json } = await server.request(`${desks}?limit=3`);
  // Safe because the response is a list.
  const items = json['items'] as { metadata: { name: string }; spec: object }[];
  expect(items.map(({ metadata }) => metadata.name)).toEqual(['d0', 'd1', 'd10']);
  for (const { spec } of items) expect(Object.keys(spec)).toEqual(['n', 'drawers']);
  expect(isDeepStrictEqual(items[2]?.spec, { n: 10, drawers })).toBe(true);
});

it.each([desks, `${desks}?watch=1&resourceVersion=0`])(
  'does not retain memory after reading %s',
  async (path) => {
    expect(await buffersAfter(path, count * objectBytes)).toBeLessThanOrEqual(maxHeldBytes);
  },
);
