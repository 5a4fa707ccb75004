// Tests HTTP/2 on the API port: parity with HTTP/1.1, multiplexed watches and misbehaving clients.
import assert from 'node:assert/strict';
import { once, type EventEmitter } from 'node:events';
import { constants } from 'node:http2';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import { Http2Client, readLines } from '../../../support/clients/http2-client.ts';
import { configMap } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

let server: TestServer;
let client: Http2Client;

beforeAll(async () => {
  server = await TestServer.start(['--request-timeout=2s']);
});
afterAll(() => server.stop());
beforeEach(async () => {
  client = await Http2Client.connect(server);
});
afterEach(() => {
  client.close();
});

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/** Encodes an HTTP/2 frame (RFC 9113 §4.1). */
function frame(type: number, flags: number, stream: number, payload = Buffer.alloc(0)): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header[3] = type;
  header[4] = flags;
  header.writeUInt32BE(stream, 5);
  return Buffer.concat([header, payload]);
}

/** Waits for the close event. events.once would reject on the error that precedes it. */
const closed = (connection: EventEmitter): Promise<void> =>
  new Promise((resolve) => {
    connection.once('close', resolve);
  });

describe('over HTTP/2', () => {
  it('an object is created, read, changed, watched and deleted', async () => {
    const path = `${configmaps}/verbs`;
    expect((await client.post(configmaps, configMap('verbs', { v: '1' }))).code).toBe(201);
    const read = await client.request(path);
    expect(read.text).toBe((await server.request(path)).text);
    const patched = await client.request(path, {
      method: 'PATCH',
      headers: { 'content-type': 'application/merge-patch+json' },
      body: '{"data":{"v":"2"}}',
    });
    expect(patched.json['data']).toEqual({ v: '2' });
    const changed = JSON.stringify(configMap('verbs', { v: '3' }));
    expect((await client.request(path, { method: 'PUT', body: changed })).code).toBe(200);
    expect((await client.request(path, { method: 'HEAD' })).text).toBe('');
    expect((await client.request(path, { method: 'DELETE' })).code).toBe(200);
    expect((await client.request(path)).json).toMatchObject({ kind: 'Status', code: 404 });
  });

  it('non-resource paths are served', async () => {
    for (const path of ['/healthz', '/version', '/metrics', '/openapi/v3', '/apis/apps/v1']) {
      expect((await client.request(path)).code).toBe(200);
    }
    expect((await client.request('/')).json['paths']).toContain('/metrics');
  });

  it('client certificates and impersonation headers work', async () => {
    const anonymous = await Http2Client.connect(server, false);
    expect((await anonymous.request(configmaps)).code).toBe(403);
    anonymous.close();
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
    const response = await client.request('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
      method: 'POST',
      headers: { 'impersonate-user': 'anna', 'impersonate-group': ['a', 'b'] },
      body: JSON.stringify(review),
    });
    expect(response.json['status']).toMatchObject({
      userInfo: { username: 'anna', groups: ['a', 'b', 'system:authenticated'] },
    });
  });

  it('a long list matches HTTP/1.1, including gzip and protobuf', async () => {
    const text = 'ä'.repeat(2_000);
    const names = Array.from({ length: 200 }, (_, i) => `long-${i}`);
    await Promise.all(names.map((name) => client.post(configmaps, configMap(name, { text }))));
    // Pin the revision, because controllers keep writing and a list includes its resourceVersion.
    const { metadata } = (await server.request(configmaps)).json as {
      metadata: { resourceVersion: string };
    }; // Safe because the response is a list.
    const then = `${configmaps}?resourceVersionMatch=Exact&resourceVersion=${metadata.resourceVersion}`;
    const over1 = await server.request(then);
    expect((await client.request(then)).body.equals(over1.body)).toBe(true);
    const gzip = await client.request(then, { headers: { 'accept-encoding': 'gzip' } });
    expect(gunzipSync(gzip.body).equals(over1.body)).toBe(true);
    const headers = { accept: 'application/vnd.kubernetes.protobuf' };
    const protobuf = await server.request(then, { headers });
    expect((await client.request(then, { headers })).body.equals(protobuf.body)).toBe(true);
  });

  it('an oversized body is rejected during the upload', async () => {
    const response = await client.request(configmaps, {
      method: 'POST',
      body: Buffer.alloc(4 * 1024 * 1024, ' '),
    });
    expect(response.code).toBe(413);
    expect((await client.request('/healthz')).code).toBe(200);
  });

  it('a stalled body times out without affecting other streams', async () => {
    const slow = client.session.request({ ':path': configmaps, ':method': 'POST' });
    slow.write('{');
    expect((await client.request('/healthz')).code).toBe(200);
    // Safe because the response event emits the headers.
    const [headers] = (await once(slow, 'response')) as [Record<string, unknown>];
    expect(headers[':status']).toBe(504);
    slow.resume();
    await once(slow, 'close');
    expect((await client.request('/healthz')).code).toBe(200);
  });

  it('hundreds of watches share a connection', async () => {
    const watches = Array.from({ length: 400 }, () =>
      client.begin(`${configmaps}?watch=true&fieldSelector=metadata.name=seen`),
    );
    await Promise.all(watches.map((watch) => once(watch, 'response')));
    await server.post(configmaps, configMap('seen'));
    const lines = await Promise.all(
      watches.map((watch) => readLines(watch, (text) => text.endsWith('\n'))),
    );
    expect(new Set(lines).size).toBe(1);
    expect(lines[0]).toContain('"ADDED"');
  });
});

