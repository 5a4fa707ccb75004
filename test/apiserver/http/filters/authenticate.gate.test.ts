// Tests authentication over HTTPS.
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { createCa, createClientCertificate } from '../../../../apiserver/pki/certificates.ts';
import { systemTimeMs } from '../../../../runtime/time/clock.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

describe('credentials', () => {
  it('after an extra space are ignored with a warning', async () => {
    const headers = { Authorization: 'Bearer  secret' };
    const response = await server.request('/version', { asAdmin: false, headers });
    expect([response.code, response.headers['warning']]).toEqual([
      200,
      '299 - "the provided Authorization header contains extra space before the bearer token, and is ignored"',
    ]);
  });

  it('are needed for everything but health and version', async () => {
    for (const path of ['/healthz', '/livez', '/readyz', '/version']) {
      expect((await server.request(path, { asAdmin: false })).code).toBe(200);
    }
    for (const path of ['/', '/api', '/apis', '/api/v1', configmaps, '/metrics', '/openapi/v3']) {
      const response = await server.request(path, { asAdmin: false });
      expect(response.code).toBe(403);
      expect(response.headers['x-content-type-options']).toBe('nosniff');
      expect(response.json).toMatchObject({
        kind: 'Status',
        message: expect.stringMatching(/forbidden: User "system:anonymous" cannot (?:get|list) /),
        reason: 'Forbidden',
      });
    }
    // A 403 that does not come from the authorizer has no nosniff header.
    const never = await server.request('/api/v1/namespaces/default', { method: 'DELETE' });
    expect([never.code, never.headers['x-content-type-options']]).toEqual([403, undefined]);
    const closed = await TestServer.start(['--anonymous-auth=false']);
    expect((await closed.request('/healthz', { asAdmin: false })).json).toEqual({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message: 'Unauthorized',
      reason: 'Unauthorized',
      code: 401,
    });
    await closed.stop();
  });

  it('from a browser cannot be used for cross-site writes', async () => {
    const codeFor = async (site: string, name: string): Promise<number> => {
      const body = JSON.stringify({ metadata: { name } });
      const headers = { 'Sec-Fetch-Site': site };
      return (await server.request(configmaps, { method: 'POST', headers, body })).code;
    };
    expect(await codeFor('cross-site', 'a')).toBe(403);
    expect(await codeFor('same-site', 'b')).toBe(403);
    expect(await codeFor('same-origin', 'c')).toBe(201);
    const headers = { 'Sec-Fetch-Site': 'cross-site' };
    expect((await server.request(configmaps, { headers })).code).toBe(200);
  });

  it('that are invalid get 401 even on public paths', async () => {
    const headers = { Authorization: 'Bearer nobody' };
    expect((await server.request('/healthz', { asAdmin: false, headers })).code).toBe(401);
  });

  it.each(['Basic YTpi', 'Bearer', 'Bearer  nobody', 'Token x'])(
    'without a bearer token are ignored: %s',
    async (Authorization) => {
      const headers = { Authorization };
      expect((await server.request('/healthz', { asAdmin: false, headers })).code).toBe(200);
      expect((await server.request(configmaps, { asAdmin: false, headers })).code).toBe(403);
      expect((await server.request(configmaps, { headers })).code).toBe(200);
    },
  );

  it('are verified on each connection, because TLS sessions are not resumed', async () => {
    // Without keep-alive, the agent resumes earlier TLS sessions if the server allows it.
    const agent = new Agent({ ...server.admin.options, keepAlive: false });
    for (let i = 0; i < 3; i++) {
      const sent = request({ ...server.options('/api'), agent });
      sent.end();
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      expect([response.statusCode, isResumed(response.socket)]).toEqual([200, false]);
      response.resume();
      await once(sent, 'close');
    }
  });

  it('expire with the client certificate, even on an open connection', async () => {
    const nowMs = systemTimeMs();
    const authority = createCa('users', {
      notBeforeMs: nowMs - 60_000,
      notAfterMs: nowMs + 60_000,
    });
    const validity = { notBeforeMs: nowMs - 60_000, notAfterMs: nowMs + 3_000 };
    const brief = createClientCertificate(authority, { commonName: 'eve' }, validity);
    const file = join(server.folder, 'users.crt');
    await writeFile(file, authority.certificate);
    const other = await TestServer.start([`--client-ca-file=${file}`]);
    const { certificate: cert, key } = brief;
    const agent = new Agent({ keepAlive: true, maxSockets: 1, ca: other.authority, cert, key });
    const codes = new Set<number | undefined>();
    const ports = new Set<number | undefined>();
    while (!codes.has(401)) {
      const sent = request({ ...other.options('/api'), agent });
      sent.end();
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      codes.add(response.statusCode);
      ports.add(response.socket.localPort);
      response.resume();
      await once(sent, 'close');
    }
    expect([[...codes], ports.size]).toEqual([[200, 401], 1]);
    agent.destroy();
    await other.stop();
  });

  it('allow a permitted user to impersonate another', async () => {
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
    const response = await server.request('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
      method: 'POST',
      headers: {
        'Content-Type': 'application/json',
        // Node sends headers in the encoding of the body, which is UTF-8.
        'Impersonate-User': 'änna',
        'Impersonate-Group': ['dev', ',,,odd'],
        'Impersonate-Extra-Scopes': 'read',
      },
      body: JSON.stringify(review),
    });
    expect(response.json).toMatchObject({
      status: {
        userInfo: {
          username: 'änna',
          groups: ['dev', ',,,odd', 'system:authenticated'],
          extra: { scopes: ['read'] },
        },
      },
    });
  });

  it('that impersonate a group without a user get 400', async () => {
    const response = await server.request('/api', { headers: { 'Impersonate-Group': 'dev' } });
    expect(response.code).toBe(400);
    expect(response.text).toContain('without impersonating a user');
  });
});

describe('files named by flags', () => {
  it('enable token authentication and audit logging', async () => {
    const dir = server.folder;
    const [tokens, log] = [join(dir, 'tokens.csv'), join(dir, 'audit.log')];
    await writeFile(tokens, 'secret,anna,7,"dev,system:masters"\n');
    const other = await TestServer.start([
      `--token-auth-file=${tokens}`,
      `--audit-log-path=${log}`,
    ]);
    const headers = { Authorization: 'Bearer secret' };
    const response = await other.request('/api/v1/nodes', { asAdmin: false, headers });
    expect(response.code).toBe(200);
    await other.stop();
    const lines = (await readFile(log, 'utf8')).trim().split('\n');
    const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(events).toContainEqual(
      expect.objectContaining({
        kind: 'Event',
        level: 'RequestResponse',
        stage: 'ResponseComplete',
        auditID: response.headers['audit-id'],
        verb: 'list',
        requestURI: '/api/v1/nodes',
        user: {
          username: 'anna',
          uid: '7',
          groups: ['dev', 'system:masters', 'system:authenticated'],
        },
        objectRef: { resource: 'nodes', apiVersion: 'v1' },
        responseStatus: { metadata: {}, code: 200 },
      }),
    );
  });

  it('fail startup with a one-line error if they cannot be read', async () => {
    await expect(TestServer.start(['--token-auth-file=/nonexistent'])).rejects.toThrow(
      /^--token-auth-file: .*ENOENT/,
    );
    await expect(TestServer.start(['--client-ca-file=/dev/null'])).rejects.toThrow(
      'no PEM certificate in it',
    );
  });
});

const isResumed = (socket: unknown): boolean =>
  socket instanceof TLSSocket && socket.isSessionReused();
