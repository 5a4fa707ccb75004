// Tests requests for a custom resource whose CRD is deleted while the body is being uploaded.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { TestServer } from '../../support/running-server.js';

const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const desks = '/apis/example.com/v1/namespaces/default/desks';

const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'desks.example.com' },
  spec: {
    group: 'example.com',
    names: { plural: 'desks', singular: 'desk', kind: 'Desk', listKind: 'DeskList' },
    scope: 'Namespaced',
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
        },
      },
    ],
  },
};

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

it.each([
  ['POST', desks, 'application/json'],
  ['PUT', `${desks}/a`, 'application/json'],
  ['PATCH', `${desks}/a`, 'application/merge-patch+json'],
  ['PATCH', `${desks}/a?fieldManager=me`, 'application/apply-patch+yaml'],
  ['DELETE', `${desks}/a`, 'application/json'],
])(
  '%s %s (%s) returns 404 if the CRD is deleted before the body arrives',
  async (method, path, type) => {
    await server.post(crdsPath, crd);
    while ((await server.request(desks)).code !== 200);
    await server.post(desks, {
      apiVersion: 'example.com/v1',
      kind: 'Desk',
      metadata: { name: 'a' },
    });
    const body = JSON.stringify({
      apiVersion: 'example.com/v1',
      kind: 'Desk',
      metadata: { name: method === 'POST' ? 'b' : 'a' },
    });
    const headers = { 'Content-Type': type, 'Content-Length': String(body.length) };
    const sent = request(server.options(path, { method, headers }));
    sent.write(body.slice(0, 10));
    await server.request(`${crdsPath}/desks.example.com`, { method: 'DELETE' });
    while ((await server.request(desks)).code !== 404);
    sent.end(body.slice(10));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const text = Buffer.concat(await response.toArray()).toString();
    expect(text).toContain('the server could not find the requested resource');
    expect(response.statusCode).toBe(404);
  },
);
