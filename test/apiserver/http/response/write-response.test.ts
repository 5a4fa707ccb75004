// Tests how replies are written to a socket.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { writeReply } from '../../../../apiserver/http/response/write-response.ts';
import { RequestContext, type Output } from '../../../../apiserver/http/request-context.ts';
import type { OutputLimits } from '../../../../apiserver/http/response/stream-output.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

it('writes a large body in chunks and waits for the client', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  // Safe because the server listens on TCP.
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.pause().write('GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  const eventArgs = await once(server, 'request');
  // Safe because the request event has these arguments.
  const [request, response] = eventArgs as [IncomingMessage, ServerResponse];
  const call = new RequestContext(request, response, new SteppedClock(), new Memory());
  const body = new Uint8Array(64 * 1024 * 1024);
  const written = writeReply(
    call,
    { type: 'bytes', code: 200, contentType: 'text/plain', body },
    {} as OutputLimits, // Safe because the limits apply only to watches.
  );
  expect(response.writableLength).toBeLessThan(1024 * 1024);
  let length = 0;
  client.on('data', (bytes: Buffer) => (length += bytes.length)).resume();
  const closed = once(client, 'close');
  await written;
  await closed;
  expect(length).toBeGreaterThan(body.length);
  server.close();
});

/** Streams the same writes to two clients, and returns the body that each received on the wire. */
async function streamToClients(version: string, batches: readonly string[][]): Promise<string[]> {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const outputs: Output[] = [];
  const received: Promise<string>[] = [];
  for (let i = 0; i < 2; i++) {
    // Safe because the server listens on TCP.
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    client.write(`GET / HTTP/${version}\r\nHost: a\r\nConnection: close\r\n\r\n`);
    received.push(text(client));
    const [request, response] = await once(server, 'request');
    const context = { request, response, auditId: '', warnings: [], onFinish: () => undefined };
    await writeReply(
      // Safe because only these fields are used.
      { ...context, clock: new SteppedClock() } as unknown as RequestContext,
      {
        type: 'stream',
        code: 200,
        contentType: 'text/plain',
        writeBody: (out) => outputs.push(out),
      },
      { maxWatchQueueBytes: 1024, maxUnreadMs: 1000 },
    );
  }
  for (const batch of batches) {
    await setImmediate();
    for (const bytes of batch.map((part) => Buffer.from(part)))
      for (const output of outputs) output.write(bytes);
  }
  for (const output of outputs) output.end();
  return (await Promise.all(received)).map((wire) => wire.slice(wire.indexOf('\r\n\r\n') + 4));
}

const batches = [['one', 'two'], [''], ['three'], ['0123456789abcdef']];

it('sends the writes of one iteration to each HTTP/1.1 stream as one chunk, and no empty chunk', async () => {
  const body = '6\r\nonetwo\r\n5\r\nthree\r\n10\r\n0123456789abcdef\r\n0\r\n\r\n';
  expect(await streamToClients('1.1', batches)).toEqual([body, body]);
});

it('sends a stream to an HTTP/1.0 client without chunks', async () => {
  const body = 'onetwothree0123456789abcdef';
  expect(await streamToClients('1.0', batches)).toEqual([body, body]);
});
