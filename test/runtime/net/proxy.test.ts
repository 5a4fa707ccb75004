import { once } from 'node:events';
import { get } from 'node:http';
import { connect as connectHttp2, createSecureServer } from 'node:http2';
import { createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { chooseProxy, openTunnel } from '../../../runtime/net/proxy.ts';
import { startBackend } from '../../support/mock-servers/backend-server.ts';
import { root, serverOf } from '../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { startForwardProxy } from '../../support/network/forward-proxy.ts';

describe('chooseProxy', () => {
  const choose = (url, env) => chooseProxy(new URL(url), env)?.href;

  it('reads the variable of the scheme, and prefers a non-empty one in upper case', () => {
    const env = { HTTPS_PROXY: 'a:1', https_proxy: 'b:2', HTTP_PROXY: '', http_proxy: 'https://c' };
    expect(choose('https://example.test', env)).toBe('http://a:1/');
    expect(choose('http://example.test', env)).toBe('https://c/');
    expect(choose('https://example.test', { HTTP_PROXY: 'a:1' })).toBeUndefined();
  });

  it.each([
    ['localhost:6443', '', true],
    ['127.3.2.1', '', true],
    ['[::1]:6443', '', true],
    ['[::ffff:127.0.0.1]', '', true],
    ['example.test', '', false],
    ['example.test', '*', true],
    ['example.test', 'other.test, EXAMPLE.test', true],
    ['api.example.test', 'example.test', true],
    ['myexample.test', 'example.test', false],
    ['api.example.test', '.example.test', true],
    ['api.example.test', '*.example.test', true],
    ['example.test', '.example.test', false],
    ['example.test', 'example.test:443', true],
    ['example.test:6443', 'example.test:443', false],
    ['10.96.0.1', '10.96.0.0/12', true],
    ['10.112.0.1', '10.96.0.0/12', false],
    ['10.96.0.1', '10.96.0.0/99,0.1', false],
    ['10.96.0.1:6443', '10.96.0.1:6443', true],
    ['[fd00::1]', 'fd00::/8', true],
    ['[fd00::1]', 'fd00:0::1', true],
    ['[fd00::1]', '[fd00::1]:443', true],
  ])('for %s with NO_PROXY=%s, connects directly: %s', (host, NO_PROXY, isDirect) => {
    const proxy = choose(`https://${host}`, { HTTPS_PROXY: 'proxy:3128', NO_PROXY });
    expect(proxy).toBe(isDirect ? undefined : 'http://proxy:3128/');
  });

  it.each([
    ['http://me:secret@', 'HTTPS_PROXY is not a valid URL'],
    [
      'socks5://me:secret@proxy',
      'HTTPS_PROXY is a socks5:// URL, but only http:// and https:// proxies are supported',
    ],
  ])('rejects %s without showing the password', (HTTPS_PROXY, message) => {
    expect(() => choose('https://example.test', { HTTPS_PROXY })).toThrow(new Error(message));
  });
});

describe('openTunnel', () => {
  const host = 'api.test';
  const { signal } = new AbortController();

  async function listen(server) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close());
    return server.address().port;
  }

  it("carries HTTP/1.1, sends the proxy's credentials, and outlives its signal", async () => {
    const [proxy, { port }] = await Promise.all([startForwardProxy(), startBackend()]);
    const url = new URL(proxy.url.replace('//', '//me:p%40ss@'));
    const opening = new AbortController();
    const socket = await openTunnel(url, { host, port }, opening.signal);
    opening.abort();
    const [response] = await once(get({ createConnection: () => socket }), 'response');
    expect(await text(response)).toBe('ok');
    expect(proxy.requests).toEqual([
      { method: 'CONNECT', target: `${host}:${port}`, authorization: `Basic ${btoa('me:p@ss')}` },
    ]);
  });

  it('carries HTTP/2 over TLS', async () => {
    const proxy = await startForwardProxy();
    const port = await listen(createSecureServer(serverOf(root, [host]), (_, it) => it.end('ok')));
    const socket = await openTunnel(new URL(proxy.url), { host, port }, signal);
    const session = connectHttp2(`https://${host}`, {
      createConnection: () =>
        connectTls({ socket, host, ca: root.certificate, ALPNProtocols: ['h2'] }),
    });
    expect(await text(session.request({ ':path': '/' }))).toBe('ok');
    session.close();
  });

  it('names the proxy and its status if it refuses', async () => {
    const proxy = await startForwardProxy();
    proxy.refusal = 407;
    const url = new URL(proxy.url);
    await expect(openTunnel(url, { host, port: 443 }, signal)).rejects.toThrow(
      `cannot reach api.test through the proxy ${url.host}: it returned 407`,
    );
  });

  it('closes the connection to a silent proxy when the signal aborts', async () => {
    const server = createServer();
    const url = new URL(`http://127.0.0.1:${await listen(server)}`);
    const opening = new AbortController();
    const tunnel = openTunnel(url, { host, port: 443 }, opening.signal);
    const [socket] = await once(server, 'connection');
    opening.abort(new Error('too slow'));
    await expect(tunnel).rejects.toThrow(new Error('too slow'));
    await once(socket.resume(), 'close');
  });
});
