// Tests backpressure from a client that does not read.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { expect, it } from '@jest/globals';
import { writeReply } from '../../../../apiserver/http/response/write-response.js';
import type { RequestContext } from '../../../../apiserver/http/request-context.js';
import type { OutputLimits } from '../../../../apiserver/http/response/stream-output.js';

it('writes a large body in chunks and waits for the client', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  // Safe because the server listens on TCP.
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.pause().write('GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  const eventArgs = await once(server, 'request');
  // Safe because the request event has these arguments.
  const [request, response] = eventArgs as [IncomingMessage, ServerResponse];
  const call = { request, response, auditId: '', ticket: undefined, warnings: [] };
  const body = new Uint8Array(64 * 1024 * 1024);
  const written = writeReply(
    call as unknown as RequestContext, // Safe because only these fields are used.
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
