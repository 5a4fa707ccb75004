// A script for `runIsolated`. It starts a cluster with two real nodes, and runs the tests on it.
import { run } from '../../support/programs/daemon.ts';
import { requireIsolation } from '../../support/programs/run-isolated.ts';
import { runAndReport } from '../report.ts';
import { startFrontdesk, startKubeApiserver } from './api-servers.ts';
import { startCluster } from './cluster.ts';
import { createBridge } from './network.ts';

requireIsolation();
const { names, dir, images, memberCount, isControl } = JSON.parse(process.argv[2]);

run('mount', '--bind', dir, '/var/log');
createBridge();
const servers = await (isControl ? startKubeApiserver() : startFrontdesk(memberCount));
await startCluster(servers, { images, dir });
// The first member starts as the leader, so with several members, the tests talk to a follower.
await runAndReport(names, { kubeconfigPath: servers.kubeconfigs.at(-1), dir });
process.exit();
