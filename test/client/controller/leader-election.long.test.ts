// Leader election between processes, with the default timing, on a real kube-apiserver.
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { kinds, startInformer } from '../../../client/index.js';
import { systemTimeMs } from '../../../runtime/clock.js';
import { onTestFinished } from '../../support/cleanup.js';
import { program } from '../../support/program.js';
import { Relay } from '../../support/network/relay.js';
import { until } from '../../support/until.js';
import {
  describeWithRealCluster,
  kubeProgram,
  startProcess,
  startRealCluster,
  startScript,
} from '../real-cluster.js';

const leaseDurationMs = 15_000;

/** Runs three controllers, and prints the time at which each reconciliation starts. */
const candidate = `import { connect, kinds, runControllers } from 'frontdesk/client';
  const { CONFIG: kubeconfig, LEASE: name, IDENTITY: identity } = process.env;
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  const controller = (...owns) => ({
    for: { ...kinds.Namespace, fieldSelector: 'metadata.name=default' },
    owns,
    reconcile() {
      console.log(Date.now());
      return { requeueAfterMs: 50 };
    },
  });
  const { ControllerRevision, PodTemplate } = kinds;
  await runControllers(await connect({ kubeconfig }), {
    controllers: [
      controller(PodTemplate),
      controller(ControllerRevision),
      controller(PodTemplate, ControllerRevision),
    ],
    leaderElection: { name, namespace: 'kube-system', identity },
    signal: stop.signal,
  });`;

describeWithRealCluster('leader election', () => {
  let cluster;
  beforeAll(async () => (cluster = await startRealCluster()), 180_000);
  afterAll(() => cluster.stop());

  async function startCandidate(lease, identity) {
    const relay = await Relay.open(cluster.kubeconfig);
    const env = { CONFIG: relay.kubeconfig, LEASE: lease, IDENTITY: identity };
    return Object.assign(startScript(candidate, env), { identity, relay });
  }

  /** Resolves to an array that receives each state of the Lease. */
  async function recordLease(name) {
    const states = [];
    const leases = { ...kinds.Lease, namespace: 'kube-system' };
    const { stop } = await startInformer(cluster.client, leases, {
      fieldSelector: `metadata.name=${name}`,
      onEvent: ({ object }) => states.push(object.spec),
    });
    onTestFinished(stop);
    return states;
  }

  /** Returns the times at which a replica started work without holding an unexpired Lease. */
  const findViolations = ({ identity, lines }, states) =>
    lines.map(Number).filter((startMs) => {
      // A released Lease has no holder, but keeps the time of its last renewal.
      const lease = states.findLast(
        (it) => it.holderIdentity && Date.parse(it.renewTime) <= startMs,
      );
      return (
        lease?.holderIdentity !== identity ||
        startMs >= Date.parse(lease.renewTime) + leaseDurationMs
      );
    });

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
    const leader = await startCandidate('watches', 'leader');
    await until(() => leader.lines.length > 0, 60_000);
    const standby = await startCandidate('watches', 'standby');
    await until(() => standby.stderr !== '', 60_000);
    expect(await countWatches(...resources)).toEqual(expected);

    leader.child.kill('SIGKILL');
    await until(() => standby.lines.length > 0, 60_000);
    expect(await countWatches(...resources)).toEqual(expected);
    expect(standby.stderr).toBe('waiting for the Lease watches, which leader holds\n');
  }, 200_000);

  it('only the holder of three replicas works, after a kill, a pause, a stall and cuts', async () => {
    const states = await recordLease('replicas');
    const replicas = [];
    const addReplica = async () =>
      replicas.push(await startCandidate('replicas', `replica-${replicas.length}`));
    const leaders = () => replicas.filter(({ lines }) => lines.length > 0);
    for (let i = 0; i < 3; i++) await addReplica();
    await until(() => leaders().length === 1, 60_000);
    let [leader] = leaders();

    const disconnect = (fault) => {
      leader.relay.planFault = () => ({ fault, afterChunks: 0 });
      leader.relay.breakAll(fault);
    };
    const faults = {
      kill: () => leader.child.kill('SIGKILL'),
      pause: () => leader.child.kill('SIGSTOP'),
      stall: () => disconnect('stall'),
      cut: () => disconnect('cut'),
    };
    for (const [name, inject] of Object.entries(faults)) {
      const earlier = leaders();
      const injectedMs = systemTimeMs();
      inject();
      await until(() => leaders().length > earlier.length, 60_000);
      leader.child.kill('SIGCONT');
      await leader.exited;
      if (name !== 'kill') expect(leader.stderr).toContain('lost the Lease replicas');
      leader = leaders().find((replica) => !earlier.includes(replica));
      expect(Number(leader.lines[0]) - injectedMs).toBeLessThan(20_000);
      await addReplica();
    }
    expect(leaders()).toHaveLength(5);
    expect(replicas.flatMap((replica) => findViolations(replica, states))).toEqual([]);
  }, 400_000);

  it('a candidate and kube-scheduler exclude each other, in both orders', async () => {
    const states = await recordLease('kube-scheduler');
    const listHolders = () => [...new Set(states.map((it) => it.holderIdentity).filter(Boolean))];
    // A candidate that ignored the renewals would take the Lease within its duration.
    const outlastLease = () => sleep(leaseDurationMs + 5000);

    const first = await startCandidate('kube-scheduler', 'first');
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
    const second = await startCandidate('kube-scheduler', 'second');
    await until(() => second.relay.receivedBytes > 0, 60_000);
    await outlastLease();
    expect(second.lines).toEqual([]);

    scheduler.child.kill('SIGKILL');
    await until(() => second.lines.length > 0, 60_000);
    await until(() => listHolders().length === 3);
    expect([first, second].flatMap((replica) => findViolations(replica, states))).toEqual([]);
  }, 300_000);
});
