// Generates short histories that end in `apply --force` or `apply --prune`, and finds out which
// objects a tool deletes. Each history has its own namespace, so a deliberate difference between
// the tools does not affect the next one.
import assert from 'node:assert/strict';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Random } from '../store-simulation/random.ts';

const deployment = (app: string, spec = {}) => ({
  spec: {
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: { containers: [{ name: 'a', image: 'a' }] } },
    ...spec,
  },
});
const claim = (spec = {}) => ({
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
});
const service = (loadBalancerClass: string | undefined, ...ports: object[]) => ({
  spec: {
    type: 'LoadBalancer',
    loadBalancerClass,
    ports: [{ port: 80, nodePort: 30080 }, ...ports],
  },
});

/** `edited` drops a field or a default, and `immutable` changes a field that no update may. */
const variants = {
  Deployment: {
    original: deployment('a'),
    edited: deployment('a', { strategy: { type: 'Recreate' } }),
    immutable: deployment('b'),
    invalid: deployment('a', { replicas: -1 }),
  },
  PersistentVolumeClaim: {
    original: claim({ storageClassName: 'slow' }),
    edited: claim(),
    immutable: claim({ storageClassName: 'fast' }),
    invalid: claim({ accessModes: ['Sometimes'] }),
  },
  Service: {
    original: service('example.com/a'),
    edited: service(undefined),
    immutable: service('example.com/b'),
    invalid: service('example.com/a', { port: 443 }),
  },
  ConfigMap: {
    original: { immutable: true, data: { a: '1', b: '1' } },
    edited: { immutable: true, data: { a: '1' } },
    immutable: { immutable: true, data: { a: '2' } },
    invalid: { data: { 'not a key': '1' } },
  },
};
const kinds = Object.keys(variants);

/** `prod/linked` is a link to `common`, and each `prod/web/KIND.yaml` can be one to `files`. */
const directories = ['prod/web', 'prod/web', 'common', 'files', 'prod/node_modules', 'removed'];

export function generateHistory(random: Random, index: number) {
  const modes = random.pick([[true], [true], [false], [false, true], [true, false]]);
  const isForced = index % 2 === 0;
  const files = kinds.map((kind) => ({
    kind,
    variant:
      isForced || random.chance(0.1)
        ? random.pick(['edited', 'edited', 'immutable', 'invalid'])
        : 'original',
    directory: isForced ? 'prod/web' : random.pick(directories),
    lacksSeparator: !isForced && random.chance(0.05),
  }));
  const input = random.pick(['prod', 'prod/*/*.yaml', 'prod/*/*.yaml', 'prod/**/*.yaml']);
  // Only a client-side apply makes an object a candidate for pruning.
  const serverSideSteps = isForced || modes.includes(false) ? modes : [false];
  return {
    serverSideSteps,
    flags: isForced ? ['--force'] : ['--prune', '-lhistory'],
    input,
    files,
  };
}

type History = ReturnType<typeof generateHistory>;

/** Returns those of kubectl's deletions that the manual says frontdesk makes too. */
export function expectedDeletions({ flags, input, files }: History, byKubectl: string[]): string[] {
  const deleted = files.filter(({ kind }) => byKubectl.includes(kind));
  if (flags.includes('--force'))
    return deleted.filter(({ variant }) => variant !== 'invalid').map(({ kind }) => kind);
  const skipped = ['prod/node_modules', ...(input === 'prod/*/*.yaml' ? [] : ['common'])];
  const isIncomplete = files.some(
    ({ directory, lacksSeparator }) =>
      skipped.includes(directory) || (lacksSeparator && directory !== 'removed'),
  );
  return isIncomplete ? [] : byKubectl;
}

const apiVersionOf = (kind: string) => (kind === 'Deployment' ? 'apps/v1' : 'v1');

function yamlOf(kind: string, content: object): string {
  const metadata = { name: 'web', labels: { history: 'true' } };
  return Object.entries({ apiVersion: apiVersionOf(kind), kind, metadata, ...content })
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join('');
}

export async function writeHistory({ files }: History, root: string): Promise<void> {
  const write = async (path: string, text: string) => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  // With this object, the input is never empty.
  await write('prod/web/secret.yaml', yamlOf('Secret', {}));
  await symlink('../common', join(root, 'prod/linked'));
  for (const { kind, variant, directory, lacksSeparator } of files) {
    const name = `${kind}.yaml`;
    await write(`original/${name}`, yamlOf(kind, variants[kind].original));
    const next = lacksSeparator ? 'metadata: {name: next}\n' : '';
    await write(`${directory}/${name}`, yamlOf(kind, variants[kind][variant]) + next);
    if (directory === 'files') await symlink(`../../files/${name}`, join(root, 'prod/web', name));
  }
}

/** Resolves to the kinds whose object the last command has deleted or replaced. */
export async function findDeletions(history: History, root: string, { api, run }) {
  const created = await api.post('/api/v1/namespaces', { metadata: { generateName: 'history-' } });
  const namespace = created.json.metadata.name;
  const pathOf = (kind: string) =>
    `/${kind === 'Deployment' ? 'apis' : 'api'}/${apiVersionOf(kind)}/namespaces/${namespace}/${kind.toLowerCase()}s/web`;
  const readUids = () =>
    Promise.all(kinds.map(async (kind) => (await api.get(pathOf(kind))).json.metadata.uid));
  const apply = (input: string, ...flags: string[]) =>
    run(['apply', '-n', namespace, '-R', '-f', join(root, input), ...flags]);

  for (const isServerSide of history.serverSideSteps) {
    const { code, stderr } = await apply('original', `--server-side=${isServerSide}`);
    assert.equal(code, 0, stderr);
  }
  // No controller would remove the claim's finalizer on the real server.
  const { json: stored } = await api.get(pathOf('PersistentVolumeClaim'));
  stored.metadata.finalizers = [];
  delete stored.metadata.resourceVersion;
  await api.put(pathOf('PersistentVolumeClaim'), stored);

  const before = await readUids();
  await apply(history.input, ...history.flags);
  const after = await readUids();
  // The next history needs the node port.
  await api.delete(pathOf('Service'));
  return kinds.filter((_kind, index) => before[index] !== after[index]);
}
