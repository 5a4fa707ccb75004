// How the client treats a server that is slow, frozen or gone. A proxy that drops all data stands
// in for the frozen server.
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { gzipSync } from 'node:zlib';
import { ApiClient } from '../../../client/api-client.ts';
import { HttpTransport } from '../../../client/transport/http-transport.ts';
import { serverOf, team } from '../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { FaultyPort } from '../../support/network/faulty-port.ts';
import { startForwardProxy } from '../../support/network/forward-proxy.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';

/**
 * /watch sends one line and stays open, /slow sends nothing, /as names the impersonated user,
 * /gzip is compressed on request, /to?URL redirects, and any other path names the version of HTTP.
 */
function respond(request, response) {
  response.setHeader('Warning', ['299 - "a, b"', '299 - "c"']);
  if (request.url === '/watch') response.write('first\n');
  else if (request.url === '/as') response.end(request.headers['impersonate-user'] ?? '', 'latin1');
  else if (request.url.startsWith('/to?'))
    response.writeHead(302, { Location: request.url.slice(4) }).end('<a>Found</a>');
  else if (request.url === '/gzip' && request.headers['accept-encoding'] === 'gzip')
    response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync('compressed'));
  else if (request.url !== '/slow') response.end(request.httpVersion);
}

async function connect(scheme, { requestTimeoutMs = 0, user = {}, settings = {}, ...fields } = {}) {
  const { chain: cert, key } = serverOf(team, ['kubernetes']);
  const server =
    scheme === 'https'
      ? createSecureServer({ cert, key, allowHTTP1: true, settings }, respond)
      : createHttpServer(respond);
  const sessions = [];
  let pings = 0;
  server.on('session', (session) => sessions.push(session.on('ping', () => pings++)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const port = await FaultyPort.open(server.address().port);
  const cluster = {
    server: port.url.replace('http', scheme),
    'certificate-authority-data': Buffer.from(team.certificate).toString('base64'),
    'tls-server-name': 'kubernetes',
    ...fields,
  };
  const clock = new SteppedClock();
  const transport = await HttpTransport.open({ cluster, user }, clock);
  const client = new ApiClient(transport, { namespace: 'default', requestTimeoutMs });
  onTestFinished(() => {
    client.close();
    port.close();
    server.close();
  });
  async function watch() {
    const lines = client.lines({ path: '/watch' });
    expect((await lines.next()).value).toBe('first');
    return lines;
  }
  return { client, port, clock, watch, sessions, pings: () => pings };
}

it('fails after 10 s if the server does not finish the TLS handshake', async () => {
  const { client, port, clock } = await connect('https');
  port.fault = 'silent';
  const response = client.send({ path: '/' });
  await until(() => port.accepted === 1);
  await clock.settle(0);
  clock.advance(10_000);
  await expect(response).rejects.toThrow(
    /^the TLS handshake with 127.0.0.1:\d+ timed out after 10s/,
  );
});

it('fails a request and a watch after 45 s if the server freezes, and then reconnects', async () => {
  const { client, port, clock, watch } = await connect('https');
  const lines = await watch();
  port.fault = 'silent';
  const results = Promise.allSettled([lines.next(), client.send({ path: '/' })]);
  await clock.settle(45_000);
  const message = expect.stringMatching(/was lost: the server did not answer a ping within 15s$/);
  expect((await results).map(({ reason }) => reason.message)).toEqual([message, message]);
  port.fault = undefined;
  expect((await client.send({ path: '/' })).body).toBe('2.0');
});

it('keeps an idle watch open while the server answers pings', async () => {
  const { client, port, clock, watch, pings } = await connect('https');
  await watch();
  for (let round = 1; round <= 5; round++) {
    await clock.settle(30_000);
    await until(() => pings() === round);
    await client.send({ path: '/' });
  }
  expect([port.accepted, port.ended]).toEqual([1, 0]);
});

it('opens a new connection after GOAWAY, and keeps the watch on the old one', async () => {
  const { client, port, watch, sessions } = await connect('https');
  await watch();
  sessions[0].close();
  expect((await client.send({ method: 'POST', path: '/', body: '{}' })).body).toBe('2.0');
  expect([port.accepted, port.ended]).toEqual([2, 0]);
});

it("opens another connection when watches fill the server's limit of streams", async () => {
  const { client, port, watch } = await connect('https', { settings: { maxConcurrentStreams: 4 } });
  await Promise.all(Array.from({ length: 12 }, watch));
  expect(port.accepted).toBe(3);
  expect((await client.send({ path: '/' })).body).toBe('2.0');
  expect(port.accepted).toBe(4);
});

it('opens one HTTP/2 connection for concurrent requests, even if the first is aborted', async () => {
  const { client, port } = await connect('https');
  const first = new AbortController();
  const aborted = client.send({ path: '/', signal: first.signal });
  const others = Promise.all(Array.from({ length: 50 }, () => client.send({ path: '/' })));
  first.abort(new Error('canceled'));
  await expect(aborted).rejects.toThrow('canceled');
  expect(await others).toHaveLength(50);
  expect(port.accepted).toBe(1);
});

it.each(['https', 'http'])('replaces all %s connections after a timeout', async (scheme) => {
  const { client, port } = await connect(scheme);
  await Promise.all(Array.from({ length: 8 }, () => client.send({ path: '/' })));
  const stalled = port.accepted;
  port.fault = 'silent';
  await expect(client.send({ path: '/', signal: AbortSignal.timeout(20) })).rejects.toThrow(
    /abort/,
  );
  port.fault = undefined;
  expect((await client.send({ path: '/' })).code).toBe(200);
  expect(port.accepted).toBe(stalled + 1);
  await until(() => port.ended === stalled);
});

it.each(['https', 'http'])('reaches an %s server through a proxy', async (scheme) => {
  const proxy = await startForwardProxy();
  const { client, watch } = await connect(scheme, { 'proxy-url': proxy.url });
  await watch();
  for (let count = 0; count < 2; count++) expect((await client.send({ path: '/' })).code).toBe(200);
  expect(proxy.requests).toHaveLength(scheme === 'https' ? 1 : 2);
});

it('closes an HTTP/1.1 connection that has been idle for 90 s', async () => {
  const { client, port, clock } = await connect('http');
  await client.send({ path: '/' });
  await clock.settle(90_000);
  await client.send({ path: '/' });
  expect(port.accepted).toBe(2);
});

it.each([
  ['https', {}, 'compressed'],
  ['http', {}, 'compressed'],
  ['https', { 'disable-compression': true }, '2.0'],
])('asks for gzip over %s, unless it is disabled: %j', async (scheme, fields, body) => {
  const { client } = await connect(scheme, fields);
  expect((await client.send({ path: '/gzip' })).body).toBe(body);
});

it('follows a redirect of a read within the server, and explains any other', async () => {
  const { client } = await connect('https');
  expect((await client.send({ path: '/to?/' })).body).toBe('2.0');
  await expect(client.send({ path: '/to?https://127.0.0.1:1/login?state=x' })).rejects.toThrow(
    'redirected the request to https://127.0.0.1:1/login; check',
  );
  await expect(client.send({ method: 'DELETE', path: '/to?/' })).rejects.toThrow('redirected');
});

it.each([
  ['https', '2.0'],
  ['http', '1.1'],
])('reuses an %s connection, and keeps each warning whole', async (scheme, body) => {
  const { client, port } = await connect(scheme);
  for (let count = 0; count < 3; count++) {
    const response = await client.send({ path: '/' });
    expect(response).toEqual({ code: 200, body, warnings: ['a, b', 'c'] });
  }
  expect(port.accepted).toBe(1);
});

it.each(['https', 'http'])('says that an %s connection was cut', async (scheme) => {
  const { port, watch } = await connect(scheme);
  const lines = await watch();
  port.close();
  await expect(lines.next()).rejects.toThrow(
    /^the connection to 127.0.0.1:\d+ was lost before the response was complete$/,
  );
});

it.each(['https', 'http'])('ends an %s request after the request timeout', async (scheme) => {
  const { client } = await connect(scheme, { requestTimeoutMs: 100 });
  await expect(client.send({ path: '/slow' })).rejects.toThrow(
    'the request did not finish within 0.1s (--request-timeout)',
  );
});

it.each([' bob ', 'bob\t', 'voilà'])('impersonates %j over HTTP/2', async (as) => {
  const { client } = await connect('https', { user: { as } });
  expect((await client.send({ path: '/as' })).body).toBe(as.trim());
});

// A connection that was opened for a request that is never sent would keep the process alive.
it.each([
  [{ as: 'bob\r' }, '/as', 'Invalid character in header content ["Impersonate-User"]'],
  [{}, '/a b', 'the request path "/a b" contains unescaped characters'],
])('rejects the user %j with the path %s before it connects', async (user, path, message) => {
  const { client, port } = await connect('https', { user });
  await expect(client.send({ path })).rejects.toThrow(message);
  expect(port.accepted).toBe(0);
});
