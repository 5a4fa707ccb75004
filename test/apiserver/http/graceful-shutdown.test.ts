// Tests responses that are in flight during a graceful shutdown.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { expect, it } from '@jest/globals';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';

it.each([
  ['an object', `${configmaps}/big-0`],
  ['a list', configmaps],
])('%s that is being sent arrives complete', async (_what, path) => {
  const server = await TestServer.start();
  const big = 'x'.repeat(900_000);
  for (const name of ['big-0', 'big-1']) await server.post(configmaps, configmap(name, { big }));
  // Use a separate agent, because stopping the test server destroys its own client first.
  const agent = new Agent(server.admin.options);
  const clientRequest = request({ ...server.options(path), agent }).end();
  // Safe because the response event emits an IncomingMessage.
  const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
  const stopped = server.stop();
  let length = 0;
  // Safe because no encoding is set.
  for await (const chunk of response) length += (chunk as Buffer).length;
  expect(length).toBe(Number(response.headers['content-length']));
  await stopped;
  agent.destroy();
});

it('a watch ends cleanly', async () => {
  const server = await TestServer.start();
  const agent = new Agent(server.admin.options);
  const clientRequest = request({ ...server.options(`${configmaps}?watch=true`), agent }).end();
  // Safe because the response event emits an IncomingMessage.
  const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
  const stopped = server.stop();
  response.resume();
  await once(response, 'end');
  expect(response.complete).toBe(true);
  await stopped;
  agent.destroy();
});
