import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { Agent } from 'node:https';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../../apiserver/pki/certificates.ts';
import { caCommonName, validity } from '../../../../apiserver/pki/pki.ts';
import { unsealKeys } from '../../../../apiserver/pki/recovery-key.ts';
import { generateSealingKey } from '../../../../apiserver/pki/sealing-key.ts';
import { openBbolt } from '../../../../store/backup/bbolt-reader.ts';
import { openBytes } from '../../../../store/backup/byte-source.ts';
import { readSealedKeys } from '../../../../store/backup/sealed-keys.ts';
import { TokenCredentials } from '../../../../cli/client/token-credentials.ts';
import { parseJoinToken } from '../../../../cluster/server/certs/join-token.ts';
import { systemTimeMs } from '../../../../runtime/time/clock.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { itNeeding } from '../../../support/needing.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import { TestServer } from '../../../support/servers/running-server.ts';
import { until } from '../../../support/until.ts';
import { useFiles } from '../../../support/use-files.ts';

const path = '/store/v1/ca';
const recoveryKey = generateSealingKey();
const recoveryKeyPath = `/store/v1/recovery-key?publicKey=${recoveryKey.publicKey}`;
const masters = ['system:masters'];
const period = validity(systemTimeMs(), 100);
const ownCa = createCa(caCommonName, period);

async function start(ca, files, ...flags) {
  useFiles({ 'data/pki/ca.crt': ca.certificate, 'data/pki/ca.key': ca.key, ...files });
  const server = await TestServer.start(['--data-dir=data', '--in-memory=false', ...flags]);
  onTestFinished(() => server.stop());
  return server;
}

const peerFlag = async () => `--listen-peer-urls=http://127.0.0.1:${(await freePorts(1))[0]}`;

it('only a certificate in system:masters from the same CA receives its key', async () => {
  // This CA has the name of the server's, so only the signature tells them apart.
  const clientCa = createCa(caCommonName, period);
  const proxyCa = createCa('proxies', period);
  const server = await start(
    ownCa,
    {
      'tokens.csv': 'root,root,1,system:masters\n',
      'clients.crt': clientCa.certificate,
      'proxies.crt': proxyCa.certificate + ownCa.certificate,
    },
    await peerFlag(),
    '--token-auth-file=tokens.csv',
    '--client-ca-file=clients.crt',
    '--requestheader-client-ca-file=proxies.crt',
    '--requestheader-allowed-names=proxy',
    '--requestheader-username-headers=X-Remote-User',
    '--requestheader-group-headers=X-Remote-Group',
  );
  await server.post('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'alice' },
    subjects: [{ kind: 'User', name: 'alice' }],
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
  });
  const agentOf = (ca, commonName, organizations = []) => {
    const pair = createClientCertificate(ca, { commonName, organizations }, period);
    return new Agent({ ca: server.authority, cert: pair.certificate, key: pair.key });
  };
  const proxied = { 'X-Remote-User': 'root', 'X-Remote-Group': masters };
  const impersonated = { 'Impersonate-User': 'root', 'Impersonate-Group': masters };
  const callers = {
    'a token': { asAdmin: false, headers: { Authorization: 'Bearer root' } },
    'a front proxy': { agent: agentOf(proxyCa, 'proxy'), headers: proxied },
    'a front proxy in system:masters': {
      agent: agentOf(ownCa, 'proxy', masters),
      headers: proxied,
    },
    'cluster-admin': { agent: agentOf(ownCa, 'alice') },
    'cluster-admin that impersonates': { agent: agentOf(ownCa, 'alice'), headers: impersonated },
    'system:masters that impersonates': { headers: impersonated },
    '--client-ca-file': { agent: agentOf(clientCa, 'root', masters) },
  };
  for (const [caller, options] of Object.entries(callers)) {
    // Each caller may read every Secret, so only the rule under test can refuse it.
    await until(async () => (await server.request('/api/v1/secrets', options)).code === 200);
    const { code, text } = await server.request(path, options);
    expect([caller, code, text.includes('PRIVATE KEY')]).toEqual([caller, 403, false]);
    const keyResponse = await server.request(recoveryKeyPath, { ...options, method: 'POST' });
    expect([caller, keyResponse.code]).toEqual([caller, 403]);
    const creation = await server.request('/store/v1/tokens', { ...options, method: 'POST' });
    expect([caller, creation.code]).toEqual([caller, 403]);
  }
  expect((await server.request(path, { asAdmin: false })).code).toBe(403);
  expect((await server.request(path)).json).toEqual(ownCa);
});

it('a join token obtains the CA and nothing else, also with a supplied serving certificate', async () => {
  const serving = createServerCertificate(ownCa, 'server', ['127.0.0.1'], period);
  const server = await start(
    ownCa,
    { 'tls.crt': serving.certificate + ownCa.certificate, 'tls.key': serving.key },
    await peerFlag(),
    '--tls-cert-file=tls.crt',
    '--tls-private-key-file=tls.key',
    '--anonymous-auth=false',
  );
  const { token } = (await server.request('/store/v1/tokens', { method: 'POST' })).json;
  const credentials = new TokenCredentials(
    parseJoinToken(token),
    'new',
    new AbortController().signal,
  );
  expect(await credentials.requestCa()).toEqual(ownCa);
  const bearer = { asAdmin: false, headers: { Authorization: `Bearer ${token}` } };
  for (const other of ['/api/v1/secrets', '/store/v1/snapshot', '/store/v1/members'])
    expect([other, (await server.request(other, bearer)).code]).toEqual([other, 401]);
  expect((await server.request('/store/v1/tokens', { ...bearer, method: 'POST' })).code).toBe(401);
});

itNeeding('openssl', spawnSync('openssl', ['version']).status === 0)(
  "the operator's own CA is not sent, even with the name of a generated one",
  async () => {
    useFiles({});
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 100 -subj /CN=${caCommonName} -keyout ca.key -out ca.crt`;
    execFileSync('openssl', request.split(' '), { stdio: 'ignore' });
    const ca = {
      certificate: fs.readFileSync('ca.crt', 'utf8'),
      key: fs.readFileSync('ca.key', 'utf8'),
    };
    const serving = createServerCertificate(ownCa, 'server', ['127.0.0.1'], period);
    const files = { 'tls.crt': serving.certificate + ownCa.certificate, 'tls.key': serving.key };
    const tlsFlags = ['--tls-cert-file=tls.crt', '--tls-private-key-file=tls.key'];
    const server = await start(ca, files, await peerFlag(), ...tlsFlags);
    expect((await server.request(path)).json).toMatchObject({
      code: 403,
      message: 'a CA that the operator supplied is not sent',
    });
    await server.request(recoveryKeyPath, { method: 'POST' });
    const { body } = await server.request('/store/v1/snapshot');
    const sealed = readSealedKeys(openBbolt(openBytes('snapshot', body)));
    const keys = await unsealKeys(sealed, recoveryKey);
    expect([keys.ca, typeof keys.serviceAccountKey]).toEqual([undefined, 'string']);
  },
);

it('a server that no member can join does not send its CA', async () => {
  const server = await start(ownCa, {});
  expect((await server.request(path)).json).toMatchObject({
    code: 403,
    message:
      'no member can join this server. Restart it with --cluster-address=IP, which keeps its data',
  });
});
