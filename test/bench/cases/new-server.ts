// Startup, memory, and writes to a server that has not warmed up, as in a test suite.
import { setTimeout as sleep } from 'node:timers/promises';
import { median, type Case, type Measurement } from '../case.ts';
import type { Request } from '../client.ts';
import {
  buildDeployment,
  createConfigMap,
  createCustomResource,
  createPod,
  createWidget,
  installCrd,
  paths,
  post,
  widgetSchema,
} from '../objects.ts';

export const start: Case = {
  name: 'start',
  targets: ['frontdesk', 'real', 'bare'],
  needsNewServer: true,
  prepare: (server) =>
    Promise.resolve(async () => {
      await sleep(500);
      return [
        { label: 'Start until ready', value: server.startMs, unit: 'ms' },
        { label: 'Idle memory (RSS)', value: server.rssBytes() / 2 ** 20, unit: 'MiB' },
      ];
    }),
};

export const memory: Case = {
  name: 'memory',
  needsNewServer: true,
  defaultRounds: 1,
  async prepare(server, scale) {
    let next = 0;
    const create = (count: number) => server.client.sendAll(count, () => createPod(next++));
    // The first Pods also grow the heap to its working size, which is not a cost per Pod.
    await create(scale(2000));
    return async () => {
      const [count, beforeBytes] = [scale(6000), server.rssBytes()];
      await server.measure(() => create(count));
      const value = (server.rssBytes() - beforeBytes) / count / 1024;
      return [{ label: 'Memory (RSS) per additional Pod', value, unit: 'KiB' }];
    };
  },
};

const inNamespace = (resource: string): string => `/api/v1/namespaces/default/${resource}`;

const createsByKind: readonly ((index: number) => Request)[] = [
  createConfigMap,
  createPod,
  createWidget,
  (i) => post(paths.deployments, buildDeployment(`app-${i}`, 1)),
  (i) => post(inNamespace('secrets'), { metadata: { name: `s-${i}` }, stringData: { a: 'b' } }),
  (i) => post(inNamespace('serviceaccounts'), { metadata: { name: `account-${i}` } }),
  (i) =>
    post(inNamespace('services'), {
      metadata: { name: `service-${i}` },
      spec: { clusterIP: 'None', ports: [{ port: 80 }] },
    }),
];

export const cold: Case = {
  name: 'cold',
  needsNewServer: true,
  async prepare(server, scale) {
    await installCrd(server, 'Widget', widgetSchema);
    // kube-apiserver delays creates by 2 s while their CRD is less than 5 s old.
    await sleep(server.target.kind === 'real' ? 5000 : 500);
    return async (): Promise<Measurement[]> => {
      const [kindCount, latenciesMs] = [createsByKind.length, [] as number[]];
      const count = Math.max(2 * kindCount, scale(300));
      const { cpuMs } = await server.measure(async () => {
        for (let i = 0; i < count; i++) {
          const [request, startedMs] = [createsByKind[i % kindCount]!(i), performance.now()];
          await server.client.send(request);
          latenciesMs.push(performance.now() - startedMs);
        }
      });
      const first = latenciesMs.slice(0, kindCount);
      return [
        { label: 'First write of a kind: median latency', value: median(first), unit: 'ms' },
        { label: 'First write of a kind: highest latency', value: Math.max(...first), unit: 'ms' },
        { label: `First ${count} writes: median latency`, value: median(latenciesMs), unit: 'ms' },
        {
          label: `First ${count} writes: CPU`,
          value: (cpuMs * 1000) / count,
          unit: 'µs',
          isAmortized: true,
        },
      ];
    };
  },
};

/** The load of `create-pod` without its warm-up, so V8 has not yet optimized the server. */
export const firstPods: Case = {
  name: 'first-pods',
  needsNewServer: true,
  async prepare(server, scale) {
    // Both servers go on with their startup for a moment after they are ready.
    await server.waitUntilIdle();
    return async () => {
      const count = scale(1000);
      const { cpuMs } = await server.measure(() => server.client.sendAll(count, createPod));
      const label = `Create a Pod, the first ${count.toLocaleString('en-US')}: CPU`;
      return [{ label, value: (cpuMs * 1000) / count, unit: 'µs', isAmortized: true }];
    };
  },
};

const description = 'What this field is for, in about as many words as a real CRD has. ';
const largeField = (i: number): object => ({
  type: 'object',
  description: description.repeat(2),
  properties: {
    [`name${i}`]: { type: 'string', description, maxLength: 63 },
    [`value${i}`]: { type: 'integer', description, minimum: 0 },
  },
});
const largeSchema = {
  type: 'object',
  properties: Object.fromEntries(Array.from({ length: 80 }, (_, i) => [`f${i}`, largeField(i)])),
};

export const crdMemory: Case = {
  name: 'crd-memory',
  isOptional: true,
  // kube-apiserver would delay each create by 2 s.
  targets: ['frontdesk'],
  needsNewServer: true,
  prepare: (server, scale) =>
    Promise.resolve(async () => {
      const [count, beforeBytes] = [scale(100), server.rssBytes()];
      for (let i = 0; i < count; i++) {
        await installCrd(server, `Large${i}`, largeSchema);
        await server.client.send(createCustomResource(`Large${i}`, 'one', { f1: { name1: 'x' } }));
      }
      const value = (server.rssBytes() - beforeBytes) / count / 1024;
      return [{ label: 'Memory (RSS) per CRD with 240 fields', value, unit: 'KiB' }];
    }),
};
