import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { TestServer } from '../../../support/running-server.js';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

it('the server can name what ran lately, for the log line about a long turn', async () => {
  await server.ask('/api/v1/nodes');
  // By now the one before it has ended for the server, too.
  await server.ask('/version');
  const sinceMs = performance.now();
  await server.ask('/api/v1/namespaces/default/pods?limit=1');
  const names = server.server.requestsSince(sinceMs);
  expect(names).toContain('GET /api/v1/namespaces/default/pods');
  expect(names).not.toContain('GET /api/v1/nodes');
});
