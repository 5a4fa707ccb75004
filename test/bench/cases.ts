// The benchmark cases of `npm run bench`. Each case starts from the state that the previous one
// left, so their order matters.
import { podOf, type Loader, type LoadResult } from './loader.js';
import type { BenchServer } from './server.js';

export interface Measurement {
  readonly name: string;
  readonly value: string;
  readonly target: string;
}

const pods = '/api/v1/namespaces/default/pods';
const configmaps = '/api/v1/namespaces/default/configmaps';
const rate = (result: LoadResult): string =>
  `${Math.round(result.perSecond)}/s (p50 ${result.p50Ms.toFixed(1)} ms, p99 ${result.p99Ms.toFixed(1)} ms)`;

export const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;

const microseconds = (seconds: number): string => `${Math.round(seconds * 1e6)} us`;

const mb = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`;

/** Measures create throughput as the median of several bursts. */
export async function creates(server: BenchServer, mode: string, bursts = 5): Promise<Measurement> {
  let created = 0;
  const burst = (count: number): Promise<LoadResult> => {
    const from = created;
    created += count;
    return server.loader.run(64, count, (i) =>
      server.loader.send('POST', pods, podOf(`${mode}-${from + i}`)),
    );
  };
  await burst(1000); // Warm up the client and the server.
  const results: LoadResult[] = [];
  for (let i = 0; i < bursts; i++) results.push(await burst(2000));
  const middle = median(results.map((result) => result.perSecond));
  const medianResult = results.find((result) => result.perSecond === middle);
  return {
    name: `creates of a 2 KB Pod, ${mode}, 64 connections`,
    value: medianResult ? rate(medianResult) : '-',
    target: mode === 'durable' ? '>= 3,000/s' : '',
  };
}

/**
 * Measures a bare node:https server that echoes a 2 KB Pod, as a baseline for the other results.
 */
export async function measureBaseline(loader: Loader): Promise<Measurement> {
  const body = podOf('yardstick');
  const results: LoadResult[] = [];
  for (let i = 0; i < 5; i++) {
    results.push(await loader.run(64, 5000, () => loader.send('POST', '/', body)));
  }
  const middle = median(results.map((result) => result.perSecond));
  const medianResult = results.find((result) => result.perSecond === middle);
  return {
    name: 'yardstick: bare node:https, 2 KB echoed, 64 connections',
    value: medianResult ? rate(medianResult) : '-',
    target: '',
  };
}

export async function gets(server: BenchServer): Promise<Measurement[]> {
  const perRun = 10_000;
  const one = (at: number): ReturnType<BenchServer['loader']['send']> =>
    server.loader.send('GET', `${pods}/in-memory-${at % 5000}`);
  await server.loader.run(64, perRun, one); // Warm up the client and the server.
  const cpu = server.cpuSeconds();
  const results: LoadResult[] = [];
  for (let i = 0; i < 5; i++) {
    results.push(await server.loader.run(64, perRun, one));
  }
  const each = (server.cpuSeconds() - cpu) / (results.length * perRun);
  const middle = median(results.map((result) => result.perSecond));
  const medianResult = results.find((result) => result.perSecond === middle);
  return [
    {
      name: 'gets, 64 connections',
      value: medianResult ? rate(medianResult) : '-',
      target: '>= 10,000/s',
    },
    { name: "one get: server's CPU time", value: microseconds(each), target: '<= 100 us' },
  ];
}

/**
 * Measures the server CPU time of a list in JSON, Table and protobuf form, and its client latency.
 */
export async function lists(server: BenchServer): Promise<Measurement[]> {
  const { body } = await server.loader.send('GET', pods);
  // Safe because the response is a PodList.
  const { items } = JSON.parse(body.toString()) as { items: unknown[] };
  const waits: number[] = [];
  const protobuf = 'application/vnd.kubernetes.protobuf';
  const cpuMsOf = async (accept?: string, runs = 20): Promise<number> => {
    const cpu = server.cpuSeconds();
    for (let i = 0; i < runs; i++) {
      const from = performance.now();
      await server.loader.send('GET', pods, undefined, accept);
      if (accept === undefined) waits.push(performance.now() - from);
    }
    return ((server.cpuSeconds() - cpu) * 1000) / runs;
  };
  const cpuMs = await cpuMsOf();
  const tableMs = await cpuMsOf('application/json;as=Table;v=v1;g=meta.k8s.io');
  const firstMs = await cpuMsOf(protobuf, 1);
  const protobufMs = await cpuMsOf(protobuf);
  return [
    {
      name: `list of ${items.length} Pods, ${mb(body.length)}: server's CPU time`,
      value: `${cpuMs.toFixed(0)} ms`,
      target: items.length >= 10_000 ? '<= 60 ms' : '',
    },
    {
      name: 'the same list: time to the last byte',
      value: `${median(waits).toFixed(0)} ms`,
      target: '',
    },
    {
      name: "the same as a Table: server's CPU time",
      value: `${tableMs.toFixed(0)} ms`,
      target: '',
    },
    {
      name: "the same in protobuf: server's CPU time",
      value: `${protobufMs.toFixed(0)} ms (first time ${firstMs.toFixed(0)} ms)`,
      target: '',
    },
  ];
}

