// Webhook servers with unusual HTTP behavior that kube-apiserver copes with.
import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { afterEach, describe, expect, it } from '@jest/globals';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.js';
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.js';
import { resolveWebhookEndpoint } from '../../../apiserver/webhook-client/service-resolver.js';
import { serverOf, sibling, team } from '../../support/ca-hierarchy.js';

const { cert, key } = serverOf(team, ['hook.default.svc']);
const client = new WebhookClient(yieldToEventLoop);
const servers = [];
afterEach(() => {
  client.close();
  for (const server of servers.splice(0)) server.close();
});

/** Returns a function that calls the server through an ExternalName Service. */
async function serve(server, ca = team) {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const clientConfig = {
    service: { namespace: 'default', name: 'hook', port: server.address().port },
    caBundle: Buffer.from(ca.certificate).toString('base64'),
  };
  const service = async () => ({ spec: { type: 'ExternalName', externalName: '127.0.0.1' } });
  const place = await resolveWebhookEndpoint(clientConfig, 10_000, { overrides: {}, service });
  return (timeoutMs = 10_000) =>
    client.call(place, '{"a":1}', timeoutMs, new AbortController().signal);
}

const respond = (code, headers, body) => (_request, response) =>
  response.writeHead(code, headers).end(body);
const echo = (request, response) => request.pipe(response);

describe.each([
  ['HTTP/1.1', createServer],
  ['HTTP/2-only', createSecureServer],
])('an %s webhook', (_name, create) => {
  const start = (handler, ca) => serve(create({ cert, key }, handler), ca);

  it('answers concurrent and later calls', async () => {
    const call = await start(echo);
    expect(await Promise.all([call(), call(), call()])).toEqual([{ a: 1 }, { a: 1 }, { a: 1 }]);
    expect(await call()).toEqual({ a: 1 });
  });

  it('is rejected if its certificate is from another CA', async () => {
    const call = await start(echo, sibling);
    await expect(call()).rejects.toThrow('certificate signed by unknown authority');
  });

  it.each([
    ['gzip', { 'content-encoding': 'gzip' }, gzipSync('{"b":2}')],
    ['a byte order mark', {}, '\ufeff{"b":2}'],
    ['20 KB of headers', { 'x-padding': 'x'.repeat(20_000) }, '{"b":2}'],
  ])('may respond with %s', async (_what, headers, body) => {
    const call = await start(respond(200, headers, body));
    expect(await call()).toEqual({ b: 2 });
  });

  it.each([
    ['is too large', gzipSync(Buffer.alloc(9 * 2 ** 20)), 'the response has more than'],
    ['is corrupt', 'not gzip', 'incorrect header check'],
  ])('fails if its gzip body %s', async (_what, body, message) => {
    const call = await start(respond(200, { 'content-encoding': 'gzip' }, body));
    await expect(call()).rejects.toThrow(message);
  });

  it('is called again after a 429 or 503 with Retry-After', async () => {
    const handlers = [429, 503].map((code) => respond(code, { 'retry-after': '0' }));
    const call = await start((...args) => (handlers.shift() ?? echo)(...args));
    expect(await call()).toEqual({ a: 1 });
  });

  it.each([
    [{}, 1],
    [{ 'retry-after': '0' }, 11],
  ])('that always answers 503 with %j is called %i times', async (headers, expected) => {
    let calls = 0;
    const call = await start((_request, response) => {
      calls++;
      response.writeHead(503, headers).end();
    });
    await expect(call()).rejects.toThrow('currently unable to handle the request');
    expect(calls).toBe(expected);
  });

  it.each([
    ['never answers', () => undefined],
    ['asks for a longer wait', respond(503, { 'retry-after': '3600' })],
  ])('times out if it %s, and works afterwards', async (_what, first) => {
    let handler = first;
    const call = await start((...args) => handler(...args));
    await expect(call(200)).rejects.toThrow('context deadline exceeded');
    handler = echo;
    expect(await call()).toEqual({ a: 1 });
  });
});

it('uses HTTP/2 if the server ignores the offer of HTTP/1.1 and then disconnects', async () => {
  const withoutAlpn = createTlsServer({ cert, key }, (socket) => socket.resume().end());
  const http2 = createSecureServer({ cert, key }, echo);
  const queue = [withoutAlpn];
  const call = await serve(
    createTcpServer((socket) => (queue.shift() ?? http2).emit('connection', socket)),
  );
  expect(await call()).toEqual({ a: 1 });
});

it('reports the HTTP/1.1 error of a server that speaks neither protocol', async () => {
  const call = await serve(
    createTlsServer({ cert, key }, (socket) => {
      socket.on('error', () => undefined).once('data', () => socket.end('hello\r\n'));
    }),
  );
  await expect(call()).rejects.toThrow('malformed HTTP response "hello"');
});
