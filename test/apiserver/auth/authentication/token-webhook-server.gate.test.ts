// Tests webhook token authentication (--authentication-token-webhook-config-file).
import { once, setMaxListeners } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import { Agent, createServer, type Server } from 'node:https';
import { createServer as createTcpServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import { WebhookTokenAuthenticator } from '../../../../apiserver/auth/authentication/token-webhook.ts';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../../apiserver/pki/certificates.ts';
import { yieldToEventLoop } from '../../../../runtime/scheduler/yield.ts';
import { WebhookClient } from '../../../../apiserver/webhook-client/webhook-client.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { TestServer } from '../../../support/servers/running-server.ts';

interface Review {
  readonly apiVersion: string;
  readonly spec: { readonly token: string; readonly audiences: readonly string[] };
}

const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };

let dir: string;
let webhook: Server;
let server: TestServer;
interface ReceivedReview {
  readonly review: Review;
  readonly headers: IncomingHttpHeaders;
  readonly path: string | undefined;
  /** The common name of the client certificate. */
  readonly caller: unknown;
}
const received: ReceivedReview[] = [];
/** Callbacks that each send one delayed response. */
const held: (() => void)[] = [];

const statusByToken: Readonly<Record<string, object>> = {
  known: {
    authenticated: true,
    user: { username: 'jane', uid: '7', groups: ['dev'], extra: { scope: ['read'] } },
  },
  elsewhere: { authenticated: true, user: { username: 'jane' }, audiences: ['others'] },
  late: { authenticated: true, user: { username: 'jane' } },
  stale: { error: 'this one is over' },
  odd: { authenticated: true, user: { username: 'jane', groups: 'dev' } },
  broken: { authenticated: true, user: { username: 'jane' } },
  outcast: { authenticated: true, user: { username: 'eve', groups: ['system:unauthenticated'] } },
};

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-webhook-'));
  const webhookCa = createCa('webhook-ca', valid);
  const hosts = ['127.0.0.1'];
  const own = createServerCertificate(webhookCa, 'webhook', hosts, valid);
  const tls = { cert: own.certificate, key: own.key, ca: webhookCa.certificate };
  webhook = createServer({ ...tls, requestCert: true }, (request, response) => {
    const { socket } = request;
    const caller = socket instanceof TLSSocket && socket.getPeerCertificate().subject.CN;
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      // Safe because the API server sends only TokenReviews.
      const review = JSON.parse(Buffer.concat(chunks).toString()) as Review;
      received.push({ review, headers: request.headers, path: request.url, caller });
      const { token } = review.spec;
      if (token === 'broken' && received.length === 1) response.statusCode = 500;
      response.setHeader('Content-Type', 'application/json');
      const respond = (): void => {
        response.end(JSON.stringify({ ...review, status: statusByToken[token] ?? {} }));
      };
      if (token.startsWith('held')) held.push(respond);
      else respond();
    });
  });
  await new Promise<void>((resolve) => webhook.listen(0, '127.0.0.1', resolve));
  // Safe because the server is listening on a TCP port.
  const { port } = webhook.address() as AddressInfo;
  await writeFile(join(dir, 'ca.pem'), webhookCa.certificate);
  const subject = { commonName: 'apiserver' };
  const clientCertificate = createClientCertificate(webhookCa, subject, valid);
  await writeFile(join(dir, 'own.crt'), clientCertificate.certificate);
  const key = Buffer.from(clientCertificate.key).toString('base64');
  const kubeconfig = join(dir, 'webhook.yaml');
  await writeFile(
    kubeconfig,
    `apiVersion: v1
kind: Config
current-context: webhook
contexts: [{ name: webhook, context: { cluster: tokens, user: apiserver } }]
clusters:
- name: tokens
  cluster: { server: 'https://127.0.0.1:${port}/authenticate', certificate-authority: ca.pem }
users:
- name: apiserver
  user: { token: own, client-certificate: own.crt, client-key-data: ${key} }
`,
  );
  server = await TestServer.start([
    `--authentication-token-webhook-config-file=${kubeconfig}`,
    '--authentication-token-webhook-version=v1',
    '--api-audiences=api',
  ]);
});
beforeEach(() => {
  received.length = 0;
});
afterAll(async () => {
  await server.stop();
  webhook.closeAllConnections();
  webhook.close();
  await rm(dir, { recursive: true });
});

const reviewed = async (token: string): Promise<unknown> => {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } };
  return (await server.post('/apis/authentication.k8s.io/v1/tokenreviews', review)).json['status'];
};

