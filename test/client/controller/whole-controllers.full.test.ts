// Two complete controllers, under the faults of `test-controller` and against kube-apiserver.
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { kinds } from '../../../client/index.ts';
import { root } from '../../docs/pages.ts';
import { createProject } from '../../docs/run-page.ts';
import { program } from '../../support/program.ts';
import { until } from '../../support/until.ts';
import { describeWithRealCluster, startProcess, startRealCluster } from '../real-cluster.ts';
import { secretCopier, secretCopierManifests, secretCopierSample } from './secret-copier.ts';

const example = (name) => join(root, 'docs/examples/webapp-controller', name);
const inProject = (name) => join(project, name);

let project;
beforeAll(async () => {
  project = await createProject();
  await build({
    stdin: {
      contents: await readFile(example('controller.ts')),
      loader: 'ts',
      resolveDir: project,
    },
    bundle: true,
    platform: 'node',
    format: 'esm',
    outfile: inProject('webapp.mjs'),
  });
  await writeFile(inProject('copier.mjs'), secretCopier);
  await writeFile(inProject('copier.yaml'), secretCopierManifests);
  await writeFile(inProject('sample.json'), JSON.stringify(secretCopierSample));
});
afterAll(() => rm(project, { recursive: true }));

async function frontdesk(...args) {
  const command = startProcess(process.execPath, [program, ...args]);
  const [code] = await command.exited;
  if (code !== 0) throw new Error(`${command.lines.join('\n')}\n${command.stderr}`);
  return command.lines.join('\n');
}

it.each([
  ['webapp', () => [example('sample.yaml'), example('crd.yaml'), example('deployment.yaml')]],
  ['copier', () => [inProject('sample.json'), inProject('copier.yaml')]],
])(
  'test-controller has no finding or warning for the %s controller',
  async (name, listFiles) => {
    const [sample, ...manifests] = listFiles();
    const output = await frontdesk(
      'test-controller',
      ...manifests.map((path) => `--filename=${path}`),
      `--sample=${sample}`,
      '--as-pod',
      '--faults=all',
      '--fail-on-warning',
      '--',
      process.execPath,
      inProject(`${name}.mjs`),
    );
    expect(output).toMatch(/no findings/i);
  },
  1_200_000,
);

describeWithRealCluster('against kube-apiserver', () => {
  let cluster;
  beforeAll(async () => (cluster = await startRealCluster()), 180_000);
  afterAll(() => cluster.stop());

  const apply = (...paths) =>
    frontdesk(
      'apply',
      `--kubeconfig=${cluster.kubeconfigPath}`,
      ...paths.flatMap((it) => ['-f', it]),
    );
  const find = (ref) =>
    cluster.client.get(ref).catch((error) => {
      if (error.code !== 404) throw error;
    });
  async function startAs(serviceAccount, file) {
    const KUBECONFIG = await cluster.addUser(`system:serviceaccount:default:${serviceAccount}`);
    // The colons of the file's name would separate the paths of KUBECONFIG.
    const path = inProject(`${serviceAccount}.kubeconfig`);
    await writeFile(path, await readFile(KUBECONFIG));
    return () => startProcess(process.execPath, [inProject(file)], { KUBECONFIG: path });
  }

  it('the WebApp example rolls out a Secret, hands over to a replica, and finalizes', async () => {
    const { client } = cluster;
    const app = { apiVersion: 'example.com/v1', kind: 'WebApp', name: 'shop' };
    const secret = { ...kinds.Secret, name: 'shop' };
    const readHash = async () =>
      (await find({ ...kinds.Deployment, name: 'shop' }))?.spec.template.metadata.annotations[
        'example.com/secret-hash'
      ];
    const hasReason = async (reason) =>
      (await client.get(app)).status?.conditions[0].reason === reason;
    await apply(example('crd.yaml'), example('deployment.yaml'), example('sample.yaml'));
    const start = await startAs('webapp-controller', 'webapp.mjs');
    const first = start();
    await until(() => hasReason('Progressing'), 60_000);
    start();
    const route = { ...kinds.ConfigMap, name: `route-${(await client.get(app)).metadata.uid}` };
    expect((await client.get(route)).data).toEqual({ service: 'shop.default' });

    const hash = await readHash();
    await client.patch(secret, { stringData: { PASSWORD: 'changed' } });
    await until(async () => (await readHash()) !== hash);

    first.child.kill('SIGTERM');
    expect(await first.exited).toEqual([0, null]);
    await client.delete({ ...kinds.Service, name: 'shop' });
    await until(() => find({ ...kinds.Service, name: 'shop' }));
    await client.delete(secret);
    await until(() => hasReason('SecretMissing'));
    const fieldSelector = 'reason=SecretMissing';
    await until(async () => (await client.list(kinds.Event, { fieldSelector })).items.length === 1);

    await client.delete(app);
    await until(async () => (await find(app)) === undefined);
    expect(await find(route)).toBeUndefined();
  }, 180_000);

  it('the copier follows a Secret, a new namespace and a deleted copy', async () => {
    const { client } = cluster;
    const copy = { ...kinds.Secret, name: 'registry', namespace: 'team' };
    const untilCopied = (token) =>
      until(async () => (await find(copy))?.data.token === (token && btoa(token)), 60_000);
    await apply(inProject('copier.yaml'), inProject('sample.json'));
    const copier = (await startAs('copier', 'copier.mjs'))();
    await until(() => find({ ...copy, namespace: 'kube-public' }), 60_000);
    await client.create({ ...kinds.Namespace, metadata: { name: 'team' } });
    await untilCopied('a');
    await client.patch(secretCopierSample, { stringData: { token: 'b' } });
    await untilCopied('b');
    await client.delete(copy);
    await untilCopied('b');
    await client.delete(secretCopierSample);
    await untilCopied(undefined);
    expect(copier.stderr).toBe('');
  }, 180_000);
});
