import { setGlobalProxyFromEnv } from 'node:http';
import { gzipSync } from 'node:zlib';
import { download } from '../../../runtime/net/download.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { startBackend } from '../../support/mock-servers/backend-server.ts';
import { root, serverOf } from '../../support/certificates/ca-hierarchy.ts';
import { startForwardProxy } from '../../support/network/forward-proxy.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';

/** Serves one request with each handler, and any further ones with the last. */
async function serve(...handlers) {
  const server = await startBackend();
  server.handle = (_, response) =>
    (handlers[server.requests.length - 1] ?? handlers.at(-1))(response);
  return { url: `http://127.0.0.1:${server.port}/a`, requests: server.requests };
}

const reply =
  (status, headers = {}, body: string | Buffer = '') =>
  (response) =>
    response.writeHead(status, headers).end(body);
const ok = reply(200, {}, 'ok');
const read = async (url) => String(await download(url));

describe('download', () => {
  it('follows a relative redirect and decompresses the body', async () => {
    const { url, requests } = await serve(
      reply(302, { location: 'b?c' }),
      reply(200, { 'content-encoding': 'gzip' }, gzipSync('ok')),
    );
    expect(await read(url)).toBe('ok');
    expect(requests.map((it) => it.url)).toEqual(['/a', '/b?c']);
  });

  it('resolves a second redirect against the target of the first', async () => {
    const redirects = ['/v2/index', 'app.yaml'].map((location) => reply(302, { location }));
    const { url, requests } = await serve(...redirects, ok);
    await read(url);
    expect(requests.map((it) => it.url)).toEqual(['/a', '/v2/index', '/v2/app.yaml']);
  });

  it.each([
    ['a 429', reply(429)],
    ['a 503', reply(503)],
    ['a closed connection', (response) => response.destroy()],
    ['half a body', (response) => response.write('o', () => response.destroy())],
  ])('retries after %s', async (_, fail) => {
    expect(await read((await serve(fail, ok)).url)).toBe('ok');
  });

  it('gives up after three retries', async () => {
    const { url, requests } = await serve(reply(500));
    await expect(download(url)).rejects.toThrow('the server returned 500');
    expect(requests).toHaveLength(4);
  });

  it.each([
    ['the server returned 403', reply(403), 1],
    ['the server returned 429', reply(429, { 'retry-after': '60' }), 1],
    ['the server returned 503', reply(503, { 'retry-after': 'Fri, 01 Jan 2100 00:00:00 GMT' }), 1],
    ['it redirects more than 20 times', reply(301, { location: '/a' }), 21],
    ['incorrect header check', reply(200, { 'content-encoding': 'gzip' }, 'plain text'), 1],
  ])('fails without a retry: %s', async (message, handler, count) => {
    const { url, requests } = await serve(handler);
    await expect(download(url)).rejects.toThrow(message);
    expect(requests).toHaveLength(count);
  });

  it('rejects a body above 128 MiB', async () => {
    const body = gzipSync(Buffer.alloc(129 << 20), { level: 1 });
    const { url } = await serve(reply(200, { 'content-encoding': 'gzip' }, body));
    await expect(download(url)).rejects.toThrow('it is larger than 128 MiB');
  });

  it.each([
    ['sends nothing', () => undefined],
    ['stops within the body', (response) => response.write('o')],
  ])('times out if the server %s', async (_, handler) => {
    const { url, requests } = await serve(handler);
    const timer = new SteppedClock();
    const result = download(url, { timer });
    await until(() => requests.length === 1);
    timer.advance(30_000);
    await expect(result).rejects.toThrow('no response within 30 s');
  });
});

describe('download with a proxy', () => {
  const environment = { ...process.env };
  afterEach(() => {
    for (const name of ['HTTP_PROXY', 'HTTPS_PROXY'])
      if (name in environment) process.env[name] = environment[name];
      else Reflect.deleteProperty(process.env, name);
  });

  it('sends an http:// URL to the proxy with its credentials, unless it is on loopback', async () => {
    const [proxy, { url, requests }] = await Promise.all([startForwardProxy(), serve(ok)]);
    process.env.HTTP_PROXY = proxy.url.replace('//', '//me:secret@');
    // This has the effect of NODE_USE_ENV_PROXY=1.
    onTestFinished(setGlobalProxyFromEnv({ HTTP_PROXY: process.env.HTTP_PROXY }));
    const remote = url.replace('127.0.0.1', 'files.test');
    expect([await read(remote), await read(url)]).toEqual(['ok', 'ok']);
    expect(proxy.requests).toEqual([
      { method: 'GET', target: remote, authorization: `Basic ${btoa('me:secret')}` },
    ]);
    expect(requests[0].headers.authorization).toBeUndefined();
  });

  it("verifies the server's certificate inside the tunnel", async () => {
    const proxy = await startForwardProxy();
    const { port } = await startBackend(serverOf(root, ['files.test']));
    process.env.HTTPS_PROXY = proxy.url;
    await expect(download(`https://files.test:${port}`)).rejects.toMatchObject({
      code: 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
    });
    expect(proxy.requests).toMatchObject([{ method: 'CONNECT', target: `files.test:${port}` }]);
  });
});
