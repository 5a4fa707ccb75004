// Each failover waits for a Lease to expire, so this test has a file of its own.
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { until } from '../../support/until.ts';
import { describeWithRealCluster, startRealCluster } from '../real-cluster.ts';
import { findViolations, recordLease, startCandidate } from './candidates.ts';

describeWithRealCluster('leader election', () => {
  let cluster;
  beforeAll(async () => (cluster = await startRealCluster()), 180_000);
  afterAll(() => cluster.stop());

  it('only the holder of three replicas works, after a kill, a pause, a stall and cuts', async () => {
    const states = await recordLease(cluster, 'replicas');
    const replicas = [];
    const addReplica = async () =>
      replicas.push(await startCandidate(cluster, 'replicas', `replica-${replicas.length}`));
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
});
