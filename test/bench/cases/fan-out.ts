// One client updates a ConfigMap while many others watch it, as kube-proxies watch EndpointSlices.
// Each watcher has an HTTP/2 connection of its own.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { measureLoopDelay, median, type Case, type Measurement } from '../case.ts';
import type { WatchersOptions } from '../fan-out-watchers.ts';
import { Http2Client } from '../http2-client.ts';
import { paths, post } from '../objects.ts';

// The figures of single bursts vary fourfold, so the median of several is reported.
const phases = [
  { name: 'occasional writes', writeCount: 20, pauseMs: 500, runCount: 1 },
  { name: 'a burst of writes', writeCount: 100, pauseMs: 0, runCount: 5 },
];
type Phase = (typeof phases)[number];

const buildConfigMap = (version: number): object => ({
  metadata: { name: 'shared' },
  data: { version: String(version), sentAtMs: String(Date.now()), pad: 'x'.repeat(1000) },
});

const percentile99 = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) * 0.99)]!;

/** Each run has the same rows in the same order. */
const mediansOf = (runs: readonly Measurement[][]): Measurement[] =>
  runs[0]!.map((row, index) => ({ ...row, value: median(runs.map((run) => run[index]!.value)) }));

export const fanOut: Case = {
  name: 'fan-out',
  needsNewServer: true,
  defaultRounds: 1,
  async prepare(server, scale) {
    const [endpoint, watcherCount] = [server.endpoints[0]!, scale(2000)];
    let version = 0;
    const created = await server.client.send(post(paths.configMaps, buildConfigMap(version++)));
    const { metadata } = JSON.parse(created.join(''));
    const workerData: WatchersOptions = {
      endpoint,
      path: `${paths.configMaps}?watch=1&resourceVersion=${metadata.resourceVersion}`,
      watcherCount,
      writesByRun: phases.flatMap(({ writeCount, runCount }) => Array(runCount).fill(writeCount)),
    };
    const watchers = new Worker(new URL('../fan-out-watchers.ts', import.meta.url), { workerData });
    await once(watchers, 'message');
    const writer = new Http2Client(endpoint);
    const path = `${paths.configMaps}/shared`;
    await writer.send({ method: 'GET', path });
    await server.waitUntilIdle();

    async function measureRun({ name, writeCount, pauseMs }: Phase): Promise<Measurement[]> {
      const label = `${watcherCount.toLocaleString('en-US')} watchers, ${name}`;
      const received = once(watchers, 'message');
      const latenciesMs: number[] = [];
      await measureLoopDelay(server, label);
      const { cpuMs, elapsedMs } = await server.measure(async () => {
        while (latenciesMs.length < writeCount) {
          const startedMs = performance.now();
          await writer.send({ method: 'PUT', path, body: buildConfigMap(version++) });
          latenciesMs.push(performance.now() - startedMs);
          if (pauseMs > 0) await sleep(pauseMs);
        }
        await received;
      });
      const [delaysMs] = await received;
      const cpuPerEvent = (cpuMs * 1000) / (watcherCount * writeCount);
      return [
        { label: `${label}: median latency of a write`, value: median(latenciesMs), unit: 'ms' },
        { label: `${label}: p99 delay of an event`, value: percentile99(delaysMs), unit: 'ms' },
        { label: `${label}: CPU per event`, value: cpuPerEvent, unit: 'µs', isAmortized: true },
        { label: `${label}: time until the last event`, value: elapsedMs / 1000, unit: 's' },
        ...(await measureLoopDelay(server, label)),
      ];
    }

    return async () => {
      const measurements: Measurement[] = [];
      for (const phase of phases) {
        const runs: Measurement[][] = [];
        while (runs.length < phase.runCount) runs.push(await measureRun(phase));
        measurements.push(...mediansOf(runs));
      }
      await watchers.terminate();
      return measurements;
    };
  },
};