describe('a token that no local authenticator recognizes', () => {
  it('is sent to the webhook once and authenticates the user in the response', async () => {
    const headers = { authorization: 'Bearer known' };
    const ask = { asAdmin: false, headers };
    const codes = Array.from({ length: 5 }, async () => (await server.request('/api', ask)).code);
    expect(await Promise.all(codes)).toEqual([200, 200, 200, 200, 200]);
    expect(await reviewed('known')).toEqual({
      authenticated: true,
      user: {
        username: 'jane',
        uid: '7',
        groups: ['dev', 'system:authenticated'],
        extra: { scope: ['read'] },
      },
      audiences: ['api'],
    });
    expect(received).toHaveLength(1);
    expect(received[0]).toMatchObject({
      path: '/authenticate',
      caller: 'apiserver',
      headers: { authorization: 'Bearer own' },
      review: {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenReview',
        spec: { token: 'known', audiences: ['api'] },
      },
    });
  });

  it('is rejected if it is unknown, expired or for another audience, and the result is cached', async () => {
    const unauthenticated = { user: {}, error: 'invalid bearer token' };
    expect(await reviewed('elsewhere')).toEqual(unauthenticated);
    expect(await reviewed('unknown')).toEqual(unauthenticated);
    expect(await reviewed('unknown')).toEqual(unauthenticated);
    expect(await reviewed('stale')).toEqual({
      user: {},
      error: '[invalid bearer token, this one is over]',
    });
    expect(received).toHaveLength(3);
  });

  it('is rejected on a malformed response, and gains no group if it is system:unauthenticated', async () => {
    expect(await reviewed('odd')).toMatchObject({
      error:
        '[invalid bearer token, json: cannot unmarshal string into field status.user.groups of type list]',
    });
    expect(await reviewed('outcast')).toMatchObject({
      user: { username: 'eve', groups: ['system:unauthenticated'] },
    });
  });

  it('stays cached during a flood of invalid tokens', async () => {
    expect(await reviewed('known')).toMatchObject({ authenticated: true });
    const strange = Array.from({ length: 60 }, (_, at) => `${at}${'x'.repeat(60_000)}`);
    await Promise.all(strange.map(reviewed));
    received.length = 0;
    expect(await reviewed('known')).toMatchObject({ authenticated: true });
    expect(received).toHaveLength(0);
  });

  it('is sent again after a webhook failure', async () => {
    expect(await reviewed('broken')).toMatchObject({ user: { username: 'jane' } });
    expect(received).toHaveLength(2);
  });
});

it('does not queue a token behind a flood of tokens from other connections', async () => {
  const codeFor = async (token: string, agent = server.anonymous): Promise<number> => {
    const headers = { authorization: `Bearer ${token}` };
    return (await server.request('/api', { agent, headers })).code;
  };
  const own = new Agent({ keepAlive: true, ca: server.authority });
  await server.request('/livez', { agent: own });
  const many = Array.from({ length: 120 }, (_, at) => `held${at}`);
  // Opens all connections in advance.
  await Promise.all(many.map(() => server.request('/livez', { asAdmin: false })));
  const strangers = many.map((token) => codeFor(token));
  while (received.length < 64) await turn();
  const codes: number[] = [];
  const isAnswered = (count: number): boolean => codes.length >= count;
  const late = codeFor('late', own).then((code) => codes.push(code));
  let released = 0;
  for (; !isAnswered(1); released++) {
    const before = received.length;
    held.shift()?.();
    while (received.length === before && !isAnswered(1)) await turn();
  }
  expect(codes).toEqual([200]);
  expect(released).toBeLessThan(40);
  await late;
  for (const stranger of strangers) void stranger.then((code) => codes.push(code));
  while (!isAnswered(1 + strangers.length)) {
    held.shift()?.();
    await turn();
  }
  expect(new Set(codes)).toEqual(new Set([200, 401]));
  own.destroy();
});

it('does not queue a TokenReview behind a flood of reviews from another user', async () => {
  const reviewAs = (user: string, token: string): Promise<unknown> =>
    server.post(
      '/apis/authentication.k8s.io/v1/tokenreviews',
      { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } },
      { 'Impersonate-User': user, 'Impersonate-Group': 'system:masters' },
    );
  const indexes = Array.from({ length: 200 }, (_, at) => at);
  // Opens all connections in advance.
  await Promise.all([...indexes, 0].map(() => server.request('/livez')));
  const answered: string[] = [];
  const ask = async (user: string, token: string): Promise<void> => {
    await reviewAs(user, token);
    answered.push(user);
  };
  const many = indexes.map((at) => ask('otto', `held by otto ${at}`));
  while (held.length < 64) await turn();
  const few = ask('anna', 'late for anna');
  // After this round trip, the second user's request has reached the server too.
  await server.request('/livez');
  while (answered.length <= indexes.length) {
    held.shift()?.();
    await turn();
  }
  await Promise.all([...many, few]);
  expect(answered.indexOf('anna')).toBeLessThan(150);
});

it('rejects token reviews beyond the queue limit while the webhook hangs', async () => {
  const silent = createTcpServer().listen(0, '127.0.0.1');
  await once(silent, 'listening');
  // Safe because the server is listening on a TCP port.
  const { port } = silent.address() as AddressInfo;
  const end = new AbortController();
  const authenticator = new WebhookTokenAuthenticator({
    endpoint: () => ({
      url: `https://127.0.0.1:${port}`,
      address: { host: '127.0.0.1', port },
      names: ['127.0.0.1'],
      caBundle: undefined,
      skipsVerification: true,
    }),
    client: new WebhookClient(yieldToEventLoop),
    version: 'v1',
    audiences: ['api'],
    cacheTtlMs: 1_000,
    clock: systemClock,
    signal: end.signal,
  });
  setMaxListeners(0, end.signal);
  const results = Array.from({ length: 1_001 }, (_, at) =>
    authenticator.authenticate(`${at}`, ['api']),
  );
  expect(await results.at(-1)).toMatchObject({
    message: expect.stringContaining('too many token reviews'),
  });
  end.abort();
  await Promise.all(results);
  silent.close();
});

it('fails startup if the webhook kubeconfig is invalid', async () => {
  const path = join(dir, 'faulty.yaml');
  const messageFor = async (text: string): Promise<string> => {
    await writeFile(path, text);
    const flag = `--authentication-token-webhook-config-file=${path}`;
    const error: unknown = await TestServer.start([flag]).catch((reason: unknown) => reason);
    return error instanceof Error ? error.message : '';
  };
  expect(await messageFor('kind: Config')).toContain('there is no cluster; is the file empty?');
  const plain = `current-context: a
contexts: [{ name: a, context: { cluster: a } }]
clusters: [{ name: a, cluster: { server: 'http://a' } }]`;
  expect(await messageFor(plain)).toContain('expected a server with https, not "http://a"');
});
