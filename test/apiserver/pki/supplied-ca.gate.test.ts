// CAs that OpenSSL has created, as an operator would supply them in pki/.
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import fs from 'node:fs';
import { resolve } from 'node:path';
import { openPki } from '../../../apiserver/pki/pki.ts';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { readListenerTls } from '../../../cluster/server/certs/listener-tls.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { describeNeeding } from '../../support/needing.ts';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { ServerProcess } from '../../support/servers/server-process.ts';
import { until } from '../../support/until.ts';
import { useFiles } from '../../support/use-files.ts';

const read = (path) => fs.readFileSync(path, 'utf8');
const openssl = (...args) => execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' });
const curve = (name) => ['-newkey', 'ec', '-pkeyopt', `ec_paramgen_curve:${name}`];
const extension = (text) => ['-addext', text];
const signedBy = (name) => ['-CA', `${name}.crt`, '-CAkey', `${name}.key`];
const canSign = extension('keyUsage=critical,keyCertSign');

/** Writes NAME.crt and NAME.key. The subject has PrintableStrings and a multi-valued name. */
function createCertificate(name, args, subject = `/C=DE/O=Example+OU=Platform/CN=${name}`) {
  const files = ['-keyout', `${name}.key`, '-out', `${name}.crt`];
  openssl('req', '-x509', '-noenc', '-days', '900', '-subj', subject, ...files, ...args);
}

/** The first name is the CA whose key the server gets. */
function supply(...names) {
  fs.mkdirSync('data/pki', { recursive: true });
  fs.writeFileSync('data/pki/ca.crt', names.map((name) => read(`${name}.crt`)).join(''));
  fs.copyFileSync(`${names[0]}.key`, 'data/pki/ca.key');
}

const open = (options) =>
  openPki({
    directory: 'data/pki',
    persists: true,
    hosts: ['localhost', '127.0.0.1'],
    nowMs: systemTimeMs(),
    ...options,
  });

const verify = (root, purpose, path) =>
  openssl(
    'verify',
    '-x509_strict',
    `-purpose=${purpose}`,
    `-CAfile=${root}.crt`,
    '-untrusted=data/pki/ca.crt',
    path,
  );

/** Has the server sign a client certificate for bob, and saves it as bob.crt. */
async function requestCertificate(kubectl) {
  const request = openssl(
    'req',
    '-new',
    ...curve('P-256'),
    '-noenc',
    '-keyout=bob.key',
    '-subj=/CN=bob',
  );
  const csr = {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name: 'bob' },
    spec: {
      request: btoa(request),
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
    },
  };
  const created = await kubectl.run(['create', '-f', '-'], JSON.stringify(csr));
  expect(created).toMatchObject({ code: 0, stderr: '' });
  await kubectl.run(['certificate', 'approve', 'bob']);
  await until(async () => {
    const { stdout } = await kubectl.run(['get', 'csr/bob', '-o=jsonpath={.status.certificate}']);
    fs.writeFileSync('bob.crt', atob(stdout));
    return stdout !== '';
  }, 30_000);
}

async function startServer() {
  const server = await ServerProcess.start([], resolve('data'));
  onTestFinished(() => server.stop());
  const kubectl = await Kubectl.find(server.kubeconfigPath, resolve('.'));
  const anonymous = await Kubectl.find('/dev/null', resolve('.'));
  const whoIs = (name, ca) =>
    anonymous.run([
      'auth',
      'whoami',
      '-o=jsonpath={.status.userInfo.username}',
      `--server=${server.url}`,
      `--certificate-authority=${ca}.crt`,
      `--client-certificate=${name}.crt`,
      `--client-key=${name}.key`,
    ]);
  return { server, kubectl, whoIs };
}

const hasOpenssl = spawnSync('openssl', ['version']).status === 0;

