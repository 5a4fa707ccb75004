import { TestServer } from '../../../support/servers/running-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

it('lists recent requests for the "event loop blocked" log message', async () => {
  await server.request('/api/v1/nodes');
  // After this round trip, the previous request has also finished on the server.
  await server.request('/version');
  const sinceMs = performance.now();
  await server.request('/api/v1/namespaces/default/pods?limit=1');
  const names = server.server.requestsSince(sinceMs);
  expect(names).toContain('GET /api/v1/namespaces/default/pods');
  expect(names).not.toContain('GET /api/v1/nodes');
});
