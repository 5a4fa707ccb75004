// Tests key and certificate rotation while the server runs: new connections use the new files, and
// clients that are no longer trusted are rejected.
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { checkCertificate } from '../../../../cluster/server/certs/credential-files.ts';
import { RenewablePki } from '../../../../cluster/server/certs/rotation.ts';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
  generatePrivateKey,
  type KeyPair,
} from '../../../../apiserver/pki/certificates.ts';
import { validity } from '../../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../../runtime/time/clock.ts';
import { DeferredTimerClock } from '../../../support/clocks/deferred-timer-clock.ts';
import { TestServer } from '../../../support/servers/running-server.ts';
import { until as poll } from '../../../support/until.ts';

const dayMs = 24 * 3600 * 1000;
const valid = validity(systemTimeMs(), 100);
const reloadIntervalMs = 5_000;

it('renews generated certificates a month before they expire', async () => {
  const pki = await RenewablePki.open({
    directory: undefined,
    persists: false,
    hosts: ['localhost'],
  });
  const { authority, serving, admin } = pki;
  expect(await pki.renew(systemTimeMs() + 300 * dayMs)).toBe(false);
  expect(await pki.renew(systemTimeMs() + 340 * dayMs)).toBe(true);
  expect(pki.authority).toBe(authority);
  expect(pki.serving.certificate).not.toBe(serving.certificate);
  expect(pki.admin.certificate).not.toBe(admin.certificate);
});

it('never replaces the CA of a running server, in memory or on disk', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-renewal-'));
  const pki = await RenewablePki.open({ directory, persists: true, hosts: ['localhost'] });
  const { authority } = pki;
  expect(await pki.renew(systemTimeMs() + 3640 * dayMs)).toBe(true);
  expect(pki.authority).toBe(authority);
  expect(await readFile(join(directory, 'ca.crt'), 'utf8')).toBe(authority);
  expect(await readFile(join(directory, 'admin.crt'), 'utf8')).toBe(pki.admin.certificate);
  await rm(directory, { recursive: true });
});

it('rejects a bundle that contains an unparsable certificate', () => {
  const { certificate } = createCa('good', valid);
  const broken = certificate.replace(/M/g, 'N');
  expect(checkCertificate(certificate + certificate)).toBe(certificate + certificate);
  expect(() => checkCertificate(certificate + broken)).toThrow('cannot be read');
  expect(() => checkCertificate('')).toThrow('no PEM certificate in it');
});

