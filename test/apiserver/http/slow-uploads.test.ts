// A request whose body is not needed gets its response at once and holds no in-flight slot, even if
// the upload never finishes.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { connect } from 'node:tls';
import { expect, it } from '@jest/globals';
import { configmaps, TestServer } from '../../support/running-server.js';

it('rejects an unauthorized write without waiting for its body', async () => {
  const server = await TestServer.start();
  const responses = Array.from({ length: 20 }, async () => {
    const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    socket.write(`POST ${configmaps} HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n{`);
    const [response] = (await once(socket, 'data')) as [Buffer];
    return { socket, line: response.toString().split('\r\n', 1)[0] };
  });
  const rejected = await Promise.all(responses);
  expect(new Set(rejected.map(({ line }) => line))).toEqual(new Set(['HTTP/1.1 403 Forbidden']));
  const inFlight = /^apiserver_current_inflight_requests\{request_kind="mutating"\} 0$/m;
  while (!inFlight.test((await server.request('/metrics')).text)) await server.request('/healthz');
  for (const { socket } of rejected) socket.destroy();
  await server.stop();
});

it('does not buffer the body of a Pod attach request, which no limit would cover', async () => {
  const server = await TestServer.start();
  const headers = { 'Content-Length': '100000' };
  const path = '/api/v1/namespaces/default/pods/a/attach';
  const sent = request(server.options(path, { method: 'POST', headers }));
  sent.write('{');
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  expect(response.statusCode).toBe(404);
  response.resume();
  sent.on('error', () => undefined).destroy();
  await server.stop();
});
