import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { connect, type TLSSocket } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import { configMap } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';
import { hasTcpKeepAlive } from '../../../support/network/system-connections.ts';

// Tests persistent HTTP/1.1 connections and streamed responses.
describe('connections', () => {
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
      // Concurrent requests would each need a TLS handshake, which is slow on a busy machine.
      for (const name of expected)
        await server.post(configmaps, configMap(name, { text: 'ä'.repeat(1000) }));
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
});

// Tests responses that are in flight during a graceful shutdown.
describe('graceful shutdown', () => {
  it.each([
    ['an object', `${configmaps}/big-0`],
    ['a list', configmaps],
  ])('%s that is being sent arrives complete', async (_what, path) => {
    const server = await TestServer.start();
    const big = 'x'.repeat(900_000);
    for (const name of ['big-0', 'big-1']) await server.post(configmaps, configMap(name, { big }));
    // Use a separate agent, because stopping the test server destroys its own client first.
    const agent = new Agent(server.admin.options);
    const clientRequest = request({ ...server.options(path), agent }).end();
    // Safe because the response event emits an IncomingMessage.
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
    const stopped = server.stop();
    let length = 0;
    // Safe because no encoding is set.
    for await (const chunk of response) length += (chunk as Buffer).length;
    expect(length).toBe(Number(response.headers['content-length']));
    await stopped;
    agent.destroy();
  });

  it('a watch ends cleanly', async () => {
    const server = await TestServer.start();
    const agent = new Agent(server.admin.options);
    const clientRequest = request({ ...server.options(`${configmaps}?watch=true`), agent }).end();
    // Safe because the response event emits an IncomingMessage.
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
    const stopped = server.stop();
    response.resume();
    await once(response, 'end');
    expect(response.complete).toBe(true);
    await stopped;
    agent.destroy();
  });
});

// Tests HTTP/1.1 pipelining, including connections that close with requests pending.
describe('pipelining', () => {
  let server: TestServer;

  beforeAll(async () => {
    server = await TestServer.start();
    await server.post(configmaps, configMap('big', { big: 'x'.repeat(1_000_000) }));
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
        const text = request(`POST ${configmaps}`, JSON.stringify(configMap(name, { long })));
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
      while (!socket.destroyed && !(await isStored(names[2] ?? '')))
        await server.request('/healthz');
      expect(await Promise.all(names.map(isStored))).toEqual([true, true, true]);
      socket.destroy();
    });
  });

  it.each(['websocket', 'SPDY/3.1'])(
    'a pipelined %s upgrade request closes the connection',
    async (protocol) => {
      const socket = await connectAsAdmin();
      const headers = `Host: a\r\nConnection: Upgrade\r\nUpgrade: ${protocol}\r\nSec-WebSocket-Key: a\r\n\r\n`;
      const watch = `GET ${configmaps}?watch=1&timeoutSeconds=1 HTTP/1.1\r\n${headers}`;
      socket.write(`${request(`GET ${configmaps}/big`)}${request('GET /livez')}${watch}`);
      expect(await text(socket)).toBe('');
    },
  );

  it('watches pipelined behind another watch do not buffer events', async () => {
    const socket = await connectAsAdmin();
    let text = '';
    socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')));
    const before = await eventsSent();
    socket.write(request(`GET ${configmaps}?watch=1&resourceVersion=1`).repeat(20));
    while (!text.includes('"ADDED"')) await server.request('/healthz');
    await server.post(configmaps, configMap('seen-by-all'));
    while (!text.includes('seen-by-all')) await server.request('/healthz');
    expect((await eventsSent()) - before).toBe(text.split('"type":"ADDED"').length - 1);
    socket.destroy();
  });

  async function eventsSent(): Promise<number> {
    const { text } = await server.request('/metrics');
    return Number(/^apiserver_watch_events_total.*"ConfigMap".* (\d+)$/m.exec(text)?.[1] ?? 0);
  }

  it('a client that pipelines thousands of requests is disconnected', async () => {
    const socket = await connectAsAdmin();
    socket.on('error', () => undefined).resume();
    socket.write('GET /livez HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(20_000));
    await new Promise((resolve) => socket.once('close', resolve));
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
});

describe('a listener whose requests start in batches', () => {
  it('responds to a request that was received just before shutdown', async () => {
    const server = await TestServer.start();
    const socket = await server.api.socket();
    const stopped = new Promise((resolve) => {
      const stop = (): void => {
        unsubscribe('http.server.request.start', stop);
        resolve(Promise.resolve().then(() => server.server.stop()));
      };
      subscribe('http.server.request.start', stop);
    });
    socket.write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    expect(await text(socket)).toMatch(/^HTTP\/1.1 200 /);
    await stopped;
    await server.stop();
  });
});
