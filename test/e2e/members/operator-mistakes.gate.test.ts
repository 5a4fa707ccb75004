// Starts member c of a running cluster with each combination of wrong flags and a wrong data
// directory. It must refuse and change nothing, or serve the one cluster with all its data.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { createJoinToken } from '../../../cluster/server/certs/join-token.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';
import { createClusterCa } from '../../support/certificates/cluster-ca.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { runCommand } from '../../support/servers/server-process.ts';
import { JoinedCluster } from './joined-cluster.ts';

const secrets = '/api/v1/namespaces/default/secrets';
const configMaps = '/api/v1/namespaces/default/configmaps';

const refusals = {
  copy: ', not to ',
  runs: 'belongs to member b, which is running at',
  name: ', and another member is named ',
  url: 'member c has this peer URL',
  peer: 'cannot become ready without its peer flags. Start it with --name=',
  own: 'a cluster of its own, but --join names another server',
  call: 'expects a member of its cluster at this peer URL',
  root: 'Start this member with --etcd-prefix=/registry',
  flag: 'Start this server with the --encryption-provider-config that has their key',
  keys: 'has other encryption keys: this server cannot read the secrets that it writes',
  set: 'cannot join: member a has different settings',
  dir: 'cannot join: the data of member c is in ',
  bad: 'the server does not accept it',
  old: ': it expired at ',
  other: "that server does not have the token's CA",
};

/** These need a running store, whose log then has an election and the member's name. */
const laterRefusals = ['call', 'root', 'flag', 'keys'];

// A cell is a key of `refusals`, or `serves`. With `apart`, neither a flag nor the address relates
// the server to the cluster, so it is a server of its own. `empty` is a wrong directory beside c's
// own, and `lost` is one that replaces it. A row skips a directory with `-`.
const directories = ['own', 'lost', "b's", 'restored', "a single server's", 'empty'];
const table = [
  ['the usual flags', [], 'serves serves copy own own dir'],
  ['no --join', ['-join'], 'serves call copy call call'],
  ['no --name', ['-name'], 'serves url copy own own'],
  ["b's --name", ['--name=b'], 'name url runs own own'],
  ['no peer flags', ['-join', '-listen-peer-urls'], 'peer apart name apart apart'],
  ['a new address', ['ADDRESS'], 'serves serves copy own own dir'],
  ['a new name and address', ['--name=d', 'ADDRESS'], 'copy serves copy own own'],
  ['the same, and no --join', ['--name=d', 'ADDRESS', '-join'], 'copy apart copy apart apart'],
  ['another --etcd-prefix', ['--etcd-prefix=/other'], 'root set copy own own'],
  ['no encryption', ['-encryption-provider-config'], 'flag set copy own own'],
  ['an outdated key file', ['OLD-KEYS'], 'keys set copy own own'],
  ['a token', ['TOKEN'], '- serves - own own dir'],
  ['an altered token', ['ALTERED'], '- bad'],
  ['an expired token', ['EXPIRED'], 'serves old'],
  ["another cluster's token", ['FOREIGN'], 'serves other'],
];
const rows = directories.flatMap((directory, column) =>
  table.map(([title, flags, cells]) => ({
    directory,
    title,
    flags,
    outcome: cells.split(' ')[column],
  })),
);

const cluster = new JoinedCluster();
const pathOf = (name) => join(cluster.root, name);
let a, b, c, newAddress, placeholders;
let writes = 0;

beforeAll(async () => {
  const encryption = cluster.encryptionFlag('x');
  a = await cluster.start('a', encryption);
  b = await cluster.start('b', encryption);
  c = await cluster.start('c', encryption);
  const [port] = await freePorts(1);
  newAddress = `--listen-peer-urls=http://127.0.0.1:${port}`;
  const token = (await a.run('member', 'token')).stdout.trim();
  const [certificate, key] = ['crt', 'key'].map((type) =>
    fs.readFileSync(join(a.dataDir, `pki/ca.${type}`), 'utf8'),
  );
  const address = `127.0.0.1:${a.apiPort}`;
  placeholders = {
    ADDRESS: newAddress,
    'OLD-KEYS': cluster.encryptionFlag('w'),
    TOKEN: `--join=${token}`,
    ALTERED: `--join=${token.replace(/[^.]+$/, 'a'.repeat(43))}`,
    EXPIRED: `--join=${createJoinToken({ certificate, key }, address, systemTimeMs() - dayMs)}`,
    FOREIGN: `--join=${createJoinToken(createClusterCa(), address, systemTimeMs())}`,
  };
  await a.api('POST', secrets, { metadata: { name: 'old' } });
  await a.run('snapshot', 'save', pathOf('backup.db'));
  await runCommand([
    'snapshot',
    'restore',
    pathOf('backup.db'),
    `--data-dir=${pathOf('restored')}`,
  ]);
  await b.stop('SIGTERM');
  fs.cpSync(b.dataDir, pathOf("b's"), { recursive: true });
  await b.start();
  await c.stop('SIGTERM');
  await c.start(`--data-dir=${pathOf("a single server's")}`, newAddress, '-join');
  await c.stop('SIGTERM');
  // The first start after a restore finishes its compaction, which changes the file's bytes.
  c.launch(`--data-dir=${pathOf('restored')}`);
  await c.exits();
}, 120_000);
afterAll(() => cluster.close());

