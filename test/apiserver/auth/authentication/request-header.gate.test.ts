// Tests front-proxy (request header) authentication, in which a proxy that presents a trusted
// client certificate identifies the user in headers.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster, type Cluster } from '../../../../cluster/index.ts';
import {
  createCa,
  createClientCertificate,
  type KeyPair,
} from '../../../../apiserver/pki/certificates.ts';
import { systemTimeMs } from '../../../../runtime/time/clock.ts';
import * as hierarchy from '../../../support/certificates/ca-hierarchy.ts';
import { credentialsOf, start } from '../../../support/servers/cluster-in-process.ts';
import { createIntermediate } from '../../../support/certificates/intermediate-ca.ts';
import { FrontProxy } from '../../../../apiserver/auth/authentication/request-header.ts';
import { userOf } from '../attributes.ts';

const hourMs = 3_600_000;
const nowMs = systemTimeMs();
const validity = { notBeforeMs: nowMs - hourMs, notAfterMs: nowMs + hourMs };
const proxyAuthority = createCa('proxies', validity);
const proxy = (commonName: string): KeyPair => {
  const subject = { commonName, organizations: ['system:masters'] };
  return createClientCertificate(proxyAuthority, subject, validity);
};

const standardHeaders = {
  requestheaderUsernameHeaders: ['X-Remote-User'],
  requestheaderGroupHeaders: ['X-Remote-Group'],
  requestheaderExtraHeadersPrefix: ['X-Remote-Extra-'],
};

let dir = '';
let cluster: Cluster;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-proxy-'));
  const requestheaderClientCaFile = join(dir, 'ca.crt');
  await writeFile(requestheaderClientCaFile, proxyAuthority.certificate);
  const requestheaderAllowedNames = ['front'];
  cluster = await startCluster({
    ...standardHeaders,
    requestheaderClientCaFile,
    requestheaderAllowedNames,
  });
});
afterAll(async () => {
  await cluster.stop();
  await rm(dir, { recursive: true });
});

interface Identity {
  readonly code: number | undefined;
  readonly user: unknown;
}

async function whoIs(
  credentials: object,
  headers: Readonly<Record<string, string | string[]>> = {},
  { url } = cluster,
): Promise<Identity> {
  const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
  const options = { method: 'POST', rejectUnauthorized: false, agent: false, ...credentials };
  const sent = { 'content-type': 'application/json', ...headers };
  return new Promise((resolve, reject) => {
    const outgoing = request(`${url}${path}`, { ...options, headers: sent });
    outgoing.once('error', reject).once('response', (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.once('end', () => {
        const { status } = JSON.parse(text) as { status: { userInfo?: unknown } };
        resolve({ code: response.statusCode, user: status.userInfo });
      });
    });
    outgoing.end('{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"}');
  });
}

const tls = ({ certificate, key }: KeyPair) => ({ cert: certificate, key });
const ada = {
  'X-Remote-User': 'ada',
  'X-Remote-Group': ['ops', '', 'dev'],
  'X-Remote-Extra-Example.com%2fTeam': 'blue',
  'X-Remote-Extra-%65xample.com%2fteam': 'red',
};

it('takes the user, groups and extra values from the headers of a trusted proxy', async () => {
  expect(await whoIs(tls(proxy('front')), ada)).toEqual({
    code: 201,
    user: {
      username: 'ada',
      groups: ['ops', 'dev', 'system:authenticated'],
      extra: { 'example.com/team': ['blue', 'red'] },
    },
  });
});

it.each([
  [
    { requestheaderUsernameHeaders: ['X-Forwarded-User'] },
    { username: 'guest', groups: ['system:authenticated'] },
    [],
  ],
  [
    { requestheaderGroupHeaders: ['X-Remote-Group'] },
    undefined,
    ['front proxy has no username header'],
  ],
  [
    { requestheaderUidHeaders: ['X-Remote-Uid'] },
    undefined,
    ['front proxy has no username header'],
  ],
  [{ requestheaderExtraHeadersPrefix: [] }, undefined, ['front proxy has no username header']],
  [{}, undefined, ['front proxy has no username header']],
])('trusts only the headers that a flag names: %j', async (flags, user, warnings) => {
  const messages = [];
  const server = await start({
    requestheaderClientCaFile: join(dir, 'ca.crt'),
    log: ({ message }) => messages.push(message),
    ...flags,
  });
  const headers = { ...ada, 'X-Remote-Uid': '7', 'X-Forwarded-User': 'guest' };
  expect(await whoIs(tls(proxy('front')), headers, server)).toEqual({
    code: user ? 201 : 401,
    user,
  });
  expect(messages.filter((message) => message.startsWith('front proxy'))).toEqual(warnings);
});

it('accepts non-ASCII user names and system:anonymous from a proxy', async () => {
  // Node.js sends the headers in the encoding of the body, which is UTF-8.
  const named = await whoIs(tls(proxy('front')), { 'X-Remote-User': 'jürgen' });
  expect(named.user).toMatchObject({ username: 'jürgen' });
  const anonymous = {
    'X-Remote-User': 'system:anonymous',
    'X-Remote-Group': 'system:unauthenticated',
  };
  // Only authenticated users may create a SelfSubjectReview.
  expect((await whoIs(tls(proxy('front')), anonymous)).code).toBe(403);
});

it('rejects a proxy certificate without user headers or with a name that is not allowed', async () => {
  expect((await whoIs(tls(proxy('front')))).code).toBe(401);
  expect((await whoIs(tls(proxy('other')), ada)).code).toBe(401);
});

it('ignores X-Remote headers from clients that are not proxies', async () => {
  const { user } = await whoIs(credentialsOf(cluster.kubeconfig), ada);
  expect(user).toMatchObject({ username: 'kubernetes-admin' });
  expect(await whoIs({}, ada)).toMatchObject({ code: 403 });
});

