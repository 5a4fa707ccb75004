// Tests malformed and incomplete HTTP requests, each on its own connection. The server must respond
// or disconnect promptly, store nothing and keep serving.
import { once } from 'node:events';
import { connect } from 'node:tls';
import type { ApiClient } from '../support/clients/api-client.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

let server: ServerProcess;
let api: ApiClient;

beforeAll(async () => {
  server = await ServerProcess.start(['--in-memory']);
  ({ api } = server);
});

afterAll(async () => {
  expect((await api.get('/readyz')).text).toBe('ok');
  expect((await api.get(configMaps)).json['items']).toEqual([]);
  await server.stop();
});

const configMaps = '/api/v1/namespaces/default/configmaps';

/** Sends raw bytes and returns everything that the server writes until it closes the connection. */
async function sendRaw(bytes: string | Uint8Array, shouldEnd = false): Promise<string> {
  const socket = await api.socket();
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.on('error', () => undefined);
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.write(bytes);
  if (shouldEnd) socket.end();
  await closed;
  return Buffer.concat(chunks).toString();
}

const commonHeaders = 'Host: x\r\nContent-Type: application/json\r\nConnection: close\r\n';
const post = (more: string): string => `POST ${configMaps} HTTP/1.1\r\n${commonHeaders}${more}`;
const object = '{"metadata":{"name":"half"}}';

describe('the listener', () => {
  it.each<[what: string, status: number, bytes: string | Uint8Array]>([
    ['random bytes', 400, Uint8Array.of(0, 1, 2, 0xff, 0xfe)],
    ['a method in lower case', 400, `get /healthz HTTP/1.1\r\n${commonHeaders}\r\n`],
    ['a request without Host', 400, 'GET /healthz HTTP/1.1\r\nConnection: close\r\n\r\n'],
    ['a negative length', 400, post(`Content-Length: -1\r\n\r\n${object}`)],
    ['a length that overflows', 400, post(`Content-Length: ${'9'.repeat(30)}\r\n\r\n{}`)],
    ['a length that is too great', 413, post('Content-Length: 99999999999\r\n\r\n{}')],
    ['a length that is too small', 400, post(`Content-Length: 5\r\n\r\n${object}`)],
    ['two lengths', 400, post(`Content-Length: 2\r\nContent-Length: 3\r\n\r\n{} `)],
    ['a length and chunks', 400, post('Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n{}')],
    ['an invalid chunk size', 400, post('Transfer-Encoding: chunked\r\n\r\nzz\r\n{}')],
    [
      '64 KiB of headers',
      431,
      `GET /healthz HTTP/1.1\r\n${commonHeaders}X: ${'a'.repeat(70_000)}\r\n\r\n`,
    ],
    [
      '2,001 headers',
      431,
      `GET /healthz HTTP/1.1\r\n${commonHeaders}${'A:\r\n'.repeat(1_998)}\r\n`,
    ],
    [
      '2,001 headers, in an upgrade request',
      431,
      `GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\n${'Upgrade: x\r\n'.repeat(1_999)}\r\n`,
    ],
    ['an unknown Expect header', 417, post('Expect: tea\r\nContent-Length: 2\r\n\r\n{}')],
  ])('responds to %s with %d', async (_what, status, bytes) => {
    expect(await sendRaw(bytes)).toMatch(new RegExp(`^HTTP/1.1 ${String(status)} `));
  });

  it('handles a large request sent immediately after the TLS handshake', async () => {
    const json = JSON.stringify({ data: { a: 'a'.repeat(100_000) } });
    const length = `Content-Length: ${json.length}\r\n\r\n`;
    expect(await sendRaw(`${post(length)}${json}`)).toMatch(/^HTTP\/1.1 422 /);
  });

  it('responds once to a request followed by undeclared body bytes', async () => {
    const output = await sendRaw(`DELETE /nowhere HTTP/1.1\r\nHost: x\r\n\r\n${object}`);
    expect(output.match(/HTTP\/1.1 \d+/g)).toEqual(['HTTP/1.1 404']);
  });

  it('responds to a read whose client half-closes the connection at once', async () => {
    for (let i = 0; i < 20; i++) {
      const output = await sendRaw('GET /version HTTP/1.1\r\nHost: x\r\n\r\n', true);
      expect(output).toMatch(/^HTTP\/1.1 200 /);
    }
  });

  it('responds with 400 to plain HTTP', async () => {
    const response = await fetch(`http://${api.url.host}/healthz`);
    const output = [response.status, await response.text()];
    expect(output).toEqual([400, 'Client sent an HTTP request to an HTTPS server.\n']);
  });

  it.each([
    ['X25519', true],
    ['P-384', true],
    // A large finite-field group blocks the event loop for 150 ms.
    ['ffdhe2048', false],
  ])(
    'completes the handshake with a client that supports only %s: %s',
    async (ecdhCurve, isAccepted) => {
      const { hostname: host, port } = api.url;
      const socket = connect({ host, port: Number(port), ecdhCurve, rejectUnauthorized: false });
      const connected = once(socket, 'secureConnect').then(
        () => true,
        () => false,
      );
      expect(await connected).toBe(isAccepted);
      socket.destroy();
    },
  );

  it('stores nothing from a truncated body', async () => {
    const length = object.length + 10;
    const output = await sendRaw(post(`Content-Length: ${String(length)}\r\n\r\n${object}`), true);
    expect(output).toMatch(/^HTTP\/1.1 400 /);
    expect((await api.get(`${configMaps}/half`)).code).toBe(404);
  });

  it('accepts the absolute form, any case of header names and HTTP/1.0', async () => {
    const absolute =
      'GET https://elsewhere/healthz HTTP/1.1\r\nHOST: x\r\nCONNECTION: close\r\n\r\n';
    expect(await sendRaw(absolute)).toMatch(/^HTTP\/1.1 200 OK[^]*\r\n\r\nok$/);
    expect(await sendRaw('GET /healthz HTTP/1.0\r\n\r\n')).toMatch(/^HTTP\/1.1 200 OK/);
  });

  it('responds to pipelined requests in order', async () => {
    const requests = ['/healthz', '/nowhere', '/healthz'].map(
      (path, at) =>
        `GET ${path} HTTP/1.1\r\nHost: x\r\n${at === 2 ? 'Connection: close\r\n' : ''}\r\n`,
    );
    const output = await sendRaw(requests.join(''));
    expect(output.match(/HTTP\/1.1 \d+/g)).toEqual([
      'HTTP/1.1 200',
      'HTTP/1.1 404',
      'HTTP/1.1 200',
    ]);
  });
});
