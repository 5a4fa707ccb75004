// Defaults that a definition got later make a large object of each small one when it is read: that costs whoever reads it time, and
// the server no memory.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { collectGarbage } from '../../support/garbage.js';
import { TestServer } from '../../support/running-server.js';

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const desks = '/apis/example.com/v1/namespaces/default/desks';
const count = 130;
const objectBytes = 500_000;
/** Of 65 MB. */
const maxHeldBytes = 45_000_000;
const drawers = Object.fromEntries(Array.from({ length: 30_000 }, (_, n) => [`drawer${n}`, n]));

const definition = (properties: object) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'desks.example.com' },
  spec: {
    group: 'example.com',
    names: { plural: 'desks', kind: 'Desk' },
    scope: 'Namespaced',
    versions: [
      {
        ...{ name: 'v1', served: true, storage: true },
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
  await server.post(definitions, definition({ n: { type: 'integer' } }));
  while ((await server.ask(desks)).code !== 200);
  for (let n = 0; n < count; n++) {
    const desk = { apiVersion: 'example.com/v1', kind: 'Desk', metadata: { name: `d${n}` } };
    await server.post(desks, { ...desk, spec: { n } });
  }
  const open = { type: 'object', additionalProperties: { type: 'integer' }, default: drawers };
  await server.ask(`${definitions}/desks.example.com`, {
    method: 'PATCH',
    headers: { 'Content-Type': 'application/merge-patch+json' },
    body: JSON.stringify(definition({ n: { type: 'integer' }, drawers: open })),
  });
  while ((await server.ask(`${desks}/d0`)).body.length < 100_000);
});
afterAll(() => server.stop());

/** What the server still holds once somebody has read so many bytes, none of which are kept here. */
async function buffersAfter(path: string, bytesWanted: number): Promise<number> {
  await collectGarbage();
  const before = process.memoryUsage().arrayBuffers;
  const sent = request(server.options(path)).end();
  const [response] = (await once(sent, 'response')) as [IncomingMessage]; // as: node's event
  let bytes = 0;
  for await (const chunk of response) {
    bytes += (chunk as Buffer).length; // as: no encoding is set
    if (bytes >= bytesWanted) break;
  }
  expect(bytes).toBeGreaterThanOrEqual(bytesWanted);
  const held = (): number => process.memoryUsage().arrayBuffers - before;
  // What a buffer took is given back a while after it was found to be garbage.
  for (let round = 0; round < 50 && held() > maxHeldBytes; round++) await collectGarbage();
  return held();
}

it('a list holds them all', async () => {
  const { json } = await server.ask(`${desks}?limit=3`);
  const items = json['items'] as { metadata: { name: string }; spec: object }[]; // as: a list
  expect(items.map(({ metadata }) => metadata.name)).toEqual(['d0', 'd1', 'd10']);
  for (const { spec } of items) expect(Object.keys(spec)).toEqual(['n', 'drawers']);
  expect(isDeepStrictEqual(items[2]?.spec, { n: 10, drawers })).toBe(true);
});

it.each([desks, `${desks}?watch=1&resourceVersion=0`])('nothing of %s stays', async (path) => {
  expect(await buffersAfter(path, count * objectBytes)).toBeLessThanOrEqual(maxHeldBytes);
});
