// Tests persistent HTTP/1.1 connections and streamed responses.
import { once } from 'node:events';
import { connect } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';
import { hasTcpKeepAlive } from '../../support/system-connections.js';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

async function exchange(text: string): Promise<string> {
  const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
  const chunks: string[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk.toString()));
  await once(socket, 'secureConnect');
  socket.write(text);
  await once(socket, 'close');
  return chunks.join('');
}

const statuses = (response: string): string[] =>
  [...response.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, code = '']) => code);

describe('a connection', () => {
  it('serves pipelined requests with and without bodies in order', async () => {
    const requestHead = (line: string, ...headers: string[]): string =>
      [`${line} HTTP/1.1`, 'Host: a', ...headers, '', ''].join('\r\n');
    const response = await exchange(
      [
        requestHead('GET /healthz'),
        requestHead('GET /version', 'Content-Length: 0'),
        `${requestHead('GET /livez', 'Content-Length: 5')}hello`,
        requestHead('GET /nothing'),
        `${requestHead('GET /readyz', 'Transfer-Encoding: chunked')}0\r\n\r\n`,
        requestHead('DELETE /healthz'),
        requestHead('GET /healthz', 'Connection: close'),
      ].join(''),
    );
    expect(statuses(response)).toEqual(['200', '200', '200', '403', '200', '403', '200']);
  });

  it('has TCP keepalive enabled', async () => {
    const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    socket.write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await once(socket, 'data');
    expect(await hasTcpKeepAlive(server.port, socket.localPort)).toBe(true);
    socket.destroy();
  });

  it('that closes in the middle of a response does not affect the server', async () => {
    const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    socket.write('GET /openapi/v2 HTTP/1.1\r\nHost: a\r\n\r\n');
    socket.destroy();
    await once(socket, 'close');
    expect((await server.request('/healthz')).code).toBe(200);
  });
});

describe('a long table', () => {
  const rows = 150;
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  const namesOf = (text: string): string[] =>
    // Safe because the response is a Table.
    (JSON.parse(text) as { rows: { cells: string[] }[] }).rows.map(({ cells }) => cells[0] ?? '');
  const expected = Array.from({ length: rows }, (_, i) => `row-${String(i).padStart(3, '0')}`);

  beforeAll(async () => {
    await Promise.all(
      expected.map((name) => server.post(configmaps, configmap(name, { text: 'ä'.repeat(1000) }))),
    );
  });

  it('is streamed with all rows and no Content-Length', async () => {
    const path = `${configmaps}?includeObject=Object&fieldSelector=metadata.name!=kube-root-ca.crt`;
    const { headers, text } = await server.request(path, { headers: { accept } });
    expect(namesOf(text)).toEqual(expected);
    expect(headers['content-length']).toBeUndefined();
  });

  it('is compressed on request', async () => {
    const path = `${configmaps}?fieldSelector=metadata.name!=kube-root-ca.crt`;
    const { headers, body } = await server.request(path, {
      headers: { accept, 'accept-encoding': 'gzip' },
    });
    expect(headers['content-encoding']).toBe('gzip');
    expect(namesOf(gunzipSync(body).toString())).toEqual(expected);
  });

  it('has a Content-Length when limited to a short page', async () => {
    const { headers, text } = await server.request(`${configmaps}?limit=10`, {
      headers: { accept },
    });
    expect(namesOf(text)).toHaveLength(10);
    expect(Number(headers['content-length'])).toBe(Buffer.byteLength(text));
  });
});
