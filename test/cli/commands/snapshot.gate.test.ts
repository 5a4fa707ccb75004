import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { testCluster } from '../../../cluster/testing/index.ts';
import { encodeFile, planFile } from '../../../store/backup/bbolt-writer.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

const cluster = testCluster();
const save = (file, kubeconfig = cluster.kubeconfigPath) =>
  runCli(['snapshot', 'save', file, `--kubeconfig=${kubeconfig}`]);

it.each(['kind: Service\n', 'apiVersion: v1\n'.repeat(1000)])(
  'snapshot save refuses to replace another file, before it connects (%#)',
  async (text) => {
    useFiles({ 'a.yaml': text });
    expect(await save('a.yaml', 'missing')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('a.yaml exists and is not a snapshot'),
    });
    expect(readFileSync('a.yaml', 'utf8')).toBe(text);
  },
);

it('snapshot save replaces an empty file, and a whole, truncated or damaged snapshot', async () => {
  useFiles({ 'a.db': '' });
  expect(await save('a.db')).toMatchObject({ code: 0 });
  const whole = readFileSync('a.db');
  const damaged = Buffer.from(whole).fill(0xff, 0, 512);
  for (const bytes of [whole, whole.subarray(0, 12), whole.subarray(0, 100), damaged]) {
    writeFileSync('a.db', bytes);
    expect(await save('a.db')).toMatchObject({ code: 0 });
  }
});

it("snapshot save refuses to replace a bbolt file without a digest, such as etcd's database", async () => {
  useFiles({});
  await save('a.db');
  writeFileSync('db', readFileSync('a.db').subarray(0, -32));
  expect((await save('db')).stderr).toContain('db exists and is not a snapshot');
});

it('snapshot save without flags uses the kubeconfig of the other commands, or fails', async () => {
  useFiles({});
  process.env.KUBECONFIG = cluster.kubeconfigPath;
  process.env.ETCDCTL_ENDPOINTS = '127.0.0.1:1';
  expect(await runCli(['snapshot', 'save', 'a.db'])).toMatchObject({ code: 0, stderr: '' });
  delete process.env.KUBECONFIG;
  expect((await runCli(['snapshot', 'save', 'b.db'])).stderr).toContain('at 127.0.0.1:1');
  delete process.env.ETCDCTL_ENDPOINTS;
  delete process.env.KUBERNETES_SERVICE_HOST;
  expect((await runCli(['snapshot', 'save', 'b.db'])).stderr).toContain('no kubeconfig at');
});

const readers = [
  ['snapshot', 'status'],
  ['snapshot', 'restore'],
  ['recover', '--from'],
];

it.each(readers)("%s %s refuses another program's bbolt database", async (...command) => {
  useFiles({});
  const buckets = [{ name: 'containers', entries: () => [] }];
  writeFileSync('meta.db', await buffer(encodeFile(buckets, await planFile(buckets))));
  expect(await runCli([...command, 'meta.db'])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('meta.db is not a snapshot: it is a bbolt database without'),
  });
  expect(readdirSync('.').sort()).toEqual(['.git', 'meta.db']);
});

it.each(readers)('%s %s does not call a compressed snapshot damaged', async (...command) => {
  useFiles({ 'a.zip': 'PK\x03\x04', 'a.age': 'age-encryption.org/v1' });
  await save('a.db');
  writeFileSync('a.gz', gzipSync(readFileSync('a.db')));
  for (const file of ['a.gz', 'a.zip', 'a.age'])
    expect((await runCli([...command, file])).stderr).toMatch(
      /is not a snapshot: .*(decompress|extract) it first/,
    );
});

it('snapshot restore adds a constant to the revision, unless --bump-revision is 0', async () => {
  useFiles({});
  await save('a.db');
  const restore = (...flags) => runCli(['snapshot', 'restore', 'a.db', ...flags]);
  const plain = await restore('--bump-revision=0');
  const revision = Number(/revision (\d+) into/.exec(plain.stdout)[1]);
  expect(revision).toBeLessThan(1e6);
  const { stdout } = await restore('--data-dir=a');
  expect(stdout).toContain(`revision ${revision + 1e9} into`);
  expect(stdout).toContain('use frontdesk recover --from');
  expect((await restore('--mark-compacted=false')).stderr).toContain('only --bump-revision=0');
});

it('snapshot key prints one line, replaces a key only with --force, and seals later snapshots', async () => {
  useFiles({});
  process.env.KUBECONFIG = cluster.kubeconfigPath;
  const createKey = async (...flags) => {
    const { stdout } = await runCli(['snapshot', 'key', ...flags]);
    return /^frontdesk-recovery-key-(\w+)-\w+\n$/.exec(stdout)[1];
  };
  const status = async (...flags) => {
    await save('a.db');
    return runCli(['snapshot', 'status', 'a.db', ...flags]);
  };
  expect((await status()).stderr).toContain('It has no sealed keys');
  const first = await createKey();
  expect(await runCli(['snapshot', 'key'])).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining(`already has the recovery key ${first}`),
  });
  expect((await status()).stderr).toContain(`sealed to the recovery key ${first}`);
  const second = await createKey('--force');
  expect(JSON.parse((await status('-w=json')).stdout).recoveryKeyId).toBe(second);
  expect((await runCli(['member', 'list'])).stdout).toContain(`Recovery key: ${second}\n`);
});
