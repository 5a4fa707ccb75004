// Tests the pipelining and buffering limits that are added to Node's HTTP/1 server.
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import { connect, createServer as createListener, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';
import {
  createUnboundHttpServer,
  maxPipelinedRequests,
  withPipelining,
} from '../../../runtime/net/http1-pipelining.ts';

let server = withPipelining(createServer());
beforeEach(async () => {
  server = withPipelining(createServer());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/** Sends `count` one-byte chunks followed by a second request, and returns the server's output. */
async function send(count: number): Promise<string> {
  const { port } = server.address() as AddressInfo; // Safe because the server listens on TCP.
  const socket = connect(port, '127.0.0.1');
  socket.write('POST /first HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n');
  const chunks = '0123456789'.replace(/./g, '1\r\n$&\r\n');
  for (let i = 0; i < count; i += 10) socket.write(chunks);
  socket.write('0\r\n\r\nGET /second HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  return text(socket);
}

it('coalesces one-byte chunks that arrive together', async () => {
  let pieces = 0;
  let body = '';
  server.on('request', (request, response) => {
    request.on('data', (bytes: Buffer) => {
      pieces++;
      body += bytes.toString();
    });
    request.once('end', () => response.end(request.url));
  });
  const responses = await send(100_000);
  expect(responses).toMatch(/\/first[^]*\/second/);
  expect(body).toBe('0123456789'.repeat(10_000));
  expect(pieces).toBeLessThan(1_000);
});

it('discards an unread body and keeps the connection usable', async () => {
  server.on('request', (request, response) => response.end(request.url));
  expect(await send(100_000)).toMatch(/\/first[^]*\/second/);
});

async function overTls(listener: RequestListener): Promise<[TlsServer, TLSSocket]> {
  const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  const authority = createCa('test', valid);
  const { certificate: cert, key } = createServerCertificate(
    authority,
    'server',
    ['127.0.0.1'],
    valid,
  );
  const encrypted = withPipelining(createTlsServer({ cert, key }, listener));
  encrypted.listen(0, '127.0.0.1');
  await once(encrypted, 'listening');
  const { port } = encrypted.address() as AddressInfo; // Safe because the server listens on TCP.
  return [encrypted, connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false })];
}

it('coalesces small TLS records that arrive together', async () => {
  const size = 2_000_000;
  let pieces = 0;
  const countPieces: RequestListener = (request, response) => {
    request.on('data', () => pieces++);
    request.once('end', () => response.end());
  };
  const [encrypted, socket] = await overTls(countPieces);
  socket.setMaxSendFragment(512);
  socket.write(
    `POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: ${size}\r\n\r\n`,
  );
  socket.write(Buffer.alloc(size));
  expect(await text(socket)).toContain('200 OK');
  expect(pieces).toBeLessThan(size / 512 / 4);
  encrypted.close();
});

it('serves as many pipelined TLS requests as the limit allows, repeatedly', async () => {
  const [encrypted, socket] = await overTls((request, response) => {
    void text(request).then(({ length }) => response.end(`${request.url}:${length},`));
  });
  const body = '\r\n\r\n'.repeat(1_000);
  const urls = Array.from({ length: 1 + maxPipelinedRequests.tls }, (_, at) => `/${at}`);
  const requests = urls.map(
    (url) => `POST ${url} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  for (let round = 0; round < 2; round++) {
    socket.write(requests.join(''));
    let output = '';
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      output += String(chunk);
      if (output.includes(`${urls.at(-1)}:`)) break;
    }
    expect(output.match(/\/\d+:\d+(?=,)/g)).toEqual(urls.map((url) => `${url}:${body.length}`));
  }
  socket.destroy();
  encrypted.close();
});

// Node's parser accepts RTSP requests too.
it.each(['HTTP/1.1', 'RTSP/1.1'])(
  'closes a TLS connection that pipelines more, without parsing the rest (%s)',
  async (version) => {
    const closed: Promise<unknown>[] = [];
    const [encrypted, socket] = await overTls((_, response) => {
      closed.push(once(response, 'close'));
    });
    socket.on('error', () => undefined).resume();
    socket.write(`GET / ${version}\r\nHost: a\r\n\r\n`.repeat(5_000));
    await new Promise((resolve) => socket.once('close', resolve));
    await Promise.all(closed);
    expect(closed.length).toBeGreaterThan(maxPipelinedRequests.tls);
    expect(closed.length).toBeLessThan(3 * maxPipelinedRequests.tls);
    encrypted.close();
  },
);

it('preserves body order when a connection is handed back to the server', async () => {
  const [encrypted, socket] = await overTls((request, response) => {
    void text(request).then((body) => response.end(body));
  });
  encrypted.on('upgrade', (_request, connection: TLSSocket, early: Buffer) => {
    const head = `POST / HTTP/1.1\r\nConnection: close\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`;
    connection.unshift(Buffer.concat([Buffer.from(head), early]));
    encrypted.emit('secureConnection', connection);
    socket.write(body);
  });
  const body = Array.from({ length: 5_000 }, (_, at) => `${at}\r\n\r\nHTTP/1.1`).join('');
  socket.write('POST / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: other\r\n\r\n');
  expect(await text(socket)).toContain(body);
  encrypted.close();
});

it('closes a connection that is handed back while an earlier response is pending', async () => {
  const [encrypted, socket] = await overTls(() => undefined);
  encrypted.on('upgrade', (_request, connection) => encrypted.emit('secureConnection', connection));
  const head = 'GET / HTTP/1.1\r\nHost: a\r\n';
  socket.write(`${head}\r\n${head}Connection: Upgrade\r\nUpgrade: other\r\n\r\n`);
  expect(await text(socket)).toBe('');
  encrypted.close();
});

it('times out slow request headers on a server that is handed its connections', async () => {
  const given = createUnboundHttpServer((_, response) => response.end(), 50);
  const listener = createListener((socket) => given.emit('connection', socket));
  listener.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  // Safe because the server listens on TCP.
  const socket = connect((listener.address() as AddressInfo).port, '127.0.0.1');
  socket.write('GET / HTTP/1.1\r\n');
  expect(await text(socket)).toContain('408');
  given.close();
  listener.close();
});

it('sends "100 Continue" only after the earlier responses', async () => {
  server.on('request', (request, response) => {
    request.resume().once('end', () => {
      // The first response is produced last.
      if (request.url === '/first') setImmediate(() => response.end('first'));
      else response.end(Buffer.from('second'));
    });
  });
  const { port } = server.address() as AddressInfo; // Safe because the server listens on TCP.
  const socket = connect(port, '127.0.0.1');
  const second =
    'POST /second HTTP/1.1\r\nHost: a\r\nConnection: close\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nx';
  socket.write(`GET /first HTTP/1.1\r\nHost: a\r\n\r\n${second}`);
  const responses = await text(socket);
  expect(responses).toMatch(/200 OK[^]*first.*100 Continue\r\n\r\n.*200 OK[^]*second/);
  expect(responses.match(/second/g)).toHaveLength(1);
});