/** Measures events delivered per second with one writer and `watchers` watch streams. */
export async function fanOut(
  server: BenchServer,
  over: 'connections' | 'one connection' = 'connections',
  watchers = 1000,
): Promise<Measurement> {
  const newline = 10;
  const isShared = over === 'one connection';
  let delivered = 0;
  let reached: () => void = () => undefined;
  let goal = Infinity;
  // Watch from the list's resourceVersion, so that only the writes below are delivered.
  const { body } = await server.loader.send('GET', configmaps);
  // Safe because the response is a list.
  const { metadata } = JSON.parse(body.toString()) as { metadata: { resourceVersion: string } };
  const stops = await Promise.all(
    Array.from({ length: watchers }, () =>
      server.loader[isShared ? 'share' : 'stream'](
        `${configmaps}?watch=1&resourceVersion=${metadata.resourceVersion}`,
        (bytes) => {
          for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, at + 1))
            delivered++;
          if (delivered >= goal) reached();
        },
      ),
    ),
  );
  const writes = 50;
  const cpu = server.cpuSeconds();
  const from = performance.now();
  goal = writes * watchers;
  const all = new Promise<void>((resolve) => (reached = resolve));
  for (let i = 0; i < writes; i++) {
    await server.loader.send(
      'POST',
      configmaps,
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: `${isShared ? 'shared-' : ''}event-${i}` },
        data: { k: 'v' },
      }),
    );
  }
  await all;
  const seconds = (performance.now() - from) / 1000;
  const each = (server.cpuSeconds() - cpu) / goal;
  for (const stop of stops) stop();
  return {
    name: `watch fan-out, one writer, ${watchers} watchers, ${over}`,
    value: `${Math.round(goal / seconds)} events/s (${microseconds(each)} of the server each)`,
    target: '',
  };
}

/** Compares the median create latency at 1,000 stored objects with that at `top` objects. */
export async function growth(server: BenchServer, top: number): Promise<Measurement> {
  let created = 0;
  const fill = (count: number): Promise<LoadResult> => {
    const from = created;
    created += count;
    return server.loader.run(64, count, (i) =>
      server.loader.send('POST', '/api/v1/namespaces/kube-public/pods', podOf(`grow-${from + i}`)),
    );
  };
  const sample = async (): Promise<number> => {
    const times: number[] = [];
    for (let i = 0; i < 5; i++) times.push((await fill(1000)).p50Ms);
    return median(times);
  };
  await fill(1000);
  const first = await sample();
  while (created < top) await fill(Math.min(5000, top - created));
  const last = await sample();
  return {
    name: `create, p50 at 64 connections: ${top} objects against 1,000`,
    value: `${last.toFixed(1)} ms against ${first.toFixed(1)} ms (${(last / first).toFixed(2)}x)`,
    target: '<= 1.2x',
  };
}
