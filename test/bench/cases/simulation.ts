// Rollouts on simulated nodes. Each round starts a new server, as a test suite does.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Case, Measurement } from '../case.ts';
import { buildDeployment, buildStatefulSet, paths, post } from '../objects.ts';
import { Server } from '../server.ts';

const format = (count: number): string => count.toLocaleString('en-US');

/** Creates a Deployment and resolves when all replicas are available. */
async function rollOut(server: Server, name: string, replicas: number): Promise<void> {
  await server.client.send(post(paths.deployments, buildDeployment(name, replicas)));
  await waitForReplicas(server, `${paths.deployments}/${name}`, replicas);
}

async function waitForReplicas({ client }: Server, path: string, replicas: number): Promise<void> {
  const startedMs = performance.now();
  for (;;) {
    const { status } = JSON.parse(await client.getText(path));
    if (status.availableReplicas === replicas) return;
    const waitedMs = performance.now() - startedMs;
    if (waitedMs > 600_000) throw new Error(`the rollout is stuck: ${JSON.stringify(status)}`);
    // The interval grows with the wait, so that it adds about 1% to the result.
    await sleep(Math.max(4, waitedMs / 50));
  }
}

/** Resolves when the server has written the Events that follow a rollout in the background. */
async function waitForQuiet({ client }: Server): Promise<void> {
  for (let previous = ''; ; await sleep(200)) {
    const { metadata } = JSON.parse(await client.getText(`${paths.configMaps}?limit=1`));
    if (metadata.resourceVersion === previous) return;
    previous = metadata.resourceVersion;
  }
}

/** The elapsed time ends with the rollout, and the CPU time includes its Events. */
async function measureRollout(server: Server, replicas: number) {
  let elapsedMs = 0;
  const { cpuMs } = await server.measure(async () => {
    const startedMs = performance.now();
    await rollOut(server, `app-${replicas}`, replicas);
    elapsedMs = performance.now() - startedMs;
    await waitForQuiet(server);
  });
  const label = `Simulation, ${format(replicas)} replicas ready`;
  const measurements: Measurement[] = [
    { label: `${label}: elapsed`, value: elapsedMs / 1000, unit: 's' },
    { label: `${label}: CPU`, value: cpuMs / 1000, unit: 's' },
  ];
  return { elapsedMs, cpuMs, measurements };
}

export const simulation: Case = {
  name: 'simulation',
  targets: ['frontdesk'],
  flags: ['--simulated-nodes=10'],
  needsNewServer: true,
  defaultRounds: 2,
  prepare: (server, scale) =>
    Promise.resolve(async () => {
      const startedMs = performance.now();
      await rollOut(server, 'first', 1);
      const firstMs = server.startMs + performance.now() - startedMs;
      const [small, large] = [scale(100), scale(1000)];
      const rollouts = [await measureRollout(server, small), await measureRollout(server, large)];
      const rssMiB = server.rssBytes() / 2 ** 20;
      // Compilation and garbage collection continue for a moment after the load.
      await sleep(scale(3000));
      // Ten seconds include one renewal of each Node's Lease.
      const idle = await server.measure(() => sleep(scale(10_000)));
      const pods = `${format(small + large)} Pods`;
      return [
        { label: 'Simulation: start until the first rollout', value: firstMs / 1000, unit: 's' },
        ...rollouts.flatMap(({ measurements }) => measurements),
        { label: `Simulation, ${pods}: memory (RSS)`, value: rssMiB, unit: 'MiB' },
        {
          label: `Simulation, ${pods}: idle CPU`,
          value: (100 * idle.cpuMs) / idle.elapsedMs,
          unit: '%',
        },
      ];
    }),
};

/** 10,000 Pods that request 100m each need 32 Nodes. */
const scalingFlags = ['--simulated-nodes=40'];

export const simulationScaling: Case = {
  name: 'simulation-scaling',
  isOptional: true,
  targets: ['frontdesk'],
  flags: scalingFlags,
  needsNewServer: true,
  defaultRounds: 1,
  prepare: (server, scale) =>
    Promise.resolve(async () => {
      const measure = async (own: Server, replicas: number) => {
        await rollOut(own, 'warm-up', scale(100));
        await waitForQuiet(own);
        return measureRollout(own, replicas);
      };
      const [smallCount, largeCount] = [scale(1000), scale(10_000)];
      const other = await Server.start(server.target, simulationScaling);
      const small = await measure(other, smallCount).finally(() => other.stop());
      const large = await measure(server, largeCount);
      const label = `Simulation, ${format(largeCount)} to ${format(smallCount)} Pods`;
      return [
        ...large.measurements,
        { label: `${label}: elapsed`, value: large.elapsedMs / small.elapsedMs, unit: 'times' },
        { label: `${label}: CPU`, value: large.cpuMs / small.cpuMs, unit: 'times' },
      ];
    }),
};

/** Creates a StatefulSet behind a Service. Its Pods start one after the other. */
async function rollOutInOrder(server: Server, name: string, replicas: number): Promise<void> {
  const metadata = { name };
  const spec = { clusterIP: 'None', selector: { app: name }, ports: [{ port: 8080 }] };
  await server.client.send(
    post(paths.services, { apiVersion: 'v1', kind: 'Service', metadata, spec }),
  );
  await server.client.send(post(paths.statefulSets, buildStatefulSet(name, replicas)));
  await waitForReplicas(server, `${paths.statefulSets}/${name}`, replicas);
  await waitForQuiet(server);
}

export const orderedRollout: Case = {
  name: 'ordered-rollout',
  isOptional: true,
  targets: ['frontdesk'],
  flags: ['--simulated-nodes=10'],
  needsNewServer: true,
  defaultRounds: 1,
  prepare: (server, scale) =>
    Promise.resolve(async () => {
      await rollOutInOrder(server, 'warm-up', scale(50));
      const measure = async (replicas: number): Promise<Measurement> => {
        const work = () => rollOutInOrder(server, `set-${replicas}`, replicas);
        const label = `Simulation, ${format(replicas)} ordered replicas behind a Service: CPU`;
        return { label, value: (await server.measure(work)).cpuMs / 1000, unit: 's' };
      };
      return [await measure(scale(50)), await measure(scale(500))];
    }),
};

export const largeSimulation: Case = {
  name: 'large-simulation',
  isOptional: true,
  targets: ['frontdesk'],
  flags: ['--simulated-nodes=1000'],
  needsNewServer: true,
  defaultRounds: 1,
  prepare: (server, scale) =>
    Promise.resolve(async () => {
      await waitForQuiet(server);
      return (await measureRollout(server, scale(19_000))).measurements;
    }),
};
