// Tests clients that stop sending or reading, over gRPC and through the gateway.
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { encodeGrpcFrame } from '../../../store/consensus/peers/connection.ts';
import { until } from '../../support/until.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { base64, runApi, type RunningApi } from './running-api.ts';
import { RawClient } from './raw-client.ts';

const slowReaderTimeoutMs = 200;
let running: RunningApi;
let client: RawClient;
beforeAll(async () => {
  running = await runApi({}, { slowReaderTimeoutMs });
  client = new RawClient(running.url);
  const value = Buffer.alloc(1_000_000, 'v');
  // Socket buffers hold fewer than 16 of these values, and the gRPC client buffers 16 responses.
  for (let i = 0; i < 50; i++)
    await client.request('etcdserverpb.KV/Put', { key: Buffer.from(`a${i % 16}`), value });
});
afterAll(async () => {
  client.close();
  await running.close();
});

it('closes a gateway connection whose client does not read the response', async () => {
  const { hostname, port } = new URL(running.url);
  const body = JSON.stringify({ key: base64('a'), range_end: base64('b') });
  const socket = connect(Number(port), hostname);
  socket.write(
    `POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  // Receive the first bytes, then read nothing until the server closes the connection.
  await once(socket, 'readable');
  const { metrics } = running.api;
  // The gRPC client's connection stays open.
  while (metrics.connections > 1) await new Promise(setImmediate);
  await new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
  // The values alone have 16 MB.
  expect(socket.bytesRead).toBeLessThan(16_000_000);
});

it.each([
  ['/v3/kv/put', ''],
  ['/v3/kv/put', '{"key":'],
  ['/v3/election/observe', ''],
  ['/v3/watch', '{"create_request":'],
])('closes a gateway connection whose upload to %s stalls after %j', async (path, start) => {
  const { hostname, port } = new URL(running.url);
  const socket = connect(Number(port), hostname);
  socket.write(`POST ${path} HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n${start}`);
  expect(await socket.toArray()).toEqual([]);
});

it('stops reading the keep-alives of a gateway client that reads no response', async () => {
  const session = connectHttp2(running.url, { settings: { initialWindowSize: 0 } });
  const stream = session.request({ ':method': 'POST', ':path': '/v3/lease/keepalive' });
  const body = '{"ID":1}'.padEnd(100).repeat(10_000);
  stream.on('error', () => undefined).write(body);
  await once(stream, 'aborted');
  const { bytesWritten } = session.socket;
  session.destroy();
  expect(bytesWritten).toBeLessThan(body.length / 2);
});

it('cancels a watch whose client stops reading, even after an idle period', async () => {
  const { metrics } = running.api;
  const stream = client.stream('etcdserverpb.Watch/Watch');
  const range = { key: Buffer.from('a'), range_end: Buffer.from('b') };
  stream.send({ create_request: range });
  await stream.next();
  await new Promise<void>((resolve) => systemClock.after(2 * slowReaderTimeoutMs, resolve));
  stream.pause();
  stream.send({ create_request: { ...range, start_revision: 1 } });
  while (metrics.watchStreams > 0) await new Promise(setImmediate);
  stream.resume();
  while (await stream.next());
  expect(stream.failure?.code).toBe(1);
});

// Both requests cover the keys from "a" to "b", and the watch starts at revision 1.
it.each([
  ['Watch/Watch', '0a080a01611201621801', 'localhost'],
  ['Watch/Watch', '0a080a01611201621801', '#initially=[localhost]'],
  ['KV/Range', '0a0161120162', 'localhost'],
])(
  'closes the connection of a %s call whose client stops reading its socket (%s to %s)',
  async (method, hex, authority) => {
    const { metrics } = running.api;
    const { hostname, port } = new URL(running.url);
    const socket = connect(Number(port), hostname).on('error', () => undefined);
    const relay = new Duplex({
      read: () => undefined,
      write: (chunk, _encoding, done) => void socket.write(chunk, done),
    });
    socket.on('data', (chunk) => {
      if (socket.bytesRead > 10_000) socket.pause();
      else relay.push(chunk);
    });
    // With large windows, it is the socket that blocks and not HTTP/2's flow control.
    const settings = { initialWindowSize: 2 ** 30 };
    const session = connectHttp2(running.url, { settings, createConnection: () => relay });
    try {
      await once(session, 'connect');
      session.setLocalWindowSize(2 ** 30);
      await until(() => metrics.connections === 2);
      const call = session.request({
        ':method': 'POST',
        ':path': `/etcdserverpb.${method}`,
        ':authority': authority,
        'content-type': 'application/grpc',
        te: 'trailers',
      });
      call.write(encodeGrpcFrame(Buffer.from(hex, 'hex')));
      if (method === 'KV/Range') call.end();
      await until(() => socket.isPaused());
      await until(() => metrics.connections === 1 && metrics.watchStreams === 0);
      expect(socket.bytesRead).toBeLessThan(1_000_000);
    } finally {
      session.destroy();
      socket.destroy();
    }
  },
);
