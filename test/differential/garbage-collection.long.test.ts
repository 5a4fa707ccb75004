// Builds the same seeded graphs of owners in frontdesk and in kube-apiserver with
// kube-controller-manager. Each round deletes objects or changes a CRD, kills frontdesk or the
// controller manager, and compares what remains.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from '@jest/globals';
import { connect } from '../../client/index.js';
import { Random } from '../store-simulation/random.js';
import { onTestFinished } from '../support/cleanup.js';
import { configMap, crd, namespace } from '../support/objects/objects.js';
import { dependentOf, held, serving, widgetCrd } from '../support/objects/owners.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { until } from '../support/until.js';
import { realBinary, withRealServer } from './fields/servers.js';

const seed = Number(process.env['PROPERTY_SEED'] ?? 1);
const graphCount = 25;
const graphSize = 12;
const itWithServer = existsSync(realBinary) || process.env['CI'] === 'true' ? it : it.skip;

/** Widgets lose a version, the CRD of Gadgets is deleted, and that of Gizmos is created late. */
const gadgetCrd = crd('gadgets', 'Gadget');
const gizmoCrd = crd('gizmos', 'Gizmo');
const missingGizmo = { apiVersion: 'example.com/v1', kind: 'Gizmo', name: 'none', uid: 'none' };
const apiVersions = {
  ConfigMap: 'v1',
  Secret: 'v1',
  Widget: 'example.com/v2',
  Gadget: 'example.com/v1',
};

/**
 * With several paths between two objects, the state of a blocked foreground deletion depends on the
 * order of the collector's work. So a graph has either finalizers or objects with two owners.
 */
function generateGraph(random, graph) {
  const isForest = random.chance(0.5);
  const nodes = [];
  for (let index = 0; index < graphSize; index++) {
    const ownerCount = index === 0 || random.chance(0.15) ? 0 : isForest ? 1 : 2;
    const owners = new Set(Array.from({ length: ownerCount }, () => random.pick(nodes)));
    const kind = random.pick(Object.keys(apiVersions));
    nodes.push({
      ref: { apiVersion: apiVersions[kind], kind, namespace: `graph-${graph}`, name: `n${index}` },
      owners: [...owners].map((node) => ({ node, blockOwnerDeletion: random.chance(0.7) })),
      isHeld: isForest && random.chance(0.2),
      hasMissingOwner: owners.size === 0 && random.chance(0.3),
    });
  }
  return nodes;
}

async function createGraph(client, nodes) {
  await client.create(namespace(nodes[0].ref.namespace));
  const created = new Map();
  for (const node of nodes) {
    const { apiVersion, kind, ...names } = node.ref;
    const ownerReferences = node.owners.map(({ node: owner, blockOwnerDeletion }) => ({
      ...dependentOf(created.get(owner)).ownerReferences[0],
      blockOwnerDeletion,
    }));
    if (node.hasMissingOwner) ownerReferences.push(missingGizmo);
    const metadata = {
      ...names,
      labels: { graph: 'true' },
      ownerReferences,
      ...(node.isHeld && held),
    };
    created.set(node, await client.create({ apiVersion, kind, metadata }));
  }
}

function ignoreNotFound(error) {
  if (error.code !== 404) throw error;
}

async function listObjects(client) {
  const objects = [];
  for (const [kind, apiVersion] of Object.entries(apiVersions)) {
    const list = await client
      .list({ apiVersion, kind }, { labelSelector: 'graph' })
      .catch(ignoreNotFound);
    objects.push(...(list?.items ?? []).map((item) => ({ ...item, apiVersion, kind })));
  }
  return objects;
}

function summarize({ kind, metadata }) {
  const { ownerReferences = [], finalizers = [], deletionTimestamp } = metadata;
  const owners = ownerReferences.map(({ name }) => name);
  const state = deletionTimestamp ? 'terminating' : 'live';
  return `${metadata.namespace}/${metadata.name} ${kind} ${state} [${owners}] [${finalizers.toSorted()}]`;
}

/** Returns both sides' objects once they have been equal and unchanged for a second, or at a timeout. */
async function converge(sides) {
  const snapshot = async ({ client }) => (await listObjects(client)).map(summarize).sort();
  let previous;
  for (let attempt = 0; attempt < 45; attempt++) {
    const current = await Promise.all(sides.map(snapshot));
    if (isDeepStrictEqual(...current) && isDeepStrictEqual(current, previous)) break;
    previous = current;
    await sleep(1_000);
  }
  return previous;
}

