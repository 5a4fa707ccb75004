// Runs each kind of workload with the real kube-controller-manager, on frontdesk and on
// kube-apiserver. The controllers compare and hash bytes, which a comparison of parsed objects cannot
// see. If they do not get back what they wrote, they generate other names, or never stop writing.
//
// WORKLOAD_FILE names a file of other objects to apply, such as the output of `helm template`.
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import * as workloads from '../../support/objects/workloads.ts';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { startProgram } from '../controllers/clusters.ts';
import { realBinary, withOurServer, withRealServer } from '../fields/servers.ts';
import { itNeeding } from '../../support/needing.ts';

const workloadFile = process.env['WORKLOAD_FILE'];
const quietMs = 1500;
const settleTimeoutMs = workloadFile === undefined ? 90_000 : 600_000;

const text = 'a && b > c < d \u2028\u2029 "é😀\\ \b\f\u007f';
const numberKeys = { 10: 'a', 9: 'b', '1a': 'c', '-1': 'd' };
const labels = { 10: 'a', 9: 'b', '1a': 'c' };
const annotations = { ...labels, text, large: '9223372036854775807' };

const awkwardTemplate = (app, restartPolicy = 'Always') => ({
  metadata: { labels: { ...labels, app }, annotations },
  spec: {
    restartPolicy,
    nodeSelector: labels,
    tolerations: [
      { operator: 'Exists' },
      { key: 'a', effect: 'NoExecute', tolerationSeconds: 2n ** 62n },
    ],
    containers: [
      {
        name: 'main',
        image: 'busybox:1',
        command: ['sh', '-c', text],
        args: [text],
        workingDir: text,
        env: [{ name: 'TEXT', value: text }],
        livenessProbe: {
          httpGet: { port: 80, path: text, httpHeaders: [{ name: 'A', value: text }] },
        },
        lifecycle: { preStop: { exec: { command: [text] } } },
        volumeMounts: [{ name: 'data', mountPath: text }],
      },
    ],
    volumes: [
      {
        name: 'data',
        csi: { driver: 'example.com', volumeAttributes: { ...numberKeys, [text]: text } },
      },
    ],
  },
});

function buildManifests() {
  const kinds = ['daemonSet', 'deployment', 'replicaSet', 'replicationController', 'statefulSet'];
  const jobSpec = { template: awkwardTemplate('job', 'Never') };
  const objects = [
    ...kinds.map((kind) => {
      const name = kind.toLowerCase();
      return workloads[kind](name, { template: awkwardTemplate(name) });
    }),
    workloads.job('job', jobSpec),
    workloads.cronJob('cronjob', { suspend: true, jobTemplate: { spec: jobSpec } }),
  ];
  for (const { metadata } of objects) metadata.annotations = annotations;
  return stringifyJson({ apiVersion: 'v1', kind: 'List', items: objects });
}

const controllers = [
  'cronjob',
  'daemonset',
  'deployment',
  'job',
  'replicaset',
  'replicationcontroller',
  'serviceaccount',
  'statefulset',
];

