// All three machines are deleted. One scheduled snapshot and the recovery key bring the cluster back.
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { etcdutl } from '../../support/programs/etcd-process.ts';
import { until } from '../../support/until.ts';
import { formCluster, startBalancer } from './machine-cluster.ts';
import { balancerAddress, createMachines, describeWithMachines } from './machines.ts';

const password = 'made-up-password';
const encryptionKey = randomBytes(32);
const namespacePath = '/api/v1/namespaces/default';
const tlsSan = `--tls-san=${balancerAddress}`;
const pathOn = (machine, name) => join(machine.directory, name);
const read = (path) => fs.readFileSync(path, 'utf8');

function writeEncryptionConfig(machine) {
  const keys = [{ name: 'key1', secret: encryptionKey.toString('base64') }];
  const config = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers: [{ aesgcm: { keys } }] }],
  };
  fs.writeFileSync(pathOn(machine, 'encryption.json'), JSON.stringify(config));
}

/** Calls the API through HAProxy, and trusts only the CA from before the loss. */
async function curl(hub, path, ...args) {
  const url = `https://${balancerAddress}:6443${namespacePath}${path}`;
  return JSON.parse(await hub.run('curl', '-sSf', '--cacert', 'ca.crt', url, ...args));
}

/** Gives the hub a kubeconfig, stores a Secret, and resolves to a token that may read it. */
async function createCredentials(hub, a) {
  const kubeconfig = read(a.pathOf('kubeconfig')).replace(a.address, balancerAddress);
  fs.writeFileSync(pathOn(hub, 'admin'), kubeconfig);
  const admin = ['--cert', a.pathOf('pki/admin.crt'), '--key', a.pathOf('pki/admin.key')];
  const post = (path, body) =>
    curl(hub, path, ...admin, '-HContent-Type:application/json', '-d', JSON.stringify(body));
  await post('/secrets', { metadata: { name: 'kept' }, stringData: { password } });
  await post('/serviceaccounts', { metadata: { name: 'app' } });
  const binding = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: 'app' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name: 'app' }],
  };
  fs.writeFileSync(pathOn(a, 'binding.json'), JSON.stringify(binding));
  await a.frontdesk('apply', '-f', 'binding.json');
  return (await post('/serviceaccounts/app/token', { spec: {} })).status.token;
}

/** The client keeps writing, and caches the objects as a controller does. */
function startController(hub) {
  hub.env.STATE = hub.directory;
  const script = fileURLToPath(new URL('../../docs/watching-client.ts', import.meta.url));
  const job = hub.spawn(process.execPath, script, 'admin');
  const log = pathOn(hub, 'acknowledged');
  const countWrites = () => (fs.existsSync(log) ? read(log).split('\n').length - 1 : 0);
  return {
    async writesMore() {
      const before = countWrites();
      await until(() => countWrites() >= before + 5, 60_000);
      return countWrites();
    },
    /** The first writes must exist, and the cache must equal the stored objects. */
    async check(savedWrites) {
      fs.writeFileSync(pathOn(hub, 'count'), String(savedWrites));
      fs.renameSync(pathOn(hub, 'count'), pathOn(hub, 'check'));
      expect([await job.exit, job.output]).toEqual([0, '']);
    },
  };
}

/** Resolves to the path of the first scheduled snapshot with sealed keys. */
async function findSealedSnapshot(machine) {
  const directory = machine.pathOf('snapshots');
  const find = () =>
    fs
      .readdirSync(directory)
      .map((name) => join(directory, name))
      .find((path) => path.endsWith('.db') && read(path).includes('frontdeskSealedKeys'));
  await until(() => fs.existsSync(directory) && find() !== undefined, 60_000);
  return find();
}

/** Returns the names of the secrets that the files contain, in any of the usual encodings. */
function findSecrets(paths, secrets) {
  const bytes = Buffer.concat(paths.map((path) => fs.readFileSync(path)));
  // The offset of a text within a base64 string decides its encoding, so all three are searched.
  const inBase64 = (value) =>
    [0, 1, 2].flatMap((skip) =>
      ['base64', 'base64url'].map((name) => value.subarray(skip, skip + 12).toString(name)),
    );
  const formsOf = (value) => [value, value.toString('hex'), ...inBase64(value)];
  return Object.keys(secrets).filter((name) =>
    formsOf(Buffer.from(secrets[name])).some((form) => bytes.includes(form)),
  );
}