describeNeeding('openssl', hasOpenssl)('a supplied CA', () => {
  it.each([
    ['RSA', ['-newkey', 'rsa:2048']],
    ['P-256', curve('P-256')],
    ['P-384', curve('P-384')],
    ['P-521', curve('P-521')],
    ['Ed25519', ['-newkey', 'ed25519']],
  ])('with a key of %s issues certificates that OpenSSL and kubectl verify', async (_, key) => {
    useFiles({});
    createCertificate('ca', [...key, ...canSign]);
    supply('ca');
    const { kubectl, whoIs } = await startServer();
    await requestCertificate(kubectl);
    expect(verify('ca', 'sslserver', 'data/pki/apiserver.crt')).toContain(': OK');
    expect(verify('ca', 'sslclient', 'data/pki/admin.crt')).toContain(': OK');
    expect(verify('ca', 'sslclient', 'bob.crt')).toContain(': OK');
    expect(await whoIs('bob', 'ca')).toMatchObject({ stdout: 'bob' });
  });

  it.each([[['team']], [['team', 'root']]])(
    'that is an intermediate, in a file with %j, does not admit the clients of its root',
    async (names) => {
      useFiles({});
      createCertificate('root', ['-newkey', 'rsa:2048', ...canSign]);
      createCertificate('team', [...curve('P-384'), ...canSign, ...signedBy('root')]);
      const leaf = [...curve('P-256'), ...extension('basicConstraints=CA:FALSE')];
      createCertificate('eve', [...leaf, ...signedBy('root')], '/O=system:masters/CN=eve');
      supply(...names);
      const { server, kubectl, whoIs } = await startServer();
      await requestCertificate(kubectl);
      expect(verify('root', 'sslserver', 'data/pki/apiserver.crt')).toContain(': OK');
      expect(verify('root', 'sslclient', 'bob.crt')).toContain(': OK');
      for (const ca of ['team', 'root'])
        expect(await whoIs('bob', ca)).toMatchObject({ stdout: 'bob' });
      expect((await whoIs('eve', 'root')).stderr).toContain('Unauthorized');
      const [, bundle] = /certificate-authority-data: (\S+)/.exec(read(server.kubeconfigPath));
      expect(atob(bundle)).toBe(read('data/pki/ca.crt'));
    },
  );

  it('that gets another name for the same key has the certificates issued again', async () => {
    useFiles({});
    createCertificate('ca', [...curve('P-256'), ...canSign]);
    supply('ca');
    await open();
    openssl('req', '-x509', '-key=ca.key', '-subj=/CN=renamed', '-out=ca.crt', ...canSign);
    supply('ca');
    await open();
    expect(verify('ca', 'sslserver', 'data/pki/apiserver.crt')).toContain(': OK');
    expect(verify('ca', 'sslclient', 'data/pki/admin.crt')).toContain(': OK');
  });

  const onlyExampleCom = extension('nameConstraints=critical,permitted;DNS:example.com');

  it.each([
    ['lacks the basic constraint', [...curve('P-256'), ...extension('basicConstraints=CA:FALSE')]],
    ['keyCertSign', [...curve('P-256'), ...extension('keyUsage=digitalSignature')]],
    ['usages lack clientAuth', [...curve('P-256'), ...extension('extendedKeyUsage=serverAuth')]],
    ['permitted subtree violation', [...curve('P-256'), ...onlyExampleCom]],
    ['key too weak', ['-newkey', 'rsa:1024']],
    ['its key is secp256k1, but must be RSA', curve('secp256k1')],
  ])('is refused with "%s", and nothing is issued', async (reason, args) => {
    useFiles({});
    createCertificate('ca', args);
    supply('ca');
    await expect(open()).rejects.toThrow(reason);
    expect(fs.readdirSync('data/pki')).toEqual(['ca.crt', 'ca.key']);
  });

  it('is refused once it has expired, but not while the clock is before its start', async () => {
    useFiles({});
    createCertificate('ca', curve('P-256'));
    supply('ca');
    await expect(open({ nowMs: systemTimeMs() + 901 * 86_400_000 })).rejects.toThrow(
      'it expired at',
    );
    expect(await open({ nowMs: 0 })).toMatchObject({ authority: read('ca.crt') });
  });

  it('need not permit the names of a serving certificate that is not used', async () => {
    useFiles({});
    createCertificate('ca', [...curve('P-256'), ...onlyExampleCom]);
    supply('ca');
    const pki = await open({ hasOtherServingCertificate: true });
    expect(pki.authority).toBe(read('ca.crt'));
  });

  it('is not replaced if its key is encrypted or misnamed', async () => {
    useFiles({});
    createCertificate('ca', curve('P-256'));
    supply('ca');
    openssl('pkey', '-in=ca.key', '-aes256', '-passout=pass:made-up', '-out=data/pki/ca.key');
    await expect(open()).rejects.toThrow('ca.key is encrypted with a passphrase');
    fs.renameSync('data/pki/ca.key', 'data/pki/ca-key.pem');
    await expect(open()).rejects.toThrow('is a supplied CA, but data/pki/ca.key does not exist');
    expect(fs.readdirSync('data/pki')).toEqual(['ca-key.pem', 'ca.crt']);
  });

  it('is refused if its file starts with the root', async () => {
    useFiles({});
    createCertificate('root', curve('P-256'));
    createCertificate('team', [...curve('P-256'), ...signedBy('root')]);
    supply('root', 'team');
    fs.copyFileSync('team.key', 'data/pki/ca.key');
    await expect(open()).rejects.toThrow('ca.crt must start with the certificate of');
  });

  it('that the peer port trusts too opens it to peers, but not to users', async () => {
    useFiles({});
    createCertificate('ca', curve('P-256'));
    supply('ca');
    const leaf = (usages) => [...curve('P-256'), ...signedBy('ca'), ...extension(usages)];
    createCertificate('peer', leaf('extendedKeyUsage=serverAuth,clientAuth'));
    createCertificate('user', leaf('extendedKeyUsage=clientAuth'));
    const { listenUrls, tls: files } = parseFlags([
      '--listen-peer-urls=https://127.0.0.1:0',
      '--peer-cert-file=peer.crt',
      '--peer-key-file=peer.key',
      '--peer-trusted-ca-file=ca.crt',
    ]).store.peers;
    const request = { listenerType: 'peer', files, listenUrls, dataDir: 'data' };
    const { rules } = await readListenerTls(request);
    const check = (name) => rules.checkCertificate(new X509Certificate(read(`${name}.crt`)));
    expect([check('peer'), check('user')]).toEqual([
      undefined,
      "its certificate is a user's or a kubelet's from the cluster's CA",
    ]);
  });
});