it('requires allowed names if users and proxies share a CA', async () => {
  const file = join(dir, 'ca.crt');
  await expect(
    startCluster({ requestheaderClientCaFile: file, clientCaFile: file }),
  ).rejects.toThrow('this CA also signs user certificates');
});

it('treats only the allowed names as proxies if users and proxies share a CA', async () => {
  const file = join(dir, 'ca.crt');
  const requestheaderAllowedNames = ['front'];
  const shared = await start({
    ...standardHeaders,
    clientCaFile: file,
    requestheaderClientCaFile: file,
    requestheaderAllowedNames,
  });
  const nameOf = async (commonName: string, headers = {}): Promise<unknown> => {
    const { user } = await whoIs(tls(proxy(commonName)), headers, shared);
    // Safe because the value is a UserInfo.
    return (user as { username?: string } | undefined)?.username;
  };
  expect(await nameOf('eve', ada)).toBe('eve');
  expect(await nameOf('front', ada)).toBe('ada');
  expect(await nameOf('front')).toBe('front');
});

it('does not treat a user of an intermediate CA as a proxy, even on a resumed TLS session', async () => {
  const root = { ...createCa('users', validity), commonName: 'users' };
  const team = createIntermediate('team', root, validity);
  const user = createClientCertificate(team, { commonName: 'eve' }, validity);
  const clientCaFile = join(dir, 'users.crt');
  await writeFile(clientCaFile, root.certificate);
  const requestheaderClientCaFile = join(dir, 'ca.crt');
  const open = await start({ ...standardHeaders, clientCaFile, requestheaderClientCaFile });
  // The agent caches TLS sessions.
  const agent = new Agent();
  const credentials = { cert: user.certificate + team.certificate, key: user.key, agent };
  const masters = { 'X-Remote-User': 'root', 'X-Remote-Group': 'system:masters' };
  const seen = { code: 201, user: expect.objectContaining({ username: 'eve' }) as unknown };
  for (let times = 0; times < 3; times++)
    expect(await whoIs(credentials, masters, open)).toEqual(seen);
});

it('does not take a user for a proxy when the user presents a forged CA', async () => {
  const users = createCa('users', validity);
  const user = createClientCertificate(users, { commonName: 'eve' }, validity);
  const forged = createIntermediate('users', { ...users, commonName: 'elsewhere' }, validity);
  const clientCaFile = join(dir, 'users.crt');
  await writeFile(clientCaFile, users.certificate);
  const open = await start({
    ...standardHeaders,
    clientCaFile,
    requestheaderClientCaFile: join(dir, 'ca.crt'),
  });
  const credentials = { cert: user.certificate + forged.certificate, key: user.key };
  const masters = { 'X-Remote-User': 'root', 'X-Remote-Group': 'system:masters' };
  expect((await whoIs(credentials, masters, open)).user).toMatchObject({ username: 'eve' });
});

async function startTrusting(userCa, proxyCa) {
  const clientCaFile = join(dir, 'user-bundle.crt');
  const requestheaderClientCaFile = join(dir, 'proxy-bundle.crt');
  await writeFile(clientCaFile, userCa);
  await writeFile(requestheaderClientCaFile, proxyCa ?? '');
  const server = await start({
    ...standardHeaders,
    clientCaFile,
    ...(proxyCa && { requestheaderClientCaFile }),
  });
  return async (cert, key) => {
    const { code, user } = await whoIs({ cert, key }, ada, server);
    return user?.username ?? code;
  };
}

it.each([
  ['no front proxy', undefined, 401],
  ['a front proxy under the sibling CA', hierarchy.sibling.certificate, 'ada'],
])('trusts only the clients of an intermediate CA, with %s', async (_name, proxyCa, ofSibling) => {
  const { clientOf, root, sibling, team } = hierarchy;
  const identify = await startTrusting(team.certificate, proxyCa);
  for (const [ca, expected] of [
    [team, 'bob'],
    [sibling, ofSibling],
    [root, 401],
  ]) {
    const { cert, chain, key } = clientOf(ca);
    expect([await identify(cert, key), await identify(chain, key)]).toEqual([expected, expected]);
  }
});

it('trusts a client certificate that is in the bundle, but nothing that it has signed', async () => {
  const { cert, key } = hierarchy.clientOf(hierarchy.team);
  const identify = await startTrusting(cert, proxyAuthority.certificate);
  expect(await identify(cert, key)).toBe('bob');
  const signed = hierarchy.clientOf({ certificate: cert, key, commonName: 'bob' }, 'eve');
  expect(await identify(signed.chain, signed.key)).toBe(401);
});

it('rejects the clients of an expired intermediate CA', async () => {
  const past = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2021, 0) };
  const expired = { ...createIntermediate('old', hierarchy.root, past), commonName: 'old' };
  const identify = await startTrusting(expired.certificate);
  const { cert, key } = hierarchy.clientOf(expired);
  expect(await identify(cert, key)).toBe(401);
});

it('takes the first non-empty name and UID, and keeps an extra key that cannot be decoded', () => {
  const frontProxy = new FrontProxy({
    userHeaders: ['a', 'b'],
    uidHeaders: ['uid'],
    groupHeaders: ['group'],
    extraPrefixes: ['x-'],
  });
  expect(frontProxy.userOf({ a: [''], b: ['ada', 'eve'], uid: ['7'], 'x-%': ['1'] })).toEqual(
    userOf('ada', undefined, { uid: '7', extra: { '%': ['1'] } }),
  );
  expect(frontProxy.userOf({ a: ['', 'eve'] })).toBeUndefined();
});