describe('reloading of files named by flags', () => {
  const clock = new DeferredTimerClock(reloadIntervalMs);
  const [old, young] = ['old', 'young'].map((name) => createCa(name, valid)) as [KeyPair, KeyPair]; // Safe because the array has two elements.
  const servingOf = (name: string): KeyPair =>
    createServerCertificate(old, name, ['127.0.0.1'], valid);
  const clientOf = (authority: KeyPair): Agent => {
    const subject = { commonName: 'ann', organizations: ['system:masters'] };
    const { certificate: cert, key } = createClientCertificate(authority, subject, valid);
    return new Agent({ keepAlive: true, maxSockets: 1, ca: old.certificate, cert, key });
  };
  const logged: string[] = [];
  let scratch: TestServer;
  let server: TestServer;
  const at = (name: string): string => join(scratch.folder, name);
  const put = (name: string, text: string): Promise<void> => writeFile(at(name), text);
  beforeAll(async () => {
    scratch = await TestServer.start();
    const first = servingOf('first');
    await put('tls.crt', first.certificate);
    await put('tls.key', first.key);
    await put('ca.crt', old.certificate);
    await put('sa.key', generatePrivateKey());
    const flags = [
      `--tls-cert-file=${at('tls.crt')}`,
      `--tls-private-key-file=${at('tls.key')}`,
      `--client-ca-file=${at('ca.crt')}`,
      `--service-account-signing-key-file=${at('sa.key')}`,
    ];
    server = await TestServer.start(flags, { clock, log: (message) => logged.push(message) });
  });
  afterAll(() => Promise.all([server.stop(), scratch.stop()]));

  const getServingCommonName = (): Promise<string> =>
    new Promise((resolve, reject) => {
      const socket = connect({ port: server.port, rejectUnauthorized: false }, () => {
        const { CN } = socket.getPeerCertificate().subject;
        socket.destroy();
        resolve(String(CN));
      });
      socket.once('error', reject);
    });

  /** Advances the clock until the condition holds, since the files are reloaded asynchronously. */
  const until = (condition) =>
    poll(() => {
      clock.pass(reloadIntervalMs);
      return condition();
    });

  it('signs tokens with the new key and still accepts earlier tokens', async () => {
    const ann = clientOf(old);
    const path = '/api/v1/namespaces/default/serviceaccounts/default/token';
    const tokenOf = async (): Promise<string> => {
      const { json } = await server.request(path, { method: 'POST', body: '{}', agent: ann });
      // Safe because a TokenRequest status has a token.
      return (json['status'] as { token: string }).token;
    };
    const getJwtHeader = (token: string): string | undefined => token.split('.')[0];
    const before = await tokenOf();
    await put('sa.key', generatePrivateKey());
    await until(async () => getJwtHeader(await tokenOf()) !== getJwtHeader(before));
    const stranger = new Agent({ ca: old.certificate });
    for (const token of [before, await tokenOf()]) {
      const headers = { authorization: `Bearer ${token}` };
      expect((await server.request('/api', { agent: stranger, headers })).code).toBe(200);
    }
    for (const agent of [ann, stranger]) agent.destroy();
  });

  it('serves a new certificate only once its key matches', async () => {
    const second = servingOf('second');
    expect(await getServingCommonName()).toBe('first');
    logged.length = 0;
    await put('tls.crt', second.certificate);
    await until(async () => logged.includes('failed to reload file'));
    expect(await getServingCommonName()).toBe('first');
    await put('tls.key', second.key);
    await until(async () => (await getServingCommonName()) === 'second');
  });

  it('rejects clients of a removed CA, including on existing connections', async () => {
    const [ann, newAnn] = [clientOf(old), clientOf(young)];
    const codeOf = async (agent: Agent): Promise<number> => (await ask(agent)).code;
    const ask = (agent: Agent) => server.request('/api/v1/nodes', { agent });
    expect([await codeOf(ann), await codeOf(newAnn)]).toEqual([200, 401]);
    const { cert, key } = ann.options;
    const silent = connect({ port: server.port, rejectUnauthorized: false, cert, key });
    await once(silent, 'secureConnect');
    await put('ca.crt', young.certificate);
    await until(async () => (await codeOf(ann)) === 401);
    // The agent reconnects by resuming its previous TLS session.
    ann.destroy();
    expect(await codeOf(ann)).toBe(401);
    silent.write('GET /api/v1/nodes HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n');
    expect(await text(silent)).toMatch(/^HTTP\/1.1 401 /);
    newAnn.destroy();
    expect(await codeOf(newAnn)).toBe(200);
    for (const agent of [ann, newAnn]) agent.destroy();
  });

  it('ignores a client CA file that is corrupt or overlaps with the request header CA', async () => {
    await put('users.crt', old.certificate);
    await put('proxies.crt', young.certificate);
    const logged: string[] = [];
    const files = [
      `--client-ca-file=${at('users.crt')}`,
      `--requestheader-client-ca-file=${at('proxies.crt')}`,
    ];
    const log = (message: string): void => void logged.push(message);
    const other = await TestServer.start(files, { clock, log });
    const { cert, key } = clientOf(old).options;
    const ann = new Agent({ ca: other.authority, cert, key });
    const broken = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
    const codeOf = async () => (await other.request('/api/v1/nodes', { agent: ann })).code;
    for (const more of [broken, young.certificate]) {
      logged.length = 0;
      await put('users.crt', old.certificate + more);
      await until(async () => (await codeOf()) !== 200 || logged.length > 0);
      expect([await codeOf(), ...logged]).toEqual([200, 'failed to reload file']);
    }
    await other.stop();
  });
});
