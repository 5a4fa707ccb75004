// The CPU time of each RPC of the etcd API, on a store of a usual size and on one ten times as large.
// etcd 3.4 lacks a few RPCs, which only frontdesk then runs.
import type { Case, Measurement } from '../case.ts';
import { EtcdLoader } from '../etcd/loader.ts';
import { listRpcJobs } from '../etcd/rpc-jobs.ts';

const clients = 8;

const rpcCase = (name: string, defaultKeyCount: number): Case => ({
  name,
  isOptional: true,
  isStoreOnly: true,
  needsNewServer: true,
  defaultRounds: 1,
  prepare: (server, scale) =>
    Promise.resolve(async () => {
      const keyCount = scale(defaultKeyCount);
      const loader = new EtcdLoader(server.etcdUrls, clients);
      const measurements: Measurement[] = [];
      for (const { label, count, call, needsEtcd37 } of listRpcJobs(loader, keyCount)) {
        if (needsEtcd37 && server.target.kind === 'real') continue;
        console.error(`${server.target.name}: ${label}`);
        // Three jobs cancel 500 streams each. Unlike etcd, frontdesk closes a connection after 1,000.
        loader.reconnect();
        await server.waitUntilIdle();
        const { cpuMs } = await server.measure(() => loader.run(count, call));
        measurements.push({
          label: `${keyCount.toLocaleString('en-US')} keys, ${label}: CPU`,
          value: cpuMs / count,
          unit: 'ms',
        });
      }
      loader.close();
      return measurements;
    }),
});

export const etcdRpcCases = [rpcCase('etcd-rpcs', 10_000), rpcCase('etcd-rpcs-10x', 100_000)];
