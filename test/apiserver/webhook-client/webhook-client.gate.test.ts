import { getEventListeners, once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { resolveWebhookEndpoint } from '../../../apiserver/webhook-client/service-resolver.ts';
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import { serverOf, sibling, team } from '../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';
import { startWebhook, type WebhookServer } from '../../support/mock-servers/webhook-server.ts';

/** Puts AbortSignal.timeout() on a fake clock until the test ends. */
function controlTimeouts() {
  const clock = new SteppedClock();
  const spy = jest.spyOn(AbortSignal, 'timeout').mockImplementation((delayMs) => {
    const controller = new AbortController();
    clock.after(delayMs, () => controller.abort());
    return controller.signal;
  });
  onTestFinished(() => spy.mockRestore());
  return clock;
}

// Tests webhook calls: certificate trust, lost connections, limits and fairness.
describe('webhook client', () => {
  let hook: WebhookServer;
  let other: WebhookServer;
  const ours = new WebhookClient(yieldToEventLoop);
  beforeAll(async () => {
    hook = await startWebhook(() => '{"a":1}');
    other = await startWebhook(() => '');
  });
  afterAll(async () => {
    ours.close();
    await hook.close();
    await other.close();
  });

  const host = '127.0.0.1';
  const call = ({
    client = ours,
    caBundle = hook.certificate,
    name = host,
    signal = new AbortController().signal,
    fairnessKey = '',
    timeoutMs = 60_000,
    asked = '{}',
  } = {}) =>
    client.call(
      {
        url: hook.url,
        address: { host, port: Number(new URL(hook.url).port) },
        names: [host, name],
        caBundle,
        skipsVerification: false,
      },
      asked,
      timeoutMs,
      signal,
      fairnessKey,
    );

  it('trusts a webhook whose own certificate is the whole CA bundle', async () => {
    expect(await call()).toEqual({ a: 1 });
    await expect(call({ caBundle: other.certificate })).rejects.toThrow(
      /local issuer|unknown authority/,
    );
  });

  it('retries once if a keep-alive connection was closed', async () => {
    await call();
    hook.closesReusedConnections = true;
    expect(await call()).toEqual({ a: 1 });
    hook.closesReusedConnections = false;
  });

  it('fails immediately if the webhook switches protocols', async () => {
    hook.switchesProtocol = true;
    await expect(call()).rejects.toThrow('the webhook has switched to another protocol');
    hook.switchesProtocol = false;
    expect(await call()).toEqual({ a: 1 });
  });

  it('accepts a large or deep response that echoes the request, but limits other responses', async () => {
    const { respond } = hook;
    const asked = JSON.stringify({ list: Array(300_000).fill(1), text: '<'.repeat(1_500_000) });
    hook.respond = (review) => JSON.stringify(review).replaceAll('<', '\\u003c');
    expect(JSON.stringify(await call({ asked }))).toBe(asked);
    const deepest = `${'['.repeat(1_000)}${']'.repeat(1_000)}`;
    hook.respond = () => `{"response":{"convertedObjects":[${deepest}]}}`;
    expect(JSON.stringify(await call())).toContain(deepest);
    hook.respond = () => JSON.stringify(Array(300_000).fill(1));
    await expect(call()).rejects.toThrow('250001 values or more');
    hook.respond = respond;
  });

  it('keeps the connection of a pending call while other webhooks are called', async () => {
    const { respond } = hook;
    const controller = new AbortController();
    const small = new WebhookClient(yieldToEventLoop, 1);
    let waiting: Promise<unknown> = Promise.resolve();
    await new Promise<void>((arrived) => {
      hook.respond = () => {
        arrived();
        return undefined;
      };
      waiting = call({ client: small, signal: controller.signal });
    });
    hook.respond = respond;
    const rejection = expect(waiting).rejects.toThrow('aborted');
    for (const name of ['a', 'b']) expect(await call({ client: small, name })).toEqual({ a: 1 });
    controller.abort();
    await rejection;
    small.close();
  });

  it('removes its abort listener, since the signal may outlive many calls', async () => {
    const { respond } = hook;
    const { signal } = new AbortController();
    const listeners = (): number => getEventListeners(signal, 'abort').length;
    let listenersDuringCall = 0;
    hook.respond = (...asked) => {
      listenersDuringCall = listeners();
      return respond(...asked);
    };
    await call({ signal });
    hook.respond = respond;
    expect([listenersDuringCall, listeners()]).toEqual([1, 0]);
  });

  /** Runs the task while anna's calls fill the concurrency limit and more are queued. */
  async function whileBusy(task: () => Promise<void>): Promise<void> {
    const { respond } = hook;
    const controller = new AbortController();
    let arrived = 0;
    let ended: Promise<unknown> = Promise.resolve();
    await new Promise<void>((isFull) => {
      hook.respond = () => {
        if (++arrived === 64) isFull();
        return undefined;
      };
      const asked = { fairnessKey: 'anna', signal: controller.signal, timeoutMs: 60_000 };
      ended = Promise.allSettled(Array.from({ length: 70 }, () => call(asked)));
    });
    try {
      await task();
    } finally {
      hook.respond = respond;
      controller.abort();
      await ended;
    }
  }

  it('serves a new client while another client saturates the webhook', async () => {
    await whileBusy(async () => {
      hook.respond = () => '{"a":1}';
      const clock = controlTimeouts();
      const response = call({ fairnessKey: 'otto' });
      // The webhook counts as stuck after a second, long before the call would leave the queue.
      await clock.settle(1_000);
      expect(await response).toEqual({ a: 1 });
    });
  });

  it('does not count queueing time against the timeout', async () => {
    await whileBusy(async () => {
      const clock = controlTimeouts();
      const hasArrived = () => hook.reviews.some((review) => 'queued' in review);
      let failure;
      const queued = call({ fairnessKey: 'anna', timeoutMs: 800, asked: '{"queued":1}' }).catch(
        (error) => (failure = error),
      );
      // A call leaves the queue after half of its timeout.
      await clock.settle(400);
      await until(hasArrived);
      await clock.settle(799);
      expect(failure).toBeUndefined();
      await clock.settle(1);
      await queued;
      expect(failure.message).toContain('deadline exceeded');
    });
  });

  it('connects for a light client before the backlog of a heavy client', async () => {
    const cold = new WebhookClient(yieldToEventLoop);
    const before = hook.reviews.length;
    const many = Array.from({ length: 60 }, () => call({ client: cold, fairnessKey: 'anna' }));
    await Promise.all([...many, call({ client: cold, fairnessKey: 'otto', asked: '{"otto":1}' })]);
    const position = hook.reviews.slice(before).findIndex((review) => 'otto' in review);
    expect(position).toBeLessThan(30);
    cold.close();
  });

  it('does not count event loop delay before connecting against the timeout', async () => {
    const cold = new WebhookClient(yieldToEventLoop);
    const startTimer = jest.spyOn(AbortSignal, 'timeout');
    onTestFinished(() => startTimer.mockRestore());
    const earlier = Array.from({ length: 20 }, () => call({ client: cold, timeoutMs: 60_000 }));
    const last = call({ client: cold, timeoutMs: 59_000 });
    // Each iteration of the event loop opens only a few connections.
    await setImmediate();
    expect(startTimer).toHaveBeenCalledWith(60_000);
    expect(startTimer).not.toHaveBeenCalledWith(59_000);
    expect(await last).toEqual({ a: 1 });
    expect(startTimer).toHaveBeenCalledWith(59_000);
    await Promise.all(earlier);
    cold.close();
  });
});

// Webhook servers with unusual HTTP behavior that kube-apiserver copes with.
describe('transport', () => {
  const { cert, key } = serverOf(team, ['hook.default.svc']);
  const client = new WebhookClient(yieldToEventLoop);
  const servers = [];
  afterEach(() => {
    client.close();
    for (const server of servers.splice(0)) server.close();
  });

  /** Returns a function that calls the server through an ExternalName Service. */
  async function serve(server, ca = team) {
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const clientConfig = {
      service: { namespace: 'default', name: 'hook', port: server.address().port },
      caBundle: Buffer.from(ca.certificate).toString('base64'),
    };
    const service = async () => ({ spec: { type: 'ExternalName', externalName: '127.0.0.1' } });
    const place = await resolveWebhookEndpoint(clientConfig, 10_000, { overrides: {}, service });
    return (timeoutMs = 10_000) =>
      client.call(place, '{"a":1}', timeoutMs, new AbortController().signal);
  }

  const respond = (code, headers, body) => (_request, response) =>
    response.writeHead(code, headers).end(body);
  const echo = (request, response) => request.pipe(response);

  describe.each([
    ['HTTP/1.1', createServer],
    ['HTTP/2-only', createSecureServer],
  ])('an %s webhook', (_name, create) => {
    const start = (handler, ca) => serve(create({ cert, key }, handler), ca);

    it('answers concurrent and later calls', async () => {
      const call = await start(echo);
      expect(await Promise.all([call(), call(), call()])).toEqual([{ a: 1 }, { a: 1 }, { a: 1 }]);
      expect(await call()).toEqual({ a: 1 });
    });

    it('is rejected if its certificate is from another CA', async () => {
      const call = await start(echo, sibling);
      await expect(call()).rejects.toThrow('certificate signed by unknown authority');
    });

    it.each([
      ['gzip', { 'content-encoding': 'gzip' }, gzipSync('{"b":2}')],
      ['a byte order mark', {}, '\ufeff{"b":2}'],
      ['20 KB of headers', { 'x-padding': 'x'.repeat(20_000) }, '{"b":2}'],
    ])('may respond with %s', async (_what, headers, body) => {
      const call = await start(respond(200, headers, body));
      expect(await call()).toEqual({ b: 2 });
    });

    it.each([
      ['is too large', gzipSync(Buffer.alloc(9 * 2 ** 20)), 'the response has more than'],
      ['is corrupt', 'not gzip', 'incorrect header check'],
    ])('fails if its gzip body %s', async (_what, body, message) => {
      const call = await start(respond(200, { 'content-encoding': 'gzip' }, body));
      await expect(call()).rejects.toThrow(message);
    });

    it('is called again after a 429 or 503 with Retry-After', async () => {
      const handlers = [429, 503].map((code) => respond(code, { 'retry-after': '0' }));
      const call = await start((...args) => (handlers.shift() ?? echo)(...args));
      expect(await call()).toEqual({ a: 1 });
    });

    it.each([
      [{}, 1],
      [{ 'retry-after': '0' }, 11],
    ])('that always answers 503 with %j is called %i times', async (headers, expected) => {
      let calls = 0;
      const call = await start((_request, response) => {
        calls++;
        response.writeHead(503, headers).end();
      });
      await expect(call()).rejects.toThrow('currently unable to handle the request');
      expect(calls).toBe(expected);
    });

    it.each([
      ['never answers', () => undefined],
      ['asks for a longer wait', respond(503, { 'retry-after': '3600' })],
    ])('times out if it %s, and works afterwards', async (_what, first) => {
      let handler = first;
      const call = await start((...args) => handler(...args));
      await expect(call(200)).rejects.toThrow('context deadline exceeded');
      handler = echo;
      expect(await call()).toEqual({ a: 1 });
    });
  });

  it('uses HTTP/2 if the server ignores the offer of HTTP/1.1 and then disconnects', async () => {
    const withoutAlpn = createTlsServer({ cert, key }, (socket) => socket.resume().end());
    const http2 = createSecureServer({ cert, key }, echo);
    const queue = [withoutAlpn];
    const call = await serve(
      createTcpServer((socket) => (queue.shift() ?? http2).emit('connection', socket)),
    );
    expect(await call()).toEqual({ a: 1 });
  });

  it('reports the HTTP/1.1 error of a server that speaks neither protocol', async () => {
    const call = await serve(
      createTlsServer({ cert, key }, (socket) => {
        socket.on('error', () => undefined).once('data', () => socket.end('hello\r\n'));
      }),
    );
    await expect(call()).rejects.toThrow('malformed HTTP response "hello"');
  });
});
