// Jobs that read the store's history. Each is measured at two sizes, which shows how its cost grows.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Case, Measurement } from '../case.ts';
import { repeat } from '../client.ts';
import { EtcdLoader } from '../etcd/loader.ts';
import { paths, post } from '../objects.ts';
import { findBin, measureCommand } from './client-commands.ts';

const format = (count: number): string => count.toLocaleString('en-US');
const keysPerTxn = 100;

/** Watchers of the etcd API resume from before 20,000 changes that do not concern them. */
export const resumingWatchers: Case = {
  name: 'resuming-watchers',
  servesEtcdApi: true,
  async prepare(server, scale) {
    const watcherCounts = [scale(40), scale(400)] as const;
    const writer = new EtcdLoader(server.etcdUrls, 1);
    const value = Buffer.alloc(100, 'v');
    const putAll = (keys: readonly string[]) =>
      writer.call('etcdserverpb.KV/Txn', {
        success: keys.map((key) => ({ request_put: { key: Buffer.from(key), value } })),
      });
    const startRevision = (await putAll(['/start'])).header!.revision;
    await repeat(scale(200), 8, (txn) =>
      putAll(Array.from({ length: keysPerTxn }, (_, index) => `/other/${txn}/${index}`)),
    );
    await repeat(watcherCounts[1], 8, (index) => putAll([`/watched/${index}`]));
    writer.close();
    // After a restart, no history is in memory.
    await server.restart();

    const resume = async (count: number): Promise<Measurement[]> => {
      const loader = new EtcdLoader(server.etcdUrls, count);
      const receiveEvent = (index: number) =>
        new Promise((resolve, reject) => {
          loader.watch(`/watched/${index}`, index, resolve, startRevision).catch(reject);
        });
      let isDone = false;
      let longestReadMs = 0;
      const keepReading = async (): Promise<void> => {
        while (!isDone) {
          const startedMs = performance.now();
          await loader.call('etcdserverpb.KV/Range', { key: Buffer.from('/start') });
          longestReadMs = Math.max(longestReadMs, performance.now() - startedMs);
          await sleep(20);
        }
      };
      await server.waitUntilIdle();
      const { cpuMs } = await server.measure(() =>
        Promise.all([
          repeat(count, count, receiveEvent).then(() => (isDone = true)),
          keepReading(),
        ]),
      );
      loader.close();
      const label = `${format(count)} etcd watchers resume`;
      return [
        { label: `${label}: CPU`, value: cpuMs, unit: 'ms' },
        { label: `${label}: longest read meanwhile`, value: longestReadMs, unit: 'ms' },
      ];
    };
    return async () => [...(await resume(watcherCounts[0])), ...(await resume(watcherCounts[1]))];
  },
};

function buildWideDeployment(variableCount: number): object {
  const labels = { app: 'wide' };
  const env = Array.from({ length: variableCount }, (_, at) => ({ name: `E${at}`, value: '1' }));
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: `wide-${variableCount}` },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: [{ name: 'main', image: 'app', env }] },
      },
    },
  };
}

/** `get` prints the same object with its managedFields, so it is the lower bound of `blame`. */
export const blame: Case = {
  name: 'blame',
  targets: ['frontdesk'],
  needsCheckout: true,
  programs: ['bash'],
  async prepare(server, scale) {
    const counts = [scale(200), scale(2000)];
    for (const count of counts)
      await server.client.send(post(paths.deployments, buildWideDeployment(count)));
    const kubeconfig = server.writeKubeconfig();
    const measure = (count: number, verb: string, ...flags: string[]): Measurement => {
      const label = `frontdesk ${verb} of ${format(count)} list items: CPU`;
      const argv = [process.execPath, findBin(server), verb, `deployment/wide-${count}`, ...flags];
      const command = { label, argv, expected: `name: E${count - 1}` };
      return {
        label,
        value: measureCommand(command, server.directory, kubeconfig).cpuMs,
        unit: 'ms',
      };
    };
    return () =>
      Promise.resolve(
        counts.flatMap((count) => [
          measure(count, 'get', '--output=yaml', '--show-managed-fields'),
          measure(count, 'blame'),
        ]),
      );
  },
};
