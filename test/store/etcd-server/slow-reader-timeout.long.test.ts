// Tests clients that stop reading, over gRPC and through the gateway.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { once } from 'node:events';
import { connect } from 'node:net';
import { systemClock } from '../../../runtime/clock.js';
import { base64, runApi, type RunningApi } from './running-api.js';
import { RawClient } from './raw-client.js';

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
  socket.destroy();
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