describe('an HTTP/2 client', () => {
  it('that does not read a response loses only that stream', async () => {
    const big = { text: 'x'.repeat(1_000_000) };
    for (const name of ['a', 'b', 'c']) await client.post(configmaps, configMap(name, big));
    const unread = client.begin(configmaps);
    unread.on('error', () => undefined);
    await once(unread, 'close');
    expect((await client.request('/healthz')).code).toBe(200);
  });

  it('that does not read a watch loses only that stream', async () => {
    await client.post(configmaps, configMap('grows'));
    const field = 'fieldSelector=metadata.name=grows';
    const [unread, read] = [1, 2].map(() => client.begin(`${configmaps}?watch=true&${field}`));
    assert(unread && read);
    unread.on('error', () => undefined);
    const streamClosed = closed(unread);
    const lines = readLines(read, (text) => text.includes('4444'));
    for (let i = 0; i < 5; i++) {
      const body = JSON.stringify(configMap('grows', { text: String(i).repeat(900_000) }));
      await client.request(`${configmaps}/grows`, { method: 'PUT', body });
    }
    await Promise.all([lines, streamClosed]);
    expect(unread.rstCode).toBe(constants.NGHTTP2_CANCEL);
    read.destroy();
  });

  it('that rapidly resets streams loses its connection, and others are unaffected', async () => {
    const hostile = await Http2Client.connect(server);
    const connectionClosed = closed(hostile.session);
    // nghttp2 allows a burst of 1,000 resets, then 33 per second.
    for (let i = 0; i < 30 && !hostile.session.destroyed; i++) {
      const streams = Array.from({ length: 100 }, () => hostile.begin(configmaps));
      for (const stream of streams) stream.on('error', () => undefined);
      await nextTurn();
      for (const stream of streams) stream.close(constants.NGHTTP2_CANCEL);
      await nextTurn();
    }
    await connectionClosed;
    expect((await client.request('/healthz')).code).toBe(200);
  });

  it('that sends too many headers loses that request', async () => {
    const headers = Object.fromEntries(Array.from({ length: 2_100 }, (_, i) => [`h${i}`, '']));
    const thrown = await once(client.begin('/healthz', { headers }), 'error');
    expect(String(thrown[0])).toContain('ENHANCE_YOUR_CALM');
    expect((await client.request('/healthz')).code).toBe(200);
  });

  it.each([
    ['pings', frame(6, 0, 0, Buffer.alloc(8))],
    ['settings', frame(4, 0, 0)],
    ['CONTINUATION frames', frame(9, 0, 1), frame(1, 0, 1, Buffer.from([0x82]))],
  ])('that floods with %s loses its connection', async (_, part, first = Buffer.alloc(0)) => {
    const socket = connect({
      port: server.port,
      host: '127.0.0.1',
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
    });
    await once(socket, 'secureConnect');
    socket.on('error', () => undefined);
    const connectionClosed = closed(socket);
    socket.write(Buffer.concat([preface, frame(4, 0, 0), first]));
    const many = Buffer.concat(Array.from({ length: 20_000 }, () => part));
    for (let i = 0; i < 50 && !socket.destroyed; i++) {
      socket.write(many);
      await nextTurn();
    }
    socket.resume();
    await connectionClosed;
    expect((await client.request('/healthz')).code).toBe(200);
  });
});

describe('server shutdown', () => {
  it('ends watches and sends GOAWAY', async () => {
    const stopping = await TestServer.start();
    const last = await Http2Client.connect(stopping);
    const watch = last.begin(`${configmaps}?watch=true`);
    await once(watch, 'response');
    const goaway = once(last.session, 'goaway');
    const ended = readLines(watch, () => false);
    await stopping.stop();
    expect((await goaway)[0]).toBe(0);
    await ended;
    expect(watch.rstCode).toBe(0);
  });
});

describe('HTTP/2', () => {
  it('is not offered with --disable-http2-serving', async () => {
    const plain = await TestServer.start(['--disable-http2-serving=true']);
    await expect(Http2Client.connect(plain)).rejects.toThrow();
    await plain.stop();
  });
});