const listFiles = (directory) =>
  fs
    .readdirSync(directory, { recursive: true })
    .map((name) => join(directory, name))
    .filter((path) => fs.statSync(path).isFile());

function expectNoKeyRevealed(hub, machines) {
  const [a] = machines;
  const secrets = {
    password,
    encryptionKey,
    encodedEncryptionKey: encryptionKey.toString('base64'),
    recoveryKey: read(pathOn(hub, 'recovery.key')).trim().split('-').at(-1),
    // This line of the PEM text lies within the private number.
    caKey: read(a.pathOf('pki/ca.key')).split('\n')[2],
  };
  expect(findSecrets([pathOn(a, 'encryption.json')], secrets)).toContain('encryptionKey');
  expect(findSecrets([pathOn(hub, 'backup.db')], secrets)).toEqual([]);
  for (const machine of machines)
    expect(findSecrets(listFiles(machine.pathOf('')), secrets)).toEqual(['caKey']);
}

async function expectEtcdRestores(hub) {
  const dataDir = `--data-dir=${pathOn(hub, 'etcd')}`;
  expect(await etcdutl(['snapshot', 'restore', pathOn(hub, 'backup.db'), dataDir])).toMatchObject({
    code: 0,
  });
  const etcd = hub.spawn('etcd', dataDir);
  await until(() => etcd.output.includes('ready to serve client requests'), 60_000);
  const value = await hub.run('etcdctl', 'get', '/registry/secrets/default/kept');
  expect(value).toContain('k8s:enc:aesgcm:v1:key1:');
}

/** Leaves three empty machines with new addresses. */
function replaceMachines(machines) {
  for (const [index, machine] of machines.entries()) {
    fs.rmSync(machine.directory, { recursive: true });
    fs.mkdirSync(machine.directory);
    machine.setAddress(`10.1.0.${21 + index}`);
  }
}

async function recoverCluster(hub, machines) {
  const [a, ...others] = machines;
  const recover = ['recover', `--from=${pathOn(hub, 'backup.db')}`];
  await expect(a.frontdesk(...recover)).rejects.toThrow('repeat with --recovery-key');
  expect(fs.readdirSync(a.directory)).toEqual([]);
  await a.frontdesk(...recover, `--recovery-key=${pathOn(hub, 'recovery.key')}`);
  const config = 'recovered-encryption.yaml';
  for (const machine of others) fs.copyFileSync(pathOn(a, config), pathOn(machine, config));
  await formCluster(machines, tlsSan, `--encryption-provider-config=${config}`);
}

async function loseAndRecover() {
  const { hub, machines } = await createMachines();
  const [a, , c] = machines;
  machines.forEach(writeEncryptionConfig);
  await formCluster(machines, tlsSan, '--encryption-provider-config=encryption.json');
  const balancer = await startBalancer(hub, machines);
  const token = await createCredentials(hub, a);
  const controller = startController(hub);
  const savedWrites = await controller.writesMore();
  const [recoveryKey] = /frontdesk-recovery-key-\S+/.exec(await a.frontdesk('snapshot', 'key'));
  fs.writeFileSync(pathOn(hub, 'recovery.key'), recoveryKey);
  fs.copyFileSync(await findSealedSnapshot(c), pathOn(hub, 'backup.db'));
  await controller.writesMore();

  for (const job of [...machines.map(({ server }) => server), balancer]) await job.stop('SIGKILL');
  expectNoKeyRevealed(hub, machines);
  const oldCa = read(pathOn(hub, 'ca.crt'));
  replaceMachines(machines);
  await recoverCluster(hub, machines);
  await startBalancer(hub, machines);

  expect(read(pathOn(hub, 'ca.crt'))).toBe(oldCa);
  const listMembers = () => hub.frontdesk('member', 'list', '--kubeconfig=admin');
  await until(
    async () => /Recovery key: \w+\n1 more member may fail/.test(await listMembers()),
    60_000,
  );
  const { data } = await curl(hub, '/secrets/kept', `-HAuthorization:Bearer ${token}`);
  expect(data).toEqual({ password: btoa(password) });
  await controller.writesMore();
  await controller.check(savedWrites);
  await expectEtcdRestores(hub);
}

describeWithMachines('a cluster whose machines are all deleted', () => {
  describeWithEtcd('with one scheduled snapshot and the recovery key', () => {
    it('comes back on new addresses, and its clients continue', loseAndRecover, 600_000);
  });
});
