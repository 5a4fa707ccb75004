import { startCheckedCluster } from '../../../../checkers/live/checked-cluster.ts';
import { reportedRelease, VersionCheck } from '../../../../checkers/try/versions/version-check.ts';
import { runCli } from '../../../cli/in-process.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { autoscaler, deployment } from '../../../support/objects/workloads.ts';
import { fixture, runTry, write } from '../run-try.ts';

const tooNew = ['-f', fixture('inputs/field-too-new.yaml')];
const pod = (name, spec) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'app', image: 'shop:1' }], ...spec },
});

it.each([
  ['1.32', ['kubernetes-version Pod/web: 1.32 drops spec.hostUsers; it needs 1.33']],
  ['1.33', []],
])('try --kubernetes-version %s warns of the fields that it drops', async (release, lines) => {
  expect(await runTry(...tooNew, '--kubernetes-version', release)).toMatchObject({
    code: lines.length,
    lines,
  });
});

it('try gives the lowest release without --kubernetes-version', async () => {
  const { code, stdout } = await runCli(['try', ...tooNew, '--fail-on-note']);
  expect(stdout).toContain(
    'Lowest Kubernetes release: 1.33 (Pod default/web: 1.32 drops spec.hostUsers; it needs 1.33).\n',
  );
  expect(code).toBe(0);
});

it('try --kubernetes-version fails for a rejection, and notes a harmless value', async () => {
  const file = write(
    pod('limited', { resources: { limits: { cpu: '1' } } }),
    pod('ordinary', { hostUsers: true }),
    { apiVersion: 'resource.k8s.io/v1', kind: 'DeviceClass', metadata: { name: 'gpu' }, spec: {} },
  );
  const report = await runTry('-f', file, '--kubernetes-version=v1.31.4');
  expect(report.lines.sort()).toEqual([
    'kubernetes-version DeviceClass/gpu: 1.31 rejects the kind DeviceClass of resource.k8s.io/v1; it needs 1.34',
    'kubernetes-version Pod/limited: 1.31 rejects the unknown field spec.resources; it needs 1.34',
  ]);
  expect(report).toMatchObject({
    code: 1,
    errors: [],
    notes: [{ assumption: 'same-without-field', object: { name: 'ordinary' } }],
  });
});

it('try rejects a release outside the table, and gives the range', async () => {
  const { code, stderr } = await runCli(['try', ...tooNew, '--kubernetes-version=1.29']);
  expect(stderr).toContain(
    'invalid value "1.29" for --kubernetes-version: expected a release from 1.30 to 1.37',
  );
  expect(code).toBe(2);
});

async function startAs(release) {
  const cluster = await startCheckedCluster(
    { simulatedNodes: 1 },
    { reportedRelease: reportedRelease({ kubernetesVersion: release, gates: {} }) },
  );
  const api = new ApiClient(cluster.url, cluster.kubeconfigs.forAdmin(undefined));
  onTestFinished(async () => {
    api.close();
    await cluster.stop();
  });
  const messages: string[] = [];
  new VersionCheck(cluster, { kubernetesVersion: release, gates: {} }, ({ object, message }) => {
    messages.push(`${object?.kind} ${object?.name}: ${message}`);
  });
  return { api, cluster, messages };
}

it('the cluster reports the older release, and hides newer kinds from discovery', async () => {
  const { api } = await startAs('1.32');
  expect((await api.get('/version')).json).toMatchObject({
    minor: '32',
    gitVersion: 'v1.32.0+frontdesk',
  });
  const Accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
  const documents = [
    await api.get('/apis', { headers: { Accept } }),
    await api.get('/apis'),
    await api.get('/apis/networking.k8s.io/v1'),
  ];
  for (const { text } of documents) {
    expect(text).toContain('networking.k8s.io');
    expect(text).not.toMatch(/resource\.k8s\.io|servicecidrs|mutatingadmissionpolicies/);
  }
  expect((await api.get('/apis/resource.k8s.io/v1')).code).toBe(404);
});

