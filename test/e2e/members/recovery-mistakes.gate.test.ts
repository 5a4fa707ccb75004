// The table of operators' mistakes for `recover`, as operator-mistakes.gate.test.ts has it for a
// start. Each row must refuse and change nothing, or end in a server with all the snapshot's data.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../../cluster/index.ts';
import { runCli } from '../../cli/in-process.ts';
import { useFiles } from '../../support/use-files.ts';

const root = fs.mkdtempSync(join(tmpdir(), 'frontdesk-recovery-'));
const pathOf = (name) => join(root, name);
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a', namespace: 'default' } };

/** The first key encrypts Secrets. */
function writeEncryptionConfig(...names) {
  const keys = names.map((name) => ({ name, secret: btoa(name.padEnd(32)) }));
  const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  const resources = [{ resources: ['secrets'], providers: [{ aesgcm: { keys } }] }];
  const path = pathOf(`${names.join('-')}.json`);
  fs.writeFileSync(path, JSON.stringify({ ...header, resources }));
  return path;
}

async function withServer(dataDir, encryptionProviderConfig, use) {
  const cluster = await startCluster({ dataDir, encryptionProviderConfig });
  try {
    return await use(cluster, (...args) =>
      runCli([...args, '--kubeconfig', cluster.kubeconfigPath]),
    );
  } finally {
    await cluster.stop();
  }
}

beforeAll(async () => {
  for (const name of ['own', 'foreign'])
    await withServer(pathOf(name), writeEncryptionConfig(name), async (cluster, run) => {
      await cluster.client().create({ ...secret, stringData: { password: name } });
      await run('snapshot', 'save', pathOf(`${name}-unsealed.db`));
      fs.writeFileSync(pathOf(`${name}.key`), (await run('snapshot', 'key')).stdout);
      await run('snapshot', 'save', pathOf(`${name}.db`));
      // The key is replaced, which makes the first key file outdated.
      fs.copyFileSync(pathOf(`${name}.key`), pathOf(`${name}-both.key`));
      fs.appendFileSync(
        pathOf(`${name}-both.key`),
        (await run('snapshot', 'key', '--force')).stdout,
      );
      await run('snapshot', 'save', pathOf(`${name}-later.db`));
    });
  const line = fs.readFileSync(pathOf('own.key'), 'utf8');
  fs.writeFileSync(pathOf('windows.key'), `\ufeff ${line.trim()} \r\n`, 'utf16le');
  fs.writeFileSync(pathOf('damaged.key'), line.slice(0, -5));
  fs.writeFileSync(pathOf('empty.key'), '');
  for (const name of ['rotated', 'new CA'])
    fs.cpSync(pathOf('own'), pathOf(name), { recursive: true });
  await withServer(pathOf('rotated'), writeEncryptionConfig('next', 'own'), async (cluster) =>
    cluster.client().patch(secret, { stringData: { password: 'later' } }),
  );
  fs.cpSync(pathOf('foreign/pki'), pathOf('new CA/pki'), { recursive: true });
  fs.cpSync(pathOf('foreign/pki'), pathOf('foreign pki/pki'), { recursive: true });
});
afterAll(() => fs.rmSync(root, { recursive: true }));

/** Runs in a new working directory, where `data` is a copy of the named directory, or is absent. */
function prepare(directory) {
  useFiles({ 'recovered-encryption.yaml': "another recovery's file" });
  if (directory !== 'no') fs.cpSync(pathOf(directory), 'data', { recursive: true });
}

const recover = (from, key, ...flags) =>
  runCli([
    'recover',
    '--data-dir=data',
    `--from=${pathOf(from)}`,
    ...(key === 'no key' ? [] : [`--recovery-key=${pathOf(key)}`]),
    ...flags,
  ]);

const readTree = (directory) =>
  fs
    .readdirSync(directory, { recursive: true })
    .map((name) => join(directory, name))
    .map((path) => [path, fs.statSync(path).isFile() && fs.statSync(path).mtimeMs]);

it.each([
  ['own.db', 'foreign.key', 'no', ['--force'], /needs the recovery key \w+, but .* has \w+/],
  ['own.db', 'foreign.key', 'own', [], /needs the recovery key/],
  ['own-later.db', 'own.key', 'no', [], /needs the recovery key .* a replacement of the key/],
  ['own.db', 'damaged.key', 'no', ['--force'], /is damaged, or is not a recovery key/],
  ['own.db', 'empty.key', 'own', [], /is damaged, or is not a recovery key/],
  ['own.db', 'own.json', 'no', [], /is damaged, or is not a recovery key/],
  ['own-unsealed.db', 'own.key', 'no', [], /has no sealed keys/],
  ['own.db', 'no key', 'no', [], /encryption key aesgcm:own .* need its CA.* --recovery-key/],
  ['own-unsealed.db', 'no key', 'no', [], /encryption key aesgcm:own .* use --force/],
  ['own.db', 'no key', 'rotated', [], /aesgcm:own .* uses aesgcm:next.* --recovery-key/],
  ['own-unsealed.db', 'no key', 'rotated', [], /aesgcm:own .* uses aesgcm:next.* --force/],
  ['foreign.db', 'foreign.key', 'own', [], /is from another cluster.* has another CA/],
  ['own.db', 'own.key', 'foreign pki', [], /has another CA .* move .*pki aside/],
])('%s with %s on %s data %j is refused', async (from, key, directory, flags, refusal) => {
  prepare(directory);
  const before = readTree('.');
  const { code, stderr } = await recover(from, key, ...flags);
  expect(stderr).toMatch(refusal);
  expect(code).toBe(1);
  expect(readTree('.')).toEqual(before);
});

it.each([
  ['own.db', 'windows.key', 'no', 'own', /^$/],
  ['own-later.db', 'own-both.key', 'no', 'own', /^$/],
  ['own.db', 'own.key', 'rotated', 'own', /^warning: .* run frontdesk snapshot key --force\n$/],
  ['own-unsealed.db', 'no key', 'own', 'own', /^warning: .* snapshot key --force\n$/],
  ['own-later.db', 'no key', 'own', 'own', /^$/],
  ['own.db', 'own.key', 'new CA', 'foreign', /has another CA/],
  ['own-unsealed.db', 'no key', 'no', 'none', /has no pki\/ca.key.*\n.*encryption key aesgcm:own/],
])('%s with %s on %s data is recovered', async (from, key, directory, caOwner, warnings) => {
  prepare(directory);
  const flags = caOwner === 'none' ? ['--force'] : [];
  const { code, stdout, stderr } = await recover(from, key, ...flags);
  expect([code, stderr]).toEqual([0, expect.stringMatching(warnings)]);
  const readKeys = (dataDir) =>
    ['ca.key', 'service-account.key']
      .map((name) => join(dataDir, 'pki', name))
      .map((path) => fs.existsSync(path) && fs.readFileSync(path, 'utf8'));
  expect(readKeys('data')).toEqual(readKeys(pathOf(caOwner)));
  expect(fs.readFileSync('recovered-encryption.yaml', 'utf8')).toBe("another recovery's file");
  const [, config = pathOf('own.json')] = /--encryption-provider-config=(.*)/.exec(stdout) ?? [];
  const { data } = await withServer('data', config, (cluster) => cluster.client().get(secret));
  expect(data).toEqual({ password: btoa('own') });
});

it('recover does not write the encryption configuration into the data directory', async () => {
  prepare('own');
  process.chdir('data');
  const { stderr } = await recover('own.db', 'own.key', '--data-dir=.');
  expect(stderr).toContain('must not be stored with the data');
});