/** Returns the path of c's own directory, or of a fresh one of the given kind. */
function prepare(directory) {
  if (directory === 'own') return c.dataDir;
  const path = pathOf('mistake');
  fs.rmSync(path, { recursive: true, force: true });
  if (directory === 'lost') fs.renameSync(c.dataDir, pathOf('lost disk'));
  else if (directory !== 'empty') fs.cpSync(pathOf(directory), path, { recursive: true });
  return path;
}

const resolve = (flags) => flags.map((flag) => placeholders[flag] ?? flag);

function hashData(dataDir) {
  const hash = createHash('sha256');
  for (const name of fs.existsSync(dataDir)
    ? fs.readdirSync(dataDir, { recursive: true }).sort()
    : [])
    if (/^member.*(db|\.wal)$/.test(name)) hash.update(fs.readFileSync(join(dataDir, name)));
  return hash.digest('hex');
}

async function listMembers() {
  const { members } = await a.api('GET', '/store/v1/members');
  return members.map(({ id, name, peerUrls, role }) => ({
    id,
    name,
    peerUrls,
    isLearner: role === 'learner',
  }));
}

async function expectOneCluster(dataDir) {
  const kubeconfig = join(dataDir, 'kubeconfig');
  const name = `write-${writes++}`;
  await c.api('POST', configMaps, { metadata: { name } }, kubeconfig);
  await b.api('GET', `${configMaps}/${name}`);
  const { items } = await c.api('GET', configMaps, undefined, kubeconfig);
  expect(items.filter(({ metadata }) => metadata.name.startsWith('write-'))).toHaveLength(writes);
  await a.api('GET', `${secrets}/old`);
}

/** Leaves a and b running, and c stopped on its own directory under its usual name and address. */
async function restoreCluster(membersBefore) {
  if (fs.existsSync(pathOf('lost disk'))) fs.renameSync(pathOf('lost disk'), c.dataDir);
  const added = (await listMembers()).filter(({ id }) => !membersBefore.some((it) => it.id === id));
  for (const { id } of added) await a.api('DELETE', `/store/v1/members?name=${id}`);
  await c.stop('SIGTERM');
  const members = await listMembers();
  if (members.length === 2) await c.loseDisk();
  if (members.some(({ name, peerUrls }) => name === 'c' && peerUrls.includes(c.peerUrl))) return;
  await c.start();
  await c.stop('SIGTERM');
}

describe.each(directories)('on the directory: %s', (kind) => {
  it.each(rows.filter(({ directory, outcome = '-' }) => directory === kind && outcome !== '-'))(
    'a start with $title: $outcome',
    async ({ flags, outcome }) => {
      const members = await listMembers();
      const dataDir = prepare(kind);
      const data = hashData(dataDir);
      c.launch(`--data-dir=${dataDir}`, ...resolve(flags));
      const isReady = await c.becomesReady();
      try {
        expect(c.output).toContain(refusals[outcome] ?? 'frontdesk is ready');
        expect(isReady).toBe(!(outcome in refusals));
        if (!isReady) expect(await c.exits()).toBe(1);
        if (!isReady && !laterRefusals.includes(outcome)) expect(hashData(dataDir)).toBe(data);
        if (!isReady && ['lost', 'empty'].includes(kind) && !laterRefusals.includes(outcome))
          expect(fs.existsSync(join(dataDir, 'pki'))).toBe(false);
        expect(c.output).not.toContain('fdjoin1');
        if (outcome === 'serves') await expectOneCluster(dataDir);
        else expect(await listMembers()).toEqual(members);
      } finally {
        await restoreCluster(members);
      }
    },
  );
});

describe('the advice of a refusal', () => {
  it.each([
    ["a single server's", [], []],
    ['restored', ['-join'], []],
    ["b's", ['--name=d', 'ADDRESS'], ['--name=d', 'ADDRESS']],
  ])(
    'moves the directory "%s" aside, and the server joins',
    async (kind, wrongFlags, rightFlags) => {
      const members = await listMembers();
      prepare('lost');
      const dataDir = prepare(kind);
      await expect(c.start(`--data-dir=${dataDir}`, ...resolve(wrongFlags))).rejects.toThrow('mv ');
      const [, command] = /run \\?"(.*?)\\?" and start/.exec(c.output);
      execFileSync('sh', ['-c', command]);
      await c.start(`--data-dir=${dataDir}`, ...resolve(rightFlags));
      await expectOneCluster(dataDir);
      const caOf = (directory) => fs.readFileSync(join(directory, 'pki/ca.crt'), 'utf8');
      expect(caOf(dataDir)).toBe(caOf(a.dataDir));
      await restoreCluster(members);
      const oldName = fs.readdirSync(dataDir).find((name) => name.startsWith('member.'));
      expect(fs.readdirSync(join(dataDir, oldName))).toEqual(
        expect.arrayContaining(['snap', 'wal']),
      );
    },
  );

  it.each([[['--name=b']], [['-join', '-listen-peer-urls', '-name']], [['--etcd-prefix=/other']]])(
    'names the flags that correct %j',
    async (flags) => {
      await expect(c.start(...flags)).rejects.toThrow('Start ');
      const [, advice] = /Start (?:it|this one|this member) with (--.*)/.exec(c.output);
      await c.start(
        ...flags.filter((flag) => flag === '-join' || flag.startsWith('--')),
        ...advice.split(' '),
      );
      await expectOneCluster(c.dataDir);
      await c.stop('SIGTERM');
    },
  );
});
