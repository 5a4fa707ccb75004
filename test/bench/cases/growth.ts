// Jobs of the API server whose cost could grow faster than their input. Each is measured at a usual
// size and at ten times that, and should then cost at most twelve times as much.
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Case, Measurement } from '../case.ts';
import { repeat } from '../client.ts';
import { protobuf } from '../cluster-load.ts';
import { Http2Client } from '../http2-client.ts';
import { createConfigMap, createPod, paths, post } from '../objects.ts';
import type { Server } from '../server.ts';

const format = (count: number): string => count.toLocaleString('en-US');

async function measureCpu(
  server: Server,
  label: string,
  work: () => Promise<unknown>,
): Promise<Measurement> {
  await server.waitUntilIdle();
  return { label: `${label}: CPU`, value: (await server.measure(work)).cpuMs, unit: 'ms' };
}

async function readVersion({ client }: Server): Promise<string> {
  return JSON.parse(await client.getText(`${paths.configMaps}?limit=1`)).metadata.resourceVersion;
}

/** Each watch selects one ConfigMap, as a kubelet's does, and ends at its first event. */
async function resumeWatches(server: Server, version: string, count: number): Promise<void> {
  const client = new Http2Client(server.endpoints[0]!);
  await repeat(count, count, async (index) => {
    const name = `watched-${index}`;
    const query = `watch=1&resourceVersion=${version}&fieldSelector=metadata.name%3D${name}`;
    const [event] = await once(
      await client.watch(`${paths.configMaps}?${query}`, protobuf),
      'data',
    );
    if (!event.includes('ADDED')) throw new Error(`the watch of ${name} sent ${event}`);
  });
  client.close();
}

/** After a restart, kube-apiserver answers such watches with 410, so it cannot be compared. */
function oldWatchesCase(options: Pick<Case, 'name' | 'serversOnEtcd' | 'programs'>): Case {
  return {
    ...options,
    isOptional: true,
    targets: ['frontdesk'],
    async prepare(server, scale) {
      const [few, many] = [scale(1000), scale(10_000)];
      const beforeMany = await readVersion(server);
      await server.client.sendAll(many - few, createConfigMap);
      const beforeFew = await readVersion(server);
      await server.client.sendAll(few, (index) => createConfigMap(many + index));
      await server.client.sendAll(scale(400), (index) =>
        post(paths.configMaps, { metadata: { name: `watched-${index}` } }),
      );
      const where = options.serversOnEtcd === undefined ? '' : ', on etcd';
      const measure = async (count: number, changeCount: number, version: string) => {
        // After a restart, the watch cache has no history. The list loads its objects.
        await server.restart();
        await readVersion(server);
        const label = `${format(count)} watches resume ${format(changeCount)} changes before the cache`;
        return measureCpu(server, label + where, () => resumeWatches(server, version, count));
      };
      return async () => [
        await measure(scale(40), few, beforeFew),
        await measure(scale(40), many, beforeMany),
        await measure(scale(400), few, beforeFew),
        await measure(scale(400), many, beforeMany),
      ];
    },
  };
}

/** Creates ConfigMaps that each own the next `width` ones, and returns the path of the root. */
async function createTree({ client }: Server, count: number, width: number): Promise<string> {
  const references: object[] = [];
  for (let index = 0; index < count; index++) {
    const name = `tree-${index}`;
    const ownerReferences = index === 0 ? [] : [references[Math.floor((index - 1) / width)]];
    const body = await client.send(post(paths.configMaps, { metadata: { name, ownerReferences } }));
    const { uid } = JSON.parse(body.join('')).metadata;
    references.push({ apiVersion: 'v1', kind: 'ConfigMap', name, uid, blockOwnerDeletion: true });
  }
  return `${paths.configMaps}/tree-0`;
}

async function deleteTree(server: Server, root: string, count: number, policy: string) {
  const client = new Http2Client(server.endpoints[0]!);
  const query = `watch=1&resourceVersion=${await readVersion(server)}`;
  const events = await client.watch(`${paths.configMaps}?${query}`);
  await client.send({ method: 'DELETE', path: `${root}?propagationPolicy=${policy}` });
  let deletedCount = 0;
  for await (const line of createInterface(events))
    if (JSON.parse(line).type === 'DELETED' && ++deletedCount === count) break;
  client.close();
  if (deletedCount < count) throw new Error(`the watch ended after ${deletedCount} deletions`);
}

