// Lists and watches.
import type { Case, Measurement } from '../case.ts';
import { createConfigMap, createPod, paths } from '../objects.ts';

const listFormats = {
  JSON: 'application/json',
  protobuf: 'application/vnd.kubernetes.protobuf',
  'a Table': 'application/json;as=Table;v=v1;g=meta.k8s.io',
};

export const list: Case = {
  name: 'list',
  async prepare(server, scale) {
    const [podCount, listCount] = [scale(2000), 5];
    await server.client.sendAll(podCount, createPod);
    const send = (accept: string, count: number) =>
      server.client.sendAll(count, () => ({ method: 'GET', path: paths.pods, accept }), 1);
    for (const accept of Object.values(listFormats)) await send(accept, 2);
    return async () => {
      const measurements: Measurement[] = [];
      for (const [format, accept] of Object.entries(listFormats)) {
        const { cpuMs } = await server.measure(() => send(accept, listCount));
        const label = `List ${podCount.toLocaleString('en-US')} Pods as ${format}: CPU`;
        measurements.push({ label, value: cpuMs / listCount, unit: 'ms' });
      }
      return measurements;
    };
  },
};

export const watch: Case = {
  name: 'watch',
  async prepare(server, scale) {
    const { client } = server;
    const [watcherCount, writeCount] = [200, scale(100)];
    let next = 0;
    const run = async (): Promise<Measurement[]> => {
      const { metadata } = JSON.parse(await client.getText(`${paths.configMaps}?limit=1`));
      const path = `${paths.configMaps}?watch=1&resourceVersion=${metadata.resourceVersion}`;
      const watches: { received: Promise<void> }[] = [];
      while (watches.length < watcherCount) watches.push(await client.watch(path, writeCount));
      const { cpuMs } = await server.measure(async () => {
        await client.sendAll(writeCount, () => createConfigMap(next++), 1);
        await Promise.all(watches.map(({ received }) => received));
      });
      const label = `Watch with ${watcherCount} watchers: CPU per event sent`;
      return [{ label, value: (cpuMs * 1000) / (watcherCount * writeCount), unit: 'µs' }];
    };
    await run();
    return run;
  },
};
