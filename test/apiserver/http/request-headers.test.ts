import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { setImmediate } from 'node:timers/promises';
import { unreadBodyBytes } from '../../../apiserver/http/request-headers.ts';
import { Http2Request } from '../../../apiserver/http/transport/http2-adapter.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

/** Each function starts a POST, and returns the client's and the server's side of it. */
async function postOverHttp1(headers) {
  const server = http.createServer();
  const sent = http.request(await listen(server), { method: 'POST', headers, agent: false });
  sent.on('error', () => undefined).flushHeaders();
  onTestFinished(() => void sent.destroy());
  const [request] = await once(server, 'request');
  return { sent, request };
}

async function postOverHttp2(headers) {
  const server = http2.createServer();
  const session = http2.connect(await listen(server));
  onTestFinished(() => session.destroy());
  const sent = session.request({ ':method': 'POST', ...headers }).on('error', () => undefined);
  const [stream, received, , rawHeaders] = await once(server, 'stream');
  stream.on('error', () => undefined);
  return { sent, request: new Http2Request(stream, received, rawHeaders, stream.session.socket) };
}

describe.each([
  ['HTTP/1.1', postOverHttp1],
  ['HTTP/2', postOverHttp2],
])('unreadBodyBytes over %s', (_, post) => {
  it('is the declared size before the body has arrived', async () => {
    const { request } = await post({ 'content-length': '900000' });
    expect(unreadBodyBytes(request)).toBe(900_000);
  });

  it('is unknown without a declared size, until the whole body has arrived', async () => {
    const { sent, request } = await post({});
    sent.write('12345');
    await until(() => request.readableLength === 5);
    await setImmediate();
    expect(unreadBodyBytes(request)).toBeUndefined();
    sent.end('678');
    await until(() => unreadBodyBytes(request) !== undefined);
    expect(unreadBodyBytes(request)).toBe(8);
  });
});
