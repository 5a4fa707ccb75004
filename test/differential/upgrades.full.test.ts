// Sends the writes of failing upgrades to frontdesk and to a real kube-apiserver. `try` tells them
// apart by the status code and by the reason and the field of each cause.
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
import {
  claimTemplate,
  deployment,
  job,
  podTemplate,
  service,
  statefulSet,
} from '../support/objects/workloads.ts';
import { itNeeding } from '../support/needing.ts';

const binary = join(process.env['KUBE_BIN_DIR'] ?? '', 'kube-apiserver');

const upgrades = {
  deployments: (version) =>
    deployment('web', {
      selector: { matchLabels: { app: version } },
      template: podTemplate(version),
    }),
  statefulsets: (version) => statefulSet('db', { volumeClaimTemplates: [claimTemplate(version)] }),
  jobs: (version) => job('migrate', {}, { image: `tasks:${version}` }),
  services: (version) => service('web', { clusterIP: version === 'v1' ? 'None' : '10.96.0.9' }),
};

async function rejectionsOf(api) {
  const pathOf = (plural, { apiVersion, metadata }) =>
    `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/kube-system/${plural}/${metadata.name}`;
  const apply = (plural, object) =>
    api.patch(`${pathOf(plural, object)}?fieldManager=helm`, 'apply', object);
  const responses = [];
  for (const [plural, build] of Object.entries(upgrades)) {
    expect((await apply(plural, build('v1'))).code).toBe(201);
    responses.push(await apply(plural, build('v2')));
  }
  const scaled = deployment('scaled', { replicas: 1 });
  await apply('deployments', scaled);
  await api.patch(`${pathOf('deployments', scaled)}/scale?fieldManager=autoscaler`, 'merge', {
    spec: { replicas: 2 },
  });
  responses.push(await apply('deployments', scaled));
  return responses.map(({ code, json }) => [
    code,
    ...json.details.causes.map(({ reason, field }) => `${reason} ${field}`),
  ]);
}

const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(binary));

itWithServer(
  'failing upgrades are rejected as by the kube-apiserver in KUBE_BIN_DIR',
  async () => {
    const directory = await mkdtemp(join(tmpdir(), 'frontdesk-upgrades-'));
    const certificates = new EnvtestCertificates(join(directory, 'certificates'));
    await certificates.write();
    const etcd = await EtcdProcess.start();
    const cluster = await startCluster({ serviceClusterIpRange: ['10.96.0.0/16'] });
    const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
    onTestFinished(async () => {
      api.close();
      await Promise.all([cluster.stop(), etcd.stop(), rm(directory, { recursive: true })]);
    });
    const ours = await rejectionsOf(api);
    expect(ours.map(([code]) => code)).toEqual([422, 422, 422, 422, 409]);
    await withRealApiServer(binary, etcd, certificates, async (real) => {
      expect(ours).toEqual(await rejectionsOf(real));
    });
  },
  300_000,
);