/** The real server's CPU time includes kube-controller-manager, which runs only its collector. */
const ownerTrees: Case = {
  name: 'owner-trees',
  isOptional: true,
  programs: ['kube-controller-manager'],
  async prepare(server, scale) {
    if (server.target.kind === 'real')
      server.spawnServer('kube-controller-manager', [
        `--kubeconfig=${server.writeKubeconfig()}`,
        '--controllers=garbagecollector',
        '--kube-api-qps=5000',
        '--kube-api-burst=5000',
        '--leader-elect=false',
        '--secure-port=0',
      ]);
    // The collector has started once it has deleted a first tree.
    await deleteTree(server, await createTree(server, 10, 1), 10, 'Foreground');
    const shapes = [
      { shape: 'a chain', width: 1 },
      { shape: 'a binary tree', width: 2 },
      { shape: 'one level', width: Infinity },
    ];
    return async () => {
      const measurements: Measurement[] = [];
      for (const { shape, width } of shapes)
        for (const policy of ['Background', 'Foreground'])
          for (const count of [scale(100), scale(1000)]) {
            const root = await createTree(server, count, width);
            const label = `${policy} deletion of ${format(count)} objects in ${shape}`;
            const work = () => deleteTree(server, root, count, policy);
            measurements.push(await measureCpu(server, label, work));
          }
      return measurements;
    };
  },
};

/** Signs in to the console, and returns a function that reads one of its routes. */
async function openConsole({ client }: Server): Promise<(path: string) => Promise<string>> {
  const { url } = JSON.parse(await client.getText('/debug/console-link'));
  const login = await fetch(url, { redirect: 'manual' });
  const cookie = login.headers.getSetCookie()[0]!.split(';')[0]!;
  return async (path) => {
    const response = await fetch(new URL(path, url), { headers: { cookie } });
    if (!response.ok) throw new Error(`${path} returned ${response.status}`);
    return response.text();
  };
}

const folder = '/registry/pods/default/';

const consoleOnLargeStore: Case = {
  name: 'console',
  isOptional: true,
  targets: ['frontdesk'],
  flags: ['--console'],
  needsNewServer: true,
  defaultRounds: 1,
  async prepare(server, scale) {
    const read = await openConsole(server);
    const routes = [
      { name: 'all keys', path: '/keys' },
      { name: 'a table', path: `/table?folder=${folder}` },
      { name: "a key's history", path: `/key?key=${folder}pod-0` },
    ];
    let podCount = 0;
    const growAndMeasure = async (count: number): Promise<Measurement[]> => {
      await server.client.sendAll(count - podCount, () => createPod(podCount++));
      const measurements: Measurement[] = [];
      for (const { name, path } of routes) {
        const label = `Console, ${format(count)} Pods, ${name}`;
        measurements.push(await measureCpu(server, label, () => read(path)));
      }
      return measurements;
    };
    return async () => [
      ...(await growAndMeasure(scale(5000))),
      ...(await growAndMeasure(scale(50_000))),
    ];
  },
};

const growthOnEtcd: Case = {
  name: 'etcd-growth',
  isOptional: true,
  programs: ['etcd'],
  serversOnEtcd: 1,
  needsNewServer: true,
  defaultRounds: 1,
  prepare(server, scale) {
    const { client } = server;
    const measureAll = async (count: number): Promise<Measurement[]> => {
      const measure = (job: string, work: () => Promise<unknown>) =>
        measureCpu(server, `On etcd, ${job} ${format(count)} ConfigMaps`, work);
      const creation = await measure('create', () => client.sendAll(count, createConfigMap));
      await server.restart();
      await client.send({ method: 'GET', path: paths.configMaps, accept: protobuf });
      await server.waitUntilIdle();
      const label = `On etcd, restart and list ${format(count)} ConfigMaps: CPU`;
      const restart: Measurement = { label, value: server.cpuMs(), unit: 'ms' };
      const deletion = await measure('delete a collection of', () =>
        client.send({ method: 'DELETE', path: `${paths.configMaps}?labelSelector=app` }),
      );
      return [creation, restart, deletion];
    };
    return Promise.resolve(async () => [
      ...(await measureAll(scale(1000))),
      ...(await measureAll(scale(10_000))),
    ]);
  },
};

export const growthCases: readonly Case[] = [
  oldWatchesCase({ name: 'old-watches' }),
  oldWatchesCase({ name: 'etcd-old-watches', serversOnEtcd: 1, programs: ['etcd'] }),
  ownerTrees,
  consoleOnLargeStore,
  growthOnEtcd,
];
