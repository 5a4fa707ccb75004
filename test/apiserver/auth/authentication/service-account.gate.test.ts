// Tests issuing, authenticating and invalidating ServiceAccount tokens.
import { createHmac, createPublicKey, createVerify } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster, KubeObject } from '../../../../cluster/index.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { start } from '../../../support/servers/cluster-in-process.ts';
import { configMap, pod as podManifest } from '../../../support/objects/objects.ts';

const robot = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'robot' } };
const pod = (name: string, spec: object = {}) =>
  podManifest(name, { serviceAccountName: 'robot', ...spec });

interface TokenRequest {
  readonly metadata: { readonly uid: string };
  readonly spec: { readonly audiences: string[]; readonly expirationSeconds: number };
  readonly status: { readonly token: string; readonly expirationTimestamp: string };
}

const requestToken = (
  cluster: Cluster,
  spec: object = {},
  metadata?: object,
): Promise<TokenRequest> => {
  const requestBody = { kind: 'TokenRequest', spec, ...(metadata && { metadata }) };
  return cluster.client().subresource(robot, 'token').create(requestBody);
};

async function httpGet(
  { url }: Cluster,
  path: string,
  token?: string,
): Promise<{
  code: number | undefined;
  headers: IncomingHttpHeaders;
  body: Record<string, unknown>;
}> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return new Promise((resolve, reject) => {
    const sent = request(`${url}${path}`, { headers, rejectUnauthorized: false, agent: false });
    sent.once('error', reject).once('response', (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.once('end', () => {
        const text = Buffer.concat(chunks).toString();
        const { statusCode: code, headers: answered } = response;
        // Safe because these endpoints return JSON objects.
        const body = JSON.parse(text) as Record<string, unknown>;
        resolve({ code, headers: answered, body });
      });
    });
    sent.end();
  });
}

/** Returns 403 if the token authenticates, because its ServiceAccount has no permissions. */
const codeWith = async (cluster: Cluster, token: string): Promise<number | undefined> =>
  (await httpGet(cluster, '/api/v1/namespaces', token)).code;

const decodeJwt = (token: string) => {
  const [head = '', payload = '', signature = ''] = token.split('.');
  const read = (part: string) =>
    JSON.parse(Buffer.from(part, 'base64url').toString()) as Record<string, unknown>;
  return { head: read(head), payload: read(payload), signed: `${head}.${payload}`, signature };
};
const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

