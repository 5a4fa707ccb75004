// Checks the results of validation-cases.ts, and some sequences of writes, against frontdesk and
// against a real kube-apiserver.
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../cluster/index.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { EnvtestCertificates } from '../support/certificates/envtest-certificates.ts';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { withRealApiServer } from '../support/programs/real-apiserver.ts';
import { deployment } from '../support/objects/workloads.ts';
import { cases } from './validation-cases.ts';
import { itNeeding } from '../support/needing.ts';

const binary = join(process.env.KUBE_BIN_DIR ?? '/nonexistent', 'kube-apiserver');
const inDefault = (plural) => `/api/v1/namespaces/default/${plural}`;

async function runCases(api) {
  const results = {};
  for (const [index, [title, { path, object, patch }]] of Object.entries(cases).entries()) {
    const name = object.metadata.name ?? `case-${index}`;
    let response = await api.post(path, { ...object, metadata: { name } });
    if (patch) response = await api.patch(`${path}/${name}`, 'merge', patch);
    const fields = response.json.details?.causes?.map(({ field }) => field) ?? [response.text];
    results[title] = response.code < 300 ? 'accepted' : [...new Set(fields)];
  }
  return results;
}

async function applyExportedObject(api) {
  const metadata = { name: 'exported', resourceVersion: '5' };
  const path = `${inDefault('configmaps')}/exported?fieldManager=test`;
  return (await api.patch(path, 'apply', { apiVersion: 'v1', kind: 'ConfigMap', metadata })).code;
}

/** Returns the status codes of writes to the replicas of one Deployment. */
async function writeReplicas(api) {
  const path = '/apis/apps/v1/namespaces/default/deployments/scaled';
  const apply = () =>
    api.patch(`${path}?fieldManager=test`, 'apply', deployment('scaled', { replicas: 2 }));
  const scale = (replicas) => api.patch(`${path}/scale`, 'merge', { spec: { replicas } });
  const float = '{"spec":{"replicas":3.0}}';
  const responses = [
    await apply(),
    await scale(0),
    await scale(3),
    await apply(),
    await api.patch(path, 'merge', float),
    await api.patch(path, 'json', '[{"op":"replace","path":"/spec/replicas","value":3.0}]'),
    await api.patch(path, 'strategic', float),
  ];
  return responses.map(({ code }) => code);
}

async function createWithEmptyOverhead(api) {
  const spec = { overhead: {}, containers: [{ name: 'a', image: 'a' }] };
  return (await api.post(inDefault('pods'), { metadata: { name: 'overhead' }, spec })).code;
}

async function deleteUnscheduledPod(api) {
  const pod = { metadata: { name: 'web' }, spec: { containers: [{ name: 'a', image: 'a' }] } };
  const { resourceVersion } = (await api.post(inDefault('pods'), pod)).json.metadata;
  await api.delete(`${inDefault('pods')}/web`);
  const query = `watch=1&timeoutSeconds=1&resourceVersion=${resourceVersion}`;
  const lines = (await api.get(`${inDefault('pods')}?${query}`)).text.trim().split('\n');
  return lines.map((line) => {
    const { type, object } = JSON.parse(line);
    return [
      type,
      'deletionTimestamp' in object.metadata,
      object.metadata.deletionGracePeriodSeconds,
    ];
  });
}

async function expectResults(api) {
  expect({
    ...(await runCases(api)),
    apply: await applyExportedObject(api),
    replicas: await writeReplicas(api),
    overhead: await createWithEmptyOverhead(api),
    deletion: await deleteUnscheduledPod(api),
  }).toEqual({
    ...Object.fromEntries(
      Object.entries(cases).map(([title, { rejects }]) => [title, rejects ?? 'accepted']),
    ),
    apply: 201,
    replicas: [201, 200, 200, 200, 422, 422, 200],
    overhead: 403,
    deletion: [
      ['MODIFIED', true, 0],
      ['DELETED', true, 0],
    ],
  });
}

it('frontdesk gives the expected results', async () => {
  const cluster = await startCluster();
  const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  onTestFinished(async () => {
    api.close();
    await cluster.stop();
  });
  await expectResults(api);
});

itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(binary))(
  'the kube-apiserver in KUBE_BIN_DIR gives the same',
  async () => {
    const directory = await mkdtemp(join(tmpdir(), 'frontdesk-validation-'));
    const certificates = new EnvtestCertificates(join(directory, 'certificates'));
    await certificates.write();
    const etcd = await EtcdProcess.start();
    onTestFinished(() => Promise.all([etcd.stop(), rm(directory, { recursive: true })]));
    await withRealApiServer(binary, etcd, certificates, expectResults);
  },
  300_000,
);
