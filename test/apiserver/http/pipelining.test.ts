// Tests HTTP/1.1 pipelining, including connections that close with requests pending.
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { connect, type TLSSocket } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
  await server.post(configmaps, configmap('big', { big: 'x'.repeat(1_000_000) }));
});
afterAll(() => server.stop());

async function connectAsAdmin(): Promise<TLSSocket> {
  const socket = connect({ ...server.admin.options, port: server.port, host: '127.0.0.1' });
  socket.on('error', () => undefined);
  await once(socket, 'secureConnect');
  return socket;
}

const request = (line: string, body = ''): string =>
  `${line} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;

describe('a request pipelined behind an unread response', () => {
  const long = 'x'.repeat(100_000);

  it.each(['whole', 'with its body later'])('is processed when it is sent %s', async (how) => {
    const socket = await connectAsAdmin();
    // Exceed the socket buffers, so that the last response is blocked on the client.
    socket.write(request(`GET ${configmaps}/big`).repeat(16));
    await once(socket, 'readable');
    const names = ['first', 'second', 'third'].map((name) => `${name}-${how.length}`);
    for (const name of names) {
      const text = request(`POST ${configmaps}`, JSON.stringify(configmap(name, { long })));
      const headLength = how === 'whole' ? text.length : text.indexOf('{');
      socket.write(text.slice(0, headLength));
      await server.request('/healthz');
      socket.write(text.slice(headLength));
    }
    socket.resume();
    const isStored = async (name: string): Promise<boolean> => {
      const { code, text } = await server.request(`${configmaps}/${name}`);
      return code === 200 && text.includes(long);
    };
    while (!socket.destroyed && !(await isStored(names[2] ?? ''))) await server.request('/healthz');
    expect(await Promise.all(names.map(isStored))).toEqual([true, true, true]);
    socket.destroy();
  });
});

it.each(['websocket', 'SPDY/3.1'])(
  'a pipelined %s upgrade request is served in order without upgrading',
  async (protocol) => {
    const socket = await connectAsAdmin();
    const headers = `Host: a\r\nConnection: Upgrade\r\nUpgrade: ${protocol}\r\nSec-WebSocket-Key: a\r\n\r\n`;
    const watch = `GET ${configmaps}?watch=1&timeoutSeconds=1 HTTP/1.1\r\n${headers}`;
    socket.write(`${request(`GET ${configmaps}/big`)}${request('GET /livez')}${watch}`);
    const responses = await text(socket);
    expect(responses).toMatch(
      /^HTTP.* 200 [^]*x{9}"[^]*HTTP.* 200 [^]*ok[^]*HTTP.* 200 [^]*"ADDED"/,
    );
  },
);

it('watches pipelined behind another watch do not buffer events', async () => {
  const socket = await connectAsAdmin();
  let text = '';
  socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')));
  const before = await eventsSent();
  socket.write(request(`GET ${configmaps}?watch=1&resourceVersion=1`).repeat(20));
  while (!text.includes('"ADDED"')) await server.request('/healthz');
  await server.post(configmaps, configmap('seen-by-all'));
  while (!text.includes('seen-by-all')) await server.request('/healthz');
  expect((await eventsSent()) - before).toBe(text.split('"type":"ADDED"').length - 1);
  socket.destroy();
});

async function eventsSent(): Promise<number> {
  const { text } = await server.request('/metrics');
  return Number(/^apiserver_watch_events_total.*"ConfigMap".* (\d+)$/m.exec(text)?.[1] ?? 0);
}

it('a client that pipelines thousands of requests gets all responses', async () => {
  const socket = await connectAsAdmin();
  const sent = 20_000;
  let responses = 0;
  socket.on('data', (chunk: Buffer) => {
    responses += chunk.toString('latin1').split('HTTP/1.1 200').length - 1;
    if (responses >= sent) socket.destroy();
  });
  socket.write('GET /livez HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(sent));
  await once(socket, 'close');
  expect(responses).toBe(sent);
  expect((await server.request('/livez')).code).toBe(200);
});

describe('a connection that closes', () => {
  it('releases the in-flight slots of requests with queued responses', async () => {
    const socket = await connectAsAdmin();
    socket.write(request(`GET ${configmaps}/big`).repeat(16));
    await once(socket, 'readable');
    expect(await inFlight()).toBeGreaterThan(1);
    socket.destroy();
    // The metrics request counts itself. The close is asynchronous, so poll.
    for (let tries = 0; (await inFlight()) > 1 && tries < 50; tries++)
      await server.request('/healthz');
    expect(await inFlight()).toBe(1);
  });

  const inFlight = async (): Promise<number> => {
    const { text } = await server.request('/metrics');
    return Number(/^apiserver_current_inflight_requests.*readOnly.* (\d+)$/m.exec(text)?.[1]);
  };
});
