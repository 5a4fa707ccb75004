// Tests that the server survives malformed input and enforces its request limits.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import * as fc from 'fast-check';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';
import { startWebhook } from '../../../support/mock-servers/webhook-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

describe('malformed input', () => {
  it('never causes a 5xx on any path', async () => {
    const segment = fc.oneof(
      fc.constantFrom(
        'api',
        'apis',
        'v1',
        'apps',
        'namespaces',
        'default',
        'pods',
        'configmaps',
        'status',
        'watch',
        'a',
      ),
      fc.string({ maxLength: 12 }).map(encodeURIComponent),
      fc.constantFrom('%', '%zz', '..', '', '%2F', '%00', '~!@$&'),
    );
    const query = fc.oneof(
      fc.constant(''),
      fc.constantFrom(
        'limit=x',
        'continue=zz',
        'resourceVersion=-1',
        'labelSelector=((',
        'timeout=x',
        'fieldSelector=a',
        'dryRun=x',
        'watch=0&sendInitialEvents=true',
      ),
      fc.string({ maxLength: 20 }).map(encodeURIComponent),
    );
    const garbage = fc.record({
      path: fc.array(segment, { maxLength: 8 }).map((parts) => `/${parts.join('/')}`),
      query,
      method: fc.constantFrom('GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'),
      type: fc.constantFrom(
        'application/json',
        'application/yaml',
        'application/vnd.kubernetes.protobuf',
        'application/merge-patch+json',
        'application/apply-patch+yaml',
        'application/json-patch+json',
        'application/strategic-merge-patch+json',
        'x',
      ),
      body: fc.oneof(
        fc.uint8Array({ maxLength: 200 }),
        fc.json().map((text) => Buffer.from(text)),
        fc
          .uint8Array({ maxLength: 100 })
          .map((tail) => Buffer.concat([Buffer.from('k8s\0'), tail])),
      ),
    });
    await fc.assert(
      fc.property(garbage, async ({ path, query: search, method, type, body }) => {
        // A successful watch would never finish.
        fc.pre(!path.includes('watch') || method !== 'GET');
        const hasBody = method !== 'GET' && method !== 'HEAD' && method !== 'OPTIONS';
        const response = await server.request(`${path}?${search}`, {
          method,
          // Node sets no Content-Length for DELETE, so the body would be parsed as the next
          // request.
          headers: { 'Content-Type': type, ...(hasBody && { 'Content-Length': `${body.length}` }) },
          ...(hasBody && { body }),
        });
        expect(response.code).toBeLessThan(500);
      }),
      { numRuns: 400 },
    );
  });

  it('on the socket closes only that connection', async () => {
    for (const bytes of ['\0\0\0\0', 'GET / HTTP/1.1\r\n\r\n', '\x16\x03\x01\xff\xff']) {
      const socket = connectTcp(server.port, '127.0.0.1');
      socket.on('error', () => undefined);
      socket.end(bytes);
      socket.resume();
      await once(socket, 'close');
    }
    const tls = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
    await once(tls, 'secureConnect');
    expect(await exchange(tls, 'NONSENSE\r\n\r\n')).toContain('400 Bad Request');
    expect((await server.request('/healthz')).code).toBe(200);
  });

  it('with oversized headers is rejected', async () => {
    const tls = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
    await once(tls, 'secureConnect');
    const response = await exchange(tls, `GET / HTTP/1.1\r\nHost: a\r\nx: ${'y'.repeat(100_000)}`);
    expect(response).not.toContain('200');
    expect((await server.request('/healthz')).code).toBe(200);
  });

  const exchange = async (socket: TLSSocket, text: string): Promise<string> => {
    const chunks: string[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk.toString()));
    socket.on('error', () => undefined);
    socket.write(text);
    await once(socket, 'close');
    return chunks.join('');
  };
});

describe('limits', () => {
  it('reject requests above the in-flight limit, except from system:masters', async () => {
    const tokens = join(server.folder, 'limited.csv');
    await writeFile(tokens, 'secret,anna,7\n');
    const limited = await TestServer.start([
      `--token-auth-file=${tokens}`,
      '--authorization-mode=AlwaysAllow',
      '--max-mutating-requests-inflight=1',
      '--enable-priority-and-fairness=false',
    ]);
    // A body that has not arrived keeps its request in flight.
    const options = {
      method: 'POST',
      headers: { Authorization: 'Bearer secret', 'Content-Length': '10' },
    };
    const slow = request(limited.options(configmaps, { ...options, asAdmin: false }));
    slow.on('error', () => undefined);
    slow.flushHeaders();
    let response = await limited.request(configmaps, {
      ...options,
      asAdmin: false,
      body: '0123456789',
    });
    while (response.code !== 429) {
      response = await limited.request(configmaps, {
        ...options,
        asAdmin: false,
        body: '0123456789',
      });
    }
    expect(response.headers['retry-after']).toBe('1');
    expect(response.json).toMatchObject({
      reason: 'TooManyRequests',
      details: { retryAfterSeconds: 1 },
    });
    expect((await limited.request(configmaps, { method: 'POST', body: '{}' })).code).not.toBe(429);
    slow.destroy();
    await limited.stop();
  });

  it('do not count requests that wait for a webhook', async () => {
    const tokens = join(server.folder, 'waiting.csv');
    await writeFile(tokens, 'secret,anna,7\n');
    const limited = await TestServer.start([
      `--token-auth-file=${tokens}`,
      '--authorization-mode=AlwaysAllow',
      '--max-mutating-requests-inflight=1',
      '--enable-priority-and-fairness=false',
    ]);
    const hook = await startWebhook(() => undefined);
    const rule = { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'] };
    const webhook = {
      name: 'a.example.com',
      clientConfig: { url: hook.url, caBundle: hook.caBundle },
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      rules: [{ ...rule, resources: ['configmaps'] }],
    };
    const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    const configuration = JSON.stringify({ metadata: { name: 'a' }, webhooks: [webhook] });
    await limited.request(configurations, { method: 'POST', body: configuration });
    const write = (path: string) =>
      limited.request(path, {
        method: 'POST',
        headers: { Authorization: 'Bearer secret' },
        asAdmin: false,
        body: '{"metadata":{"name":"a"}}',
      });
    const webhookCalled = new Promise<void>((resolve) => {
      hook.respond = () => {
        resolve();
        return undefined;
      };
    });
    const waiting = write(configmaps);
    await webhookCalled;
    expect((await write('/api/v1/namespaces/default/secrets')).code).toBe(201);
    await hook.close();
    expect((await waiting).code).toBe(500);
    await limited.stop();
  });

  it('abort a request that exceeds its timeout', async () => {
    const options = server.options(`${configmaps}?timeout=20ms`, {
      method: 'POST',
      headers: { 'Content-Length': '10' },
    });
    const sent = request(options);
    sent.on('error', () => undefined);
    sent.flushHeaders();
    const [response] = (await once(sent, 'response')) as [{ statusCode?: number; destroy(): void }];
    expect(response.statusCode).toBe(504);
    response.destroy();
  });
});