it("VersionCheck reads each kind of the user's writes, and none of a controller", async () => {
  const { api, cluster, messages } = await startAs('1.31');
  const deployments = '/apis/apps/v1/namespaces/default/deployments';
  const inTemplate = (spec) => ({ spec: { template: { spec } } });
  const env = [{ name: 'A:B', value: '1' }];
  const responses = [
    await api.post(deployments, deployment('web')),
    await api.patch(`${deployments}/web`, 'strategic', inTemplate({ hostnameOverride: 'a' })),
    await api.patch(`${deployments}/web`, 'json', [
      { op: 'add', path: '/spec/template/spec/containers/0/env', value: env },
    ]),
    await api.patch(
      '/api/v1/namespaces/default/pods/db?fieldManager=test',
      'apply',
      'apiVersion: v1\nkind: Pod\nmetadata: { name: db }\nspec: { hostnameOverride: a, containers: [{ name: a, image: a }] }',
    ),
    await api.post('/api/v1/namespaces/default/pods', pod('Invalid', { hostUsers: false })),
  ];
  await cluster.settled({ quietMs: 100, timeoutMs: 20_000 });
  expect(responses.map(({ code }) => code)).toEqual([201, 200, 200, 201, 422]);
  expect(messages).toEqual([
    'Deployment web: 1.31 drops spec.template.spec.hostnameOverride; it needs 1.35',
    'Deployment web: 1.31 rejects "A:B" in spec.template.spec.containers[0].env[0].name; it needs 1.32',
    'Pod db: 1.31 rejects the unknown field spec.hostnameOverride; it needs 1.35',
  ]);
});

const taintRule = {
  apiVersion: 'resource.k8s.io/v1',
  kind: 'DeviceTaintRule',
  metadata: { name: 't' },
  spec: { taint: { key: 'a.io/b', effect: 'NoSchedule' } },
};
const external = { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } };
const scalesToZero = autoscaler('web', {
  minReplicas: 0,
  metrics: [{ type: 'External', external }],
});
const bundleVolume = {
  name: 'ca',
  projected: { sources: [{ clusterTrustBundle: { name: 'a', path: 'ca', optional: true } }] },
};
const only137 = [
  taintRule,
  deployment('web'),
  scalesToZero,
  pod('ca', { volumes: [bundleVolume] }),
];

it('try names 1.37 for what the default release rejects or drops', async () => {
  const gated = pod('gated', { volumes: [{ name: 'v', emptyDir: { mode: 0o700 } }] });
  const { code, lines } = await runTry('-f', write(...only137, gated));
  expect(lines.toSorted()).toEqual([
    'kubernetes-version DeviceTaintRule/t: 1.36 rejects the kind DeviceTaintRule of resource.k8s.io/v1; it needs 1.37',
    'kubernetes-version HorizontalPodAutoscaler/web: 1.36 rejects 0 in spec.minReplicas; it needs 1.37; if your cluster has the gate, pass --feature-gates=HPAScaleToZero=true',
    'kubernetes-version Pod/ca: 1.36 drops spec.volumes[0].projected.sources[0].clusterTrustBundle; it needs 1.37',
    'kubernetes-version Pod/gated: 1.36 rejects the unknown field spec.volumes[0].emptyDir.mode; it needs 1.37 and a feature gate',
  ]);
  expect(code).toBe(1);
});

it('try --kubernetes-version 1.37 accepts the kinds, values and sysctls of 1.37', async () => {
  const sysctls = [{ name: 'net.ipv4.tcp_notsent_lowat', value: '1' }];
  const file = write(...only137, pod('tuned', { securityContext: { sysctls } }));
  expect(await runTry('-f', file, '--kubernetes-version', '1.37')).toMatchObject({
    code: 0,
    lines: [],
  });
});
