// Leader election between processes, with the default timing, on a real kube-apiserver.
import { setTimeout as sleep } from 'node:timers/promises';
import { program } from '../../support/program.ts';
import { until } from '../../support/until.ts';
import {
  describeWithRealCluster,
  kubeProgram,
  startProcess,
  startRealCluster,
} from '../real-cluster.ts';
import { findViolations, leaseDurationMs, recordLease, startCandidate } from './candidates.ts';

describeWithRealCluster('leader election', () => {
  let cluster;
  beforeAll(async () => (cluster = await startRealCluster()), 180_000);
  afterAll(() => cluster.stop());

  /** Returns the numbers of open watches, as kube-apiserver counts them. */
  async function countWatches(...resources) {
    const args = ['get', '--raw=/metrics', `--kubeconfig=${cluster.kubeconfigPath}`];
    const command = startProcess(process.execPath, [program, ...args]);
    await command.exited;
    const watches = command.lines.filter((line) =>
      /^apiserver_longrunning_requests.*verb="WATCH"/.test(line),
    );
    return resources.map((resource) =>
      watches
        .filter((line) => line.includes(`,resource="${resource}"`))
        .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0),
    );
  }

  it('two replicas of three controllers have one watch for each kind', async () => {
    const resources = ['namespaces', 'podtemplates', 'controllerrevisions'];
    const expected = (await countWatches(...resources)).map((count) => count + 1);
    const leader = await startCandidate(cluster, 'watches', 'leader');
    await until(() => leader.lines.length > 0, 60_000);
    const standby = await startCandidate(cluster, 'watches', 'standby');
    await until(() => standby.stderr !== '', 60_000);
    expect(await countWatches(...resources)).toEqual(expected);

    leader.child.kill('SIGKILL');
    await until(() => standby.lines.length > 0, 60_000);
    expect(await countWatches(...resources)).toEqual(expected);
    expect(standby.stderr).toBe('waiting for the Lease watches, which leader holds\n');
  }, 200_000);

  it('a candidate and kube-scheduler exclude each other, in both orders', async () => {
    const states = await recordLease(cluster, 'kube-scheduler');
    const listHolders = () => [...new Set(states.map((it) => it.holderIdentity).filter(Boolean))];
    // A candidate that ignored the renewals would take the Lease within its duration.
    const outlastLease = () => sleep(leaseDurationMs + 5000);

    const first = await startCandidate(cluster, 'kube-scheduler', 'first');
    await until(() => first.lines.length > 0, 60_000);
    const scheduler = startProcess(kubeProgram('kube-scheduler'), [
      `--kubeconfig=${cluster.kubeconfigPath}`,
      '--secure-port=0',
    ]);
    await until(() => /attempting to acquire leader lease/i.test(scheduler.stderr), 60_000);
    await outlastLease();
    expect(listHolders()).toEqual(['first']);

    first.child.kill('SIGTERM');
    await until(() => /successfully acquired lease/i.test(scheduler.stderr));
    const second = await startCandidate(cluster, 'kube-scheduler', 'second');
    await until(() => second.relay.receivedBytes > 0, 60_000);
    await outlastLease();
    expect(second.lines).toEqual([]);

    scheduler.child.kill('SIGKILL');
    await until(() => second.lines.length > 0, 60_000);
    await until(() => listHolders().length === 3);
    expect([first, second].flatMap((replica) => findViolations(replica, states))).toEqual([]);
  }, 300_000);
});
