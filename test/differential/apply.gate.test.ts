// Applies changing sets of files with -l, --prune and --force: through kubectl on a real
// kube-apiserver, and through frontdesk on frontdesk. After each command, both must have printed
// the same lines and hold the same objects. The cases avoid the differences that
// docs/guides/apply-manifests.md lists, and the pruning of a Namespace, which no controller would
// finish on the real server. apply-deletions.gate.test.ts includes those differences, and compares
// only what is deleted.
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCli } from '../cli/in-process.ts';
import { Random } from '../store-simulation/random.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { Kubectl } from '../support/programs/kubectl.ts';
import { realBinary, withOurServer, withRealServer } from './fields/servers.ts';
import { itNeeding } from '../support/needing.ts';
import { seed } from '../support/seeds.ts';

const count = Number(process.env['APPLY_CASES'] ?? 30);
const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary));

const rbac = 'rbac.authorization.k8s.io/v1';
const template = (app) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'main', image: 'nginx' }] },
});

/** A new value changes an immutable field of the Secret and of the Deployment. */
const kinds = {
  ConfigMap: ['v1', (value) => ({ data: { [value]: 'set' } })],
  Secret: ['v1', (value) => ({ type: `example.com/${value}` })],
  Service: ['v1', (value) => ({ spec: { selector: { app: value }, ports: [{ port: 80 }] } })],
  Deployment: [
    'apps/v1',
    (app) => ({ spec: { selector: { matchLabels: { app } }, template: template(app) } }),
  ],
  Role: [rbac, () => ({})],
  ClusterRole: [rbac, () => ({})],
};

const allowlists = [
  [],
  [],
  ['core/v1/ConfigMap', 'apps/v1/Deployment'],
  [`${rbac}/Role`, `${rbac}/ClusterRole`, 'core/v1/secret'],
];

function generateCommand(random: Random) {
  const namespaceFlag = random.pick([undefined, undefined, 'shop']);
  const objects = Object.entries(kinds).flatMap(([kind, [apiVersion, contentOf]]) =>
    ['one', 'two']
      .filter(() => random.chance(0.5))
      .map((name) => ({
        apiVersion,
        kind,
        metadata: {
          name,
          namespace: random.pick([undefined, namespaceFlag ?? 'blog']),
          labels: { suite: 'apply', team: random.pick(['a', 'a', 'b']) },
        },
        ...contentOf(random.chance(0.85) ? 'old' : 'new'),
      })),
  );
  const selector = `-l${random.pick(['team=a', 'team!=a', 'team in (a,b)', 'team=none', 'suite'])}`;
  const prune = ['--prune', ...random.pick(allowlists).map((kind) => `--prune-allowlist=${kind}`)];
  const [verb, ...flags] = random.pick([
    ['apply', selector],
    ['apply', '--force'],
    ['apply', '--force', selector],
    ['apply', ...prune, selector],
    ['apply', ...prune, selector],
    ['apply', ...prune, '--all'],
    ['apply', ...prune, '--all', '--field-manager=deployer'],
    ['apply', ...prune, '--all', `--dry-run=${random.pick(['client', 'server'])}`],
    ['diff', ...prune, ...random.pick([[], ['-lsuite']])],
  ]);
  return { objects, args: [verb, ...flags, ...(namespaceFlag ? ['-n', namespaceFlag] : [])] };
}

/** `uids` numbers the UIDs in the order in which they appear, so that a replacement shows. */
async function readState(api, uids: Map<string, number>) {
  const state = [];
  for (const [kind, [apiVersion]] of Object.entries(kinds)) {
    const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/${kind.toLowerCase()}s`;
    const { json } = await api.get(`${path}?labelSelector=suite`);
    for (const { metadata, data, type, spec } of json.items) {
      const { namespace, name, labels, annotations, uid } = metadata;
      if (!uids.has(uid)) uids.set(uid, uids.size);
      state.push({
        kind,
        namespace,
        name,
        labels,
        annotations,
        data,
        type,
        selector: spec?.selector,
        uid: uids.get(uid),
      });
    }
  }
  return state;
}

/** kubectl visits namespaces in a random order. Of a diff, only the names are compared. */
function summarize([verb]: string[], { code, stdout }) {
  // In a client dry run, kubectl calls every existing object configured.
  const text = stdout.replaceAll('unchanged (dry run)', 'configured (dry run)');
  if (verb === 'apply') return { hasFailed: code !== 0, lines: text.split('\n').sort() };
  if (code > 1) return { hasFailed: true };
  return { code, names: [...stdout.matchAll(/^diff .*\/(.*)$/gm)].map(([, name]) => name).sort() };
}

async function runAll(api, directory: string, run) {
  for (const name of ['shop', 'blog']) await api.post('/api/v1/namespaces', { metadata: { name } });
  // No apply created this object, so it is never pruned.
  const metadata = { name: 'manual', labels: { suite: 'apply', team: 'a' } };
  await api.post('/api/v1/namespaces/default/configmaps', { metadata });
  const random = new Random(seed);
  const uids = new Map();
  const results = [];
  for (let index = 0; index < count; index++) {
    const { objects, args } = generateCommand(random);
    const files = join(directory, `set-${index}`);
    await mkdir(files, { recursive: true });
    for (const [at, object] of objects.entries())
      await writeFile(join(files, `${at}.json`), JSON.stringify(object));
    const output = summarize(args, await run([...args, '-f', files]));
    results.push({ index, args, output, state: await readState(api, uids) });
  }
  return results;
}

/**
 * kubectl spends much of an apply on parsing OpenAPI, which the gate's cases do not need. It
 * keeps its defaults with another seed, and in the full tier, which sets APPLY_CASES.
 */
const isGate = seed === 1 && process.env['APPLY_CASES'] === undefined;
const withoutOpenApi = isGate ? ['--validate=false', '--openapi-patch=false'] : [];

itWithServer(
  'apply and diff with -l, --prune and --force do what kubectl does on kube-apiserver',
  async () => {
    const directory = await mkdtemp(join(tmpdir(), 'frontdesk-apply-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    await withRealServer(async (realApi, release, _restart, realKubeconfig) => {
      const kubectl = await Kubectl.find(realKubeconfig, directory);
      const real = await runAll(realApi, directory, (args) =>
        kubectl.run(args[0] === 'apply' ? [...args, ...withoutOpenApi] : args),
      );
      expect(JSON.stringify(real)).toContain(' pruned"');
      await withOurServer(release, async (api, kubeconfig) => {
        const ours = await runAll(api, directory, (args) =>
          runCli([...args, '--kubeconfig', kubeconfig]),
        );
        for (const [index, result] of real.entries()) expect(ours[index]).toEqual(result);
      });
    });
  },
  120_000 + count * 5000,
);
