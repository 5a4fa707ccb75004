// The lists and watches that real clients send to a large cluster, over HTTP/2.
import { measureLoopDelay, type Case, type Measurement } from '../case.ts';
import { repeat } from '../client.ts';
import {
  acceptAs,
  byLabel,
  byNode,
  ClusterLoad,
  podsPerNode,
  protobuf,
  type Selector,
} from '../cluster-load.ts';
import { Http2Client } from '../http2-client.ts';
import { createWidget, installCrd, pathOf, widgetSchema } from '../objects.ts';
import { retry, sum, type Server } from '../server.ts';

/** One row of the report. */
interface Shape {
  readonly label: string;
  readonly count: number;
  /** The number of concurrent requests. Default: 1. */
  readonly clients?: number;
  /** If set, `count` nodes have a watch with this selector. */
  readonly watchedBy?: Selector;
  readonly send: (index: number) => Promise<unknown>;
}

const formatCount = (count: number): string => count.toLocaleString('en-US');

/** Returns the CPU time of one request of each shape. */
async function measureShapes(
  server: Server,
  load: ClusterLoad,
  shapes: readonly Shape[],
): Promise<Measurement[]> {
  const size = `${formatCount(load.nodeCount * podsPerNode)} Pods`;
  const measurements: Measurement[] = [];
  await measureLoopDelay(server, size);
  for (const { label, count, clients = 1, watchedBy, send } of shapes) {
    const work = (): Promise<void> => repeat(count, clients, send);
    const { cpuMs } = await (watchedBy
      ? load.measureWatched(watchedBy, count, work)
      : server.measure(work));
    const value = cpuMs / count;
    measurements.push({ label: `${size}, ${label}: CPU`, value, unit: 'ms', isAmortized: true });
  }
  load.disconnect();
  return [...measurements, ...(await measureLoopDelay(server, size))];
}

export const listShapes: Case = {
  name: 'list-shapes',
  // Only a new server has first lists.
  needsNewServer: true,
  defaultRounds: 1,
  async prepare(server, scale) {
    const load = new ClusterLoad(server);
    const [nodeCount, widgetCount] = [scale(2000), scale(5000)];
    await installCrd(server, 'Widget', widgetSchema);
    await load.addNodes(nodeCount);
    await server.client.sendAll(widgetCount, createWidget);
    await server.waitUntilIdle();
    const pages = (label: string, ...args: Parameters<ClusterLoad['listInPages']>): Shape => ({
      label,
      count: 2,
      send: () => load.listInPages(...args),
    });
    const patches = { count: nodeCount, clients: 16, send: load.patchStatus };
    return () =>
      measureShapes(server, load, [
        { label: 'first list by node', count: 1, send: load.listByNode },
        { label: 'list by node', count: 300, clients: 4, send: load.listByNode },
        { label: 'list by label', count: 100, clients: 4, send: load.listByLabel },
        { label: 'first protobuf list', count: 1, send: load.listAll },
        { label: 'protobuf list', count: 3, send: load.listAll },
        { label: 'protobuf streaming list', count: 3, send: load.watchList },
        pages('pages of protobuf', { accept: protobuf }),
        // For this request of client-go, kube-apiserver ignores the limit and sends one response.
        pages("an informer's list", { accept: protobuf, acceptsGzip: true }, 'resourceVersion=0'),
        pages('pages of JSON', {}),
        pages('pages of a Table', { accept: acceptAs('Table') }),
        pages('pages of metadata', { accept: acceptAs('PartialObjectMetadataList') }),
        pages(`pages of ${formatCount(widgetCount)} custom resources`, { path: pathOf('Widget') }),
        { ...patches, label: 'first patches' },
        { ...patches, label: 'patch' },
        { ...patches, label: 'patch, watched by node', watchedBy: byNode },
        { ...patches, label: 'patch, watched by label', watchedBy: byLabel },
      ]);
  },
};

/** Measures the same requests on one server, before and after it grows tenfold. */
export const listScaling: Case = {
  name: 'list-scaling',
  isOptional: true,
  targets: ['frontdesk'],
  needsNewServer: true,
  defaultRounds: 1,
  prepare(server, scale) {
    const load = new ClusterLoad(server);
    const nodeCount = scale(1000);
    const patches = { count: nodeCount, clients: 16, send: load.patchStatus };
    const shapes: readonly Shape[] = [
      { label: 'list by node', count: 1000, clients: 4, send: load.listByNode },
      { label: 'list by label', count: 1000, clients: 4, send: load.listByLabel },
      { label: 'protobuf list', count: 3, send: load.listAll },
      { label: 'pages of JSON', count: 3, send: () => load.listInPages({}) },
      { ...patches, label: 'patch, watched by node', watchedBy: byNode },
    ];
    const growAndMeasure = async (addedNodes: number): Promise<Measurement[]> => {
      await load.addNodes(addedNodes);
      // The first pass builds the indexes and the encodings, and warms up the code.
      await measureShapes(server, load, shapes);
      return measureShapes(server, load, shapes);
    };
    return Promise.resolve(async () => [
      ...(await growAndMeasure(nodeCount)),
      ...(await growAndMeasure(9 * nodeCount)),
    ]);
  },
};

/**
 * One thread acts as all kubelets. With more handshakes than this at once, it would answer each too
 * late for the server's timeout, which separate machines would not.
 */
const maxConnecting = 500;

/** All kubelets lose their connections at once, and each connects, lists and watches again. */
export const reconnect: Case = {
  name: 'reconnect',
  isOptional: true,
  targets: ['frontdesk'],
  isReplicated: true,
  defaultRounds: 1,
  async prepare(server, scale) {
    const load = new ClusterLoad(server);
    await load.addNodes(scale(2000));
    const watcherCount = scale(5000);
    const clients: Http2Client[] = [];
    const listAndWatch = async (index: number): Promise<void> => {
      const path = `/api/v1/pods?${byNode(index % load.nodeCount)}`;
      // A kubelet also retries if the server's queue of connections is full.
      const { client, list } = await retry(async () => {
        const connection = new Http2Client(server.endpoints[index % server.endpoints.length]!);
        clients.push(connection);
        const body = await connection.send({ method: 'GET', path: `${path}&limit=500` });
        return { client: connection, list: body };
      });
      const { metadata, items } = JSON.parse(String(list));
      if (items.length !== podsPerNode) throw new Error(`${path} has ${items.length} Pods`);
      const watchPath = `${path}&watch=1&resourceVersion=${metadata.resourceVersion}`;
      (await client.watch(watchPath, protobuf)).resume();
    };
    const disconnectAll = (): void => {
      for (const client of clients.splice(0)) client.close();
    };
    const countLeaderChanges = async (): Promise<number> => {
      const name = 'etcd_server_leader_changes_seen_total';
      return sum(await Promise.all(server.clientsByPort.map((client) => client.getMetric(name))));
    };
    return async () => {
      const changesBefore = await countLeaderChanges();
      await repeat(watcherCount, 100, listAndWatch);
      const { elapsedMs } = await server.measure(() => {
        disconnectAll();
        return repeat(watcherCount, maxConnecting, listAndWatch);
      });
      const changes = (await countLeaderChanges()) - changesBefore;
      const retries = clients.length - watcherCount;
      disconnectAll();
      const label = `${formatCount(watcherCount)} watchers reconnect to three members`;
      return [
        { label: `${label}: elapsed time`, value: elapsedMs / 1000, unit: 's' },
        { label: `${label}: a client retried`, value: retries, unit: 'times' },
        { label: `${label}: a member saw a new leader`, value: changes, unit: 'times' },
      ];
    };
  },
};
