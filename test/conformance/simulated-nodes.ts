// Starts frontdesk with simulated nodes, and runs the tests on it.
import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { JoinedCluster } from '../e2e/members/joined-cluster.ts';
import { runAndReport } from './report.ts';

const serveFlags = [
  '--simulated-nodes=3',
  // With these two, the simulation forgives nothing that a real cluster would not.
  '--simulation-strict',
  '--simulation-timing=realistic',
  // One test waits for two compactions, which take ten minutes by default.
  '--etcd-compaction-interval=2m',
];

if (process.pid !== 1 || Object.keys(networkInterfaces()).join() !== 'lo')
  throw new Error('run main.ts, which starts this file in its own namespaces');
const { names, dir, memberCount } = JSON.parse(process.argv[2]);

const cluster = new JoinedCluster();
try {
  for (let number = 1; number <= memberCount; number++)
    await cluster.start(`member-${number}`, ...serveFlags);
  // The first member starts as the leader, so with several members, the tests talk to a follower.
  await runAndReport(names, { kubeconfigPath: cluster.members.at(-1).kubeconfig, dir });
} finally {
  for (const { name, output } of cluster.members) writeFileSync(join(dir, `${name}.log`), output);
  await cluster.close();
}
