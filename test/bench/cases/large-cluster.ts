// The largest cluster that Kubernetes supports: 5,000 Nodes with 150,000 Pods and 45,000 watches.
// The server is filled and restarted. Then the controllers connect, and then the nodes.
import { setTimeout as sleep } from 'node:timers/promises';
import { measureLoopDelay, median, type Case, type Measurement } from '../case.ts';
import { fill } from '../large-cluster/fill.ts';
import { Load, writeKinds, type Timed } from '../large-cluster/load.ts';
import { Layout } from '../large-cluster/objects.ts';
import { sum, type Server } from '../server.ts';

/** Each kubelet has renewed its Lease once after this time. */
const settleMs = 10_000;

const percentile99 = (values: readonly number[] = [NaN]): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(values.length * 0.99) - 1]!;

const seconds = (label: string, ms: number): Measurement => ({
  label,
  value: ms / 1000,
  unit: 's',
});

const mebibytes = (label: string, bytes: number): Measurement => ({
  label,
  value: bytes / 2 ** 20,
  unit: 'MiB',
});

async function timeMs(work: () => Promise<void>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return performance.now() - startedMs;
}

async function measureStart(server: Server, load: Load): Promise<Measurement[]> {
  const syncMs = server.startMs + (await timeMs(() => load.syncControllers()));
  return [
    seconds('from the start until the controllers have synced', syncMs),
    seconds('until all Nodes have connected', await timeMs(() => load.connectNodes())),
  ];
}

async function measureSteady(server: Server, load: Load, minutes: number): Promise<Measurement[]> {
  load.latencies.clear();
  const cpuBeforeMs = server.cpuMs();
  await sleep(minutes * 60_000);
  const p99Of = (kind: Timed): number => percentile99(load.latencies.get(kind));
  // A few Nodes may not report their status within a minute.
  const writesP99 = writeKinds.filter((kind) => load.latencies.has(kind)).map(p99Of);
  const delayMs = median(load.latencies.get('event delay') ?? [NaN]);
  return [
    seconds('CPU time of a steady minute', (server.cpuMs() - cpuBeforeMs) / minutes),
    seconds('p99 of the slowest kind of write', Math.max(p99Of('heartbeat'), ...writesP99)),
    seconds('p99 of small lists', p99Of('read')),
    { label: "median delay of an EndpointSlice's event", value: delayMs, unit: 'ms' },
    mebibytes('memory', server.anonymousBytes()),
  ];
}

async function measureList(load: Load, format: 'protobuf' | 'JSON'): Promise<Measurement[]> {
  load.latencies.clear();
  const listMs = await timeMs(() => load.listAllPods(format));
  const label = `a list of all Pods as ${format}`;
  return [
    seconds(label, listMs),
    seconds(`p99 of heartbeats during ${label}`, percentile99(load.latencies.get('heartbeat'))),
  ];
}

async function countLeaderChanges({ target, clientsByPort }: Server): Promise<number> {
  if (target.kind !== 'frontdesk') return 0;
  const name = 'etcd_server_leader_changes_seen_total';
  return sum(await Promise.all(clientsByPort.map((client) => client.getMetric(name))));
}

async function measure(server: Server, layout: Layout, minutes: number): Promise<Measurement[]> {
  const load = new Load(server, layout);
  await server.restart();
  // The first scrape starts the measurement of the event loop.
  const changesBefore = await countLeaderChanges(server);
  const start = await measureStart(server, load);
  await sleep(settleMs);
  load.startChurn();
  const steady = await measureSteady(server, load, minutes);
  const lists = [...(await measureList(load, 'protobuf')), ...(await measureList(load, 'JSON'))];
  await sleep(settleMs);
  // Each scrape resets the longest delay.
  const loopDelay = await measureLoopDelay(server, 'after the start');
  const changes = (await countLeaderChanges(server)) - changesBefore;
  const end: Measurement[] = [
    mebibytes('memory after those lists', server.anonymousBytes()),
    mebibytes('database', server.databaseBytes()),
    {
      label: 'failed requests, missed heartbeats and ended watches',
      value: sum([...load.failures.values()]),
      unit: 'times',
    },
    ...loopDelay,
  ];
  if (server.target.kind === 'frontdesk')
    end.push({ label: 'a member saw a new leader', value: changes, unit: 'times' });
  load.stop();
  for (const [description, count] of load.failures)
    console.error(`Warning: ${server.target.name} failed ${count} times: ${description}`);
  return [...start, ...steady, ...lists, ...end];
}

interface Size {
  readonly nodeCount: number;
  readonly steadyMinutes: number;
}

function largeClusterCase(
  options: Pick<Case, 'name' | 'targets' | 'isReplicated'>,
  { nodeCount, steadyMinutes }: Size,
): Case {
  return {
    ...options,
    isOptional: true,
    needsNewServer: true,
    defaultRounds: 1,
    admitsServiceAccounts: true,
    flags: ['--authorization-mode=Node,RBAC', '--enable-admission-plugins=NodeRestriction'],
    storeFlags: [`--quota-backend-bytes=${8 * 2 ** 30}`],
    // Up to 0.10.0, the default refused the watches of more than 1,100 Nodes.
    earlierBuildFlags: ['--max-connections=1000000'],
    async prepare(server, scale) {
      const layout = new Layout(scale(nodeCount));
      await fill(server, layout);
      const members = options.isReplicated ? ' on three members' : '';
      const size = `${layout.nodeCount.toLocaleString('en-US')} Nodes${members}`;
      return async () =>
        (await measure(server, layout, steadyMinutes)).map((measurement) => ({
          ...measurement,
          label: `${size}, ${measurement.label}`,
        }));
    },
  };
}

export const largeClusterCases = [
  largeClusterCase({ name: 'large-cluster' }, { nodeCount: 5000, steadyMinutes: 1 }),
  largeClusterCase(
    { name: 'large-cluster-replicated', targets: ['frontdesk'], isReplicated: true },
    { nodeCount: 2000, steadyMinutes: 10 },
  ),
];