describe('a service account token', () => {
  it('has the same claims as in kube-apiserver and authenticates its ServiceAccount', async () => {
    const cluster = await start();
    const { uid } = (await cluster.client().create(robot)).metadata;
    const { spec, status } = await requestToken(cluster);
    const issuer = 'https://kubernetes.default.svc.cluster.local';
    expect(spec).toMatchObject({ audiences: [issuer], expirationSeconds: 3600 });
    const { payload } = decodeJwt(status.token);
    expect(payload).toMatchObject({
      aud: [issuer],
      iss: issuer,
      sub: 'system:serviceaccount:default:robot',
      'kubernetes.io': { namespace: 'default', serviceaccount: { name: 'robot', uid } },
    });
    expect(Number(payload['exp']) * 1000).toBe(Date.parse(status.expirationTimestamp));
    const { code, body } = await httpGet(cluster, '/api/v1/namespaces', status.token);
    expect([code, body['message']]).toEqual([
      403,
      'namespaces is forbidden: User "system:serviceaccount:default:robot" cannot list resource "namespaces" in API group "" at the cluster scope',
    ]);
  });

  it('can be verified with the published JWKS', async () => {
    const cluster = await start();
    await cluster.client().create(robot);
    const { token } = (await requestToken(cluster)).status;
    const { head, payload, signed, signature } = decodeJwt(token);
    const found = await httpGet(cluster, '/.well-known/openid-configuration', token);
    expect(found.body).toEqual({
      issuer: payload['iss'],
      jwks_uri: `${cluster.url}/openid/v1/jwks`,
      response_types_supported: ['id_token'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: ['ES256'],
    });
    const { body } = await httpGet(cluster, '/openid/v1/jwks', token);
    const [key] = body['keys'] as { kid: string; kty: string }[];
    expect(head).toEqual({ alg: 'ES256', kid: key!.kid });
    const publicKey = {
      key: createPublicKey({ key: key!, format: 'jwk' }),
      dsaEncoding: 'ieee-p1363',
    } as const;
    const isSigned = createVerify('sha256')
      .update(signed)
      .verify(publicKey, signature, 'base64url');
    expect(isSigned).toBe(true);
    // As in kube-apiserver, anonymous clients cannot read the JWKS.
    expect((await httpGet(cluster, '/openid/v1/jwks')).code).toBe(403);
  });

  it('is rejected if forged or modified', async () => {
    const cluster = await start();
    await cluster.client().create(robot);
    const { token } = (await requestToken(cluster)).status;
    const { head, payload, signed, signature } = decodeJwt(token);
    const keys = (await httpGet(cluster, '/openid/v1/jwks', token)).body['keys'];
    const [key] = keys as { kid: string; kty: string }[];
    const pem = createPublicKey({ key: key!, format: 'jwk' }).export({
      type: 'spki',
      format: 'pem',
    });
    const shared = `${encode({ ...head, alg: 'HS256' })}.${encode(payload)}`;
    const admin = { ...payload, sub: 'system:serviceaccount:kube-system:admin' };
    const forged = [
      `${encode({ ...head, alg: 'none' })}.${encode(payload)}.`,
      `${encode({ alg: 'none' })}.${encode(payload)}.`,
      `${shared}.${createHmac('sha256', pem).update(shared).digest('base64url')}`,
      `${encode(head)}.${encode(admin)}.${signature}`,
      `${encode({ ...head, kid: 'another' })}.${encode(payload)}.${signature}`,
      `${signed}.${signature.slice(0, -4)}AAAA`,
      `${signed}.`,
      signed,
      `${token}.x`,
    ];
    for (const each of forged) expect([each, await codeWith(cluster, each)]).toEqual([each, 401]);
    expect(await codeWith(cluster, token)).toBe(403);
  });

  it('expires and is valid only for its audiences', async () => {
    let laterMs = 0;
    const clock = {
      ...systemClock,
      now: () => systemClock.now() + laterMs,
      monotonic: () => systemClock.monotonic() + laterMs,
    };
    const cluster = await start({ clock, apiAudiences: ['api', 'more'] });
    await cluster.client().create(robot);
    const { token } = (await requestToken(cluster, { expirationSeconds: 600 })).status;
    const other = (await requestToken(cluster, { audiences: ['vault'] })).status.token;
    expect([await codeWith(cluster, token), await codeWith(cluster, other)]).toEqual([403, 401]);
    const review = async (of: string, audiences?: string[]): Promise<unknown> => {
      const kind = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview' };
      const requestBody = { ...kind, spec: { token: of, ...(audiences && { audiences }) } };
      const result: object = await cluster.client().create(requestBody);
      return (result as KubeObject)['status']; // Safe because the response is an API object.
    };
    expect(await review(other, ['vault', 'bank'])).toMatchObject({
      authenticated: true,
      audiences: ['vault'],
      user: { username: 'system:serviceaccount:default:robot' },
    });
    expect(await review(other)).toMatchObject({
      error:
        '[invalid bearer token, token audiences ["vault"] is invalid for the target audiences ["api" "more"]]',
    });
    laterMs = 661_000;
    expect(await codeWith(cluster, token)).toBe(401);
    expect(await review(token)).toMatchObject({
      error: '[invalid bearer token, service account token has expired]',
    });
  });

  it('is invalidated when its ServiceAccount is deleted, even if the name is reused', async () => {
    const cluster = await start();
    const admin = cluster.client();
    await admin.create(robot);
    const { token } = (await requestToken(cluster)).status;
    expect(await codeWith(cluster, token)).toBe(403);
    await admin.delete(robot);
    expect(await codeWith(cluster, token)).toBe(401);
    await admin.create(robot);
    expect(await codeWith(cluster, token)).toBe(401);
  });

  it.each([
    ['Secret', { ...configMap('bound'), kind: 'Secret' }],
    ['Node', { ...configMap('bound'), kind: 'Node' }],
    ['Pod', pod('bound')],
  ])('is invalidated when the bound %s is deleted', async (kind, object) => {
    const cluster = await start();
    const admin = cluster.client();
    await admin.create(robot);
    await admin.create(object);
    const boundObjectRef = { apiVersion: 'v1', kind, name: 'bound' };
    const { token } = (await requestToken(cluster, { boundObjectRef })).status;
    expect(await codeWith(cluster, token)).toBe(403);
    const wrong = requestToken(cluster, { boundObjectRef: { ...boundObjectRef, uid: 'another' } });
    await expect(wrong).rejects.toMatchObject({ code: 409 });
    await admin.delete(object, { gracePeriodSeconds: 0 });
    expect(await codeWith(cluster, token)).toBe(401);
    await admin.create(object);
    expect(await codeWith(cluster, token)).toBe(401);
  });

  it('in a legacy Secret is valid until the Secret or the ServiceAccount is deleted', async () => {
    const cluster = await start();
    const admin = cluster.client();
    await admin.create(robot);
    const annotations = { 'kubernetes.io/service-account.name': 'robot' };
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'old', annotations },
      type: 'kubernetes.io/service-account-token',
    };
    const filled = async (): Promise<string> => {
      for (;;) {
        const { data } = await admin.get<{ data?: Record<string, string> }>(secret);
        if (data?.['token']) return Buffer.from(data['token'], 'base64').toString();
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    await admin.create(secret);
    const first = await filled();
    expect(await codeWith(cluster, first)).toBe(403);
    await admin.delete(secret);
    expect(await codeWith(cluster, first)).toBe(401);
    await admin.create(secret);
    const second = await filled();
    expect(await codeWith(cluster, second)).toBe(403);
    await admin.delete(robot);
    expect(await codeWith(cluster, second)).toBe(401);
    const exists = (): Promise<boolean> =>
      admin.get(secret).then(
        () => true,
        () => false,
      );
    while (await exists()) await new Promise((resolve) => setImmediate(resolve));
  });

  it('in a legacy Secret has its use tracked and can be invalidated by label', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-tokens-'));
    const auditLogPath = join(dir, 'audit.log');
    const cluster = await start({ auditLogPath });
    const admin = cluster.client();
    await admin.create({ ...robot, secrets: [{ name: 'old' }] });
    const secret = await admin.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'old', annotations: { 'kubernetes.io/service-account.name': 'robot' } },
      type: 'kubernetes.io/service-account-token',
    });
    const read = () => admin.get<KubeObject & { data?: Record<string, string> }>(secret);
    const until = async (predicate: (found: Awaited<ReturnType<typeof read>>) => boolean) => {
      for (;;) {
        const found = await read();
        if (predicate(found)) return found;
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    const { data } = await until((found) => found.data?.['token'] !== undefined);
    const token = Buffer.from(data?.['token'] ?? '', 'base64').toString();
    const { headers } = await httpGet(cluster, '/api', token);
    expect(headers['warning']).toBe(
      '299 - "Use tokens from the TokenRequest API or manually created secret-based tokens instead of auto-generated secret-based tokens."',
    );
    const label = 'kubernetes.io/legacy-token-last-used';
    const { metadata } = await until((found) => found.metadata.labels?.[label] !== undefined);
    const today = new Date(systemClock.now()).toISOString().slice(0, 10);
    expect(metadata.labels).toEqual({ [label]: today });
    const invalid = { 'kubernetes.io/legacy-token-invalid-since': today };
    await admin.patch(secret, { metadata: { labels: invalid } });
    expect(await codeWith(cluster, token)).toBe(401);
    await cluster.stop();
    const lines = (await readFile(auditLogPath, 'utf8')).trimEnd().split('\n');
    // Safe because each line is one audit event.
    const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(events.find(({ requestURI }) => requestURI === '/api')).toMatchObject({
      annotations: {
        'authentication.k8s.io/legacy-token': 'system:serviceaccount:default:robot',
        'authentication.k8s.io/legacy-token-autogenerated-secret': 'old',
      },
    });
    await rm(dir, { recursive: true });
  });

  it('is not issued for a short expiration, an invalid binding or a missing ServiceAccount', async () => {
    const cluster = await start();
    const admin = cluster.client();
    await expect(requestToken(cluster)).rejects.toMatchObject({ code: 404 });
    await admin.create(robot);
    await expect(requestToken(cluster, { expirationSeconds: 599 })).rejects.toMatchObject({
      code: 422,
      message:
        'TokenRequest.authentication.k8s.io "" is invalid: spec.expirationSeconds: Invalid value: 599: may not specify a duration less than 10 minutes',
    });
    await admin.create(pod('other', { serviceAccountName: 'default' }));
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'other' };
    await expect(requestToken(cluster, { boundObjectRef })).rejects.toMatchObject({
      code: 400,
      message:
        'cannot bind token for serviceaccount "robot" to pod running with different serviceaccount name.',
    });
    const odd = { ...boundObjectRef, kind: 'constructor' };
    await expect(requestToken(cluster, { boundObjectRef: odd })).rejects.toMatchObject({
      code: 400,
    });
    const foreign = { apiVersion: 'example.com/v1', kind: 'Secret', name: 'other' };
    await expect(requestToken(cluster, { boundObjectRef: foreign })).rejects.toThrow(
      'cannot bind token to object of type example.com/v1',
    );
    const nameless = { ...boundObjectRef, name: '' };
    await expect(requestToken(cluster, { boundObjectRef: nameless })).rejects.toMatchObject({
      code: 400,
      message: 'Name parameter required.',
    });
  });

  it('is not issued if the requested UID differs from that of the ServiceAccount', async () => {
    const cluster = await start();
    const admin = cluster.client();
    const { metadata } = await admin.create(robot);
    const { uid } = metadata;
    expect((await requestToken(cluster, {}, { uid })).metadata.uid).toBe(uid);
    await admin.delete(robot);
    const later = await admin.create(robot);
    await expect(requestToken(cluster, {}, { uid })).rejects.toMatchObject({
      code: 409,
      message: `Operation cannot be fulfilled on TokenRequest.authentication.k8s.io "robot": the UID in the token request (${uid}) does not match the UID of the service account (${later.metadata.uid})`,
    });
  });
});
