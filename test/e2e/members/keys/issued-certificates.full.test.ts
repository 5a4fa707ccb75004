// The certificates that a running server issues after `keys replace`.
import { X509Certificate } from 'node:crypto';
import { root, serverOf } from '../../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { startBackend } from '../../../support/mock-servers/backend-server.ts';
import { untilEqual } from '../../../support/until.ts';
import { JoinedCluster } from '../joined-cluster.ts';
import { clientOf, core, expectStatusForAll } from './member-client.ts';

const groupPath = '/apis/wardle.example.com/v1';

const splitBundle = (bundle) => bundle.match(/-----BEGIN[^]*?END CERTIFICATE-----/g);
const isIssuedBy = (certificate, bundle) =>
  splitBundle(bundle).some((ca) =>
    new X509Certificate(certificate).verify(new X509Certificate(ca).publicKey),
  );

/** It responds with the certificate that the front proxy has presented. */
async function startExtensionServer() {
  const backend = await startBackend({
    ...serverOf(root),
    requestCert: true,
    rejectUnauthorized: false,
  });
  backend.handle = ({ socket }, response) => {
    const certificate = socket.getPeerX509Certificate()?.toString();
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify({ certificate }));
  };
  return `https://127.0.0.1:${backend.port}`;
}

const registerExtension = (client) =>
  client.json('POST', '/apis/apiregistration.k8s.io/v1/apiservices', {
    metadata: { name: 'v1.wardle.example.com' },
    spec: {
      group: 'wardle.example.com',
      version: 'v1',
      groupPriorityMinimum: 1000,
      versionPriority: 15,
      insecureSkipTLSVerify: true,
      service: { namespace: 'default', name: 'wardle' },
    },
  });

const readProxyCertificates = (clients) =>
  Promise.all(clients.map(async (it) => (await it.json('GET', `${groupPath}/things`)).certificate));

async function readConfigMap(client, path, key) {
  return (await client.json('GET', path)).data[key];
}

const readProxyCas = (client) =>
  readConfigMap(
    client,
    '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication',
    'requestheader-client-ca-file',
  );

it('after keys replace, the front proxy, the CSR signer and the published bundles use only new CAs', async () => {
  const cluster = new JoinedCluster();
  onTestFinished(() => cluster.close());
  const flags = [
    '--election-timeout=3000',
    '--enable-aggregation',
    `--webhook-service-url=default/wardle=${await startExtensionServer()}`,
  ];
  const a = await cluster.start('a', ...flags);
  const clients = [a, await cluster.start('b', ...flags)].map(clientOf);
  const [admin] = clients;
  await admin.createUsers();
  await registerExtension(admin);
  for (const client of clients) await untilEqual(() => client.statusOf(groupPath), 200);
  const areTrusted = async (certificates) => {
    const cas = await readProxyCas(admin);
    return certificates.map((certificate) => isIssuedBy(certificate, cas));
  };
  const earlier = await readProxyCertificates(clients);
  await untilEqual(() => areTrusted(earlier), [true, true]);
  const earlierCa = admin.readPki('ca.crt');
  // The signer has used the earlier CA, so it would show if it kept that.
  expect(isIssuedBy((await admin.issueCertificate()).certificate, earlierCa)).toBe(true);

  expect(await a.run('keys', 'replace', '--yes')).toMatchObject({ code: 0 });

  await untilEqual(() => areTrusted(earlier), [false, false]);
  await untilEqual(async () => areTrusted(await readProxyCertificates(clients)), [true, true]);
  const ca = admin.readPki('ca.crt');
  const user = await admin.issueCertificate();
  expect([earlierCa, ca].map((it) => isIssuedBy(user.certificate, it))).toEqual([false, true]);
  await expectStatusForAll(clients, { user }, 200);
  const readRootCas = () => readConfigMap(admin, `${core}/configmaps/kube-root-ca.crt`, 'ca.crt');
  await untilEqual(async () => splitBundle(await readRootCas()), splitBundle(ca));
}, 300_000);