/** The deletion of an object whose owner never existed shows that the collector runs. */
async function untilCollecting(client) {
  const probe = await client.create(
    configMap('probe', {}, dependentOf(configMap('none', {}, { uid: '1' }))),
  );
  await until(async () => !(await client.get(probe).catch(ignoreNotFound)), 120_000);
}

async function openOurs() {
  const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-collection-'));
  let server;
  onTestFinished(async () => {
    await server?.kill();
    await rm(dataDir, { recursive: true });
  });
  const side = {
    async restart() {
      await server?.kill();
      server = await ServerProcess.start([], dataDir);
      side.client = await connect({ kubeconfigPath: server.kubeconfigPath });
    },
  };
  await side.restart();
  return side;
}

async function openReference(kubeconfigPath) {
  const client = await connect({ kubeconfigPath });
  const flags = [
    `--kubeconfig=${kubeconfigPath}`,
    '--controllers=garbage-collector-controller',
    '--kube-api-qps=500',
    '--kube-api-burst=500',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  let manager, exited;
  async function kill() {
    manager?.kill('SIGKILL');
    await exited;
  }
  onTestFinished(kill);
  async function restart() {
    await kill();
    manager = spawn(join(dirname(realBinary), 'kube-controller-manager'), flags, {
      stdio: 'ignore',
    });
    exited = once(manager, 'exit');
    await untilCollecting(client);
  }
  return { client, restart, isReference: true };
}

async function createCrd(client, definition) {
  await client.create(definition);
  const isEstablished = ({ type, status }) => type === 'Established' && status === 'True';
  await until(async () => (await client.get(definition)).status.conditions?.some(isEstablished));
}

function generateRounds(random) {
  const graphs = Array.from({ length: graphCount }, (_, graph) => generateGraph(random, graph));
  async function createObjects({ client }) {
    await createCrd(client, {
      ...widgetCrd,
      spec: { ...widgetCrd.spec, ...serving('v1', 'v2').spec },
    });
    await createCrd(client, gadgetCrd);
    await Promise.all(graphs.map((nodes) => createGraph(client, nodes)));
  }
  function randomDeletions() {
    const deletions = graphs.map((nodes) => [
      random.pick(nodes).ref,
      { propagationPolicy: random.pick(['Background', 'Foreground', 'Orphan']) },
    ]);
    const deleteObjects = ({ client }) =>
      Promise.all(deletions.map((deletion) => client.delete(...deletion).catch(ignoreNotFound)));
    return deleteObjects;
  }
  const retireVersion = ({ client }) => client.patch(widgetCrd, serving('v2'), { type: 'merge' });
  const createLateCrd = ({ client }) => createCrd(client, gizmoCrd);
  async function removeFinalizers({ client }) {
    for (const object of await listObjects(client))
      if (object.metadata.finalizers?.includes(held.finalizers[0]))
        await client.change(object, ({ metadata }) => {
          metadata.finalizers = metadata.finalizers.filter((name) => name !== held.finalizers[0]);
        });
  }
  async function deleteCrd({ client, isReference }) {
    // The real collector leaves dependents behind if it restarts after their owners' CRD is gone,
    // so it gets the result of an undisturbed run by deleting only the objects.
    if (!isReference) return client.delete(gadgetCrd);
    for (const object of await listObjects(client))
      if (object.kind === 'Gadget') await client.delete(object).catch(ignoreNotFound);
  }
  const changes = [createObjects, retireVersion, createLateCrd, removeFinalizers, deleteCrd];
  return changes.flatMap((change) => [change, randomDeletions()]);
}

itWithServer(
  `garbage collection leaves the same objects as kube-controller-manager (seed ${seed})`,
  () =>
    withRealServer(async (_api, _release, _restart, kubeconfigPath) => {
      const sides = [await openOurs(), await openReference(kubeconfigPath)];
      for (const [index, run] of generateRounds(new Random(seed)).entries()) {
        await Promise.all(sides.map((side) => run(side).then(side.restart)));
        const [ours, reference] = await converge(sides);
        const round = `${index}: ${run.name}`;
        expect({ round, objects: ours }).toEqual({ round, objects: reference });
        expect(ours.length).toBeGreaterThan(0);
      }
    }),
  600_000,
);