async function openSide(api, kubeconfig) {
  await api.post('/api/v1/nodes', {
    metadata: { name: 'one', labels: { ...labels, 'kubernetes.io/os': 'linux' } },
  });
  await api.patch('/api/v1/nodes/one', 'merge', { spec: { taints: null } });
  const manager = startProgram('kube-controller-manager', [
    `--kubeconfig=${kubeconfig}`,
    `--controllers=${controllers.join(',')}`,
    '--kube-api-qps=200',
    '--leader-elect=false',
    '--secure-port=0',
  ]);
  onTestFinished(manager.stop);
  const client = await Kubectl.newest(kubeconfig, dirname(kubeconfig));
  async function kubectl(args, input) {
    const { code, stderr } = await client.run(args, input, { timeoutMs: settleTimeoutMs });
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`);
  }
  return { api, manager, kubectl, podsByUid: new Map() };
}

const collections = {
  'api/v1': ['pods', 'replicationcontrollers'],
  'apis/apps/v1': [
    'controllerrevisions',
    'daemonsets',
    'deployments',
    'replicasets',
    'statefulsets',
  ],
  'apis/batch/v1': ['cronjobs', 'jobs'],
};

async function listObjects(api) {
  const found = [];
  for (const [prefix, plurals] of Object.entries(collections))
    for (const plural of plurals) {
      const path = `/${prefix}/namespaces/default/${plural}`;
      for (const object of (await api.get(path)).json.items)
        found.push({ ...object, plural, path: `${path}/${object.metadata.name}` });
    }
  return found;
}

/** Leaves out what is random, such as the suffix of a Pod's name. */
function summarize({ plural, metadata, revision, status }) {
  const { 'pod-template-hash': templateHash, 'controller-revision-hash': revisionHash } =
    metadata.labels ?? {};
  return JSON.stringify({
    plural,
    name: metadata.generateName ?? metadata.name,
    hash: templateHash ?? revisionHash,
    revision: revision ?? metadata.annotations?.['deployment.kubernetes.io/revision'],
    replicas: status?.replicas,
    collisionCount: status?.collisionCount,
  });
}

const rolledOutKinds = ['daemonsets', 'deployments', 'statefulsets'];

/** Reads the state, and makes new Pods ready as a kubelet would. */
async function observe({ api, manager, podsByUid }) {
  manager.check();
  const objects = await listObjects(api);
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  for (const object of objects)
    if (object.status?.phase === 'Pending')
      await api.patch(`${object.path}/status`, 'merge', { status });
  // The summaries also have every Pod that has existed, so that a needless replacement shows.
  for (const object of objects)
    if (object.plural === 'pods') podsByUid.set(object.metadata.uid, object);
  return {
    summaries: [...objects, ...podsByUid.values()].map(summarize).sort(),
    versions: objects.map(({ path, metadata }) => `${path} ${metadata.resourceVersion}`),
    isObserved: objects
      .filter(({ plural }) => rolledOutKinds.includes(plural))
      .every((object) => object.status.observedGeneration === object.metadata.generation),
  };
}

/** Waits until both sides agree and no object has been written for `quietMs`. */
async function expectWritesToStop(sides) {
  const deadlineMs = performance.now() + settleTimeoutMs;
  let current = await Promise.all(sides.map(observe));
  let previous;
  let isSettled;
  do {
    await sleep(quietMs);
    previous = current;
    current = await Promise.all(sides.map(observe));
    isSettled =
      current.every(({ isObserved }) => isObserved) &&
      isDeepStrictEqual(current, previous) &&
      isDeepStrictEqual(current[0].summaries, current[1].summaries);
  } while (!isSettled && performance.now() < deadlineMs);
  const [ours, reference] = current;
  expect(ours.summaries).toEqual(reference.summaries);
  expect(ours).toEqual({ ...previous[0], isObserved: true });
}

async function readRevisionData({ api }) {
  const list = await api.get('/apis/apps/v1/controllerrevisions');
  return list.text.match(/"data":\{"spec".*?,"revision":\d+/gs);
}

const manifests = () => (workloadFile ? readFileSync(workloadFile, 'utf8') : buildManifests());

const steps = [
  ({ kubectl }) => kubectl(['apply', '--validate=false', '-f', '-'], manifests()),
  ({ kubectl }) => kubectl(['set', 'env', 'ds,deploy,sts,cronjobs,rc', '--all', `ADDED=${text}`]),
  ({ kubectl }) => kubectl(['rollout', 'undo', rolledOutKinds.join(',')]),
];

const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary));

itWithServer(
  'kube-controller-manager stops writing after an apply, an update and an undo, with the same names',
  () =>
    withRealServer((realApi, release, _restart, realKubeconfig) =>
      withOurServer(release, async (api, kubeconfig) => {
        const sides = [await openSide(api, kubeconfig), await openSide(realApi, realKubeconfig)];
        for (const step of steps) {
          await Promise.all(sides.map(step));
          await expectWritesToStop(sides);
        }
        const [ours, reference] = await Promise.all(sides.map(readRevisionData));
        expect(reference.length).toBeGreaterThanOrEqual(4);
        expect(ours).toEqual(reference);
      }),
    ),
  5 * settleTimeoutMs,
);
