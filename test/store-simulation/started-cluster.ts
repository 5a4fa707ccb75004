// A simulated cluster with production timeouts, for tests of a single rule on a fake clock.
import { hasStarted } from '../../store/state/members.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { Cluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import { World } from './world.ts';

/** Creates three members, and starts none. */
export function openCluster(seed = 1) {
  const world = new World(seed);
  const replica = { heartbeatMs: 100, electionMs: 1_000, machine: { quotaBytes: 0 } };
  const cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 1, replica });
  const close = (): void => {
    for (const machine of cluster.running) machine.kill();
  };
  const runFor = async (ms: number, isOver?: () => boolean): Promise<void> => {
    await world.run(world.nowMs + ms, isOver);
    if (world.failure) throw world.failure;
  };
  /** Runs the simulation until `pending` settles. */
  const settle = async <T>(pending: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([pending]).then(() => (isSettled = true));
    await runFor(60_000, () => isSettled);
    if (!isSettled) throw new Error('no result within a minute');
    return pending;
  };
  /** Starts the machines, and waits until each knows that all of them have started. */
  const start = (...machines: readonly Machine[]): Promise<void> => {
    for (const machine of machines) machine.start();
    const knowsAll = ({ node }: Machine): boolean =>
      node?.replica.hasLeader === true &&
      machines.every(({ id }) => hasStarted(node.machine.members.get(id)!));
    return runFor(20_000, () => machines.every(knowsAll));
  };
  const put = ({ id }: Machine, name: string) => {
    const key = Buffer.from(name);
    const txn = { compare: [], success: [{ type: 'put', key, value: key }], failure: [] } as const;
    return cluster.call(id, (store) => store.txn(txn));
  };
  return { world, cluster, runFor, settle, start, put, close };
}

/** Like `openCluster`, and closes the cluster when the test ends. */
export function createCluster(seed = 1) {
  const fixture = openCluster(seed);
  onTestFinished(fixture.close);
  return fixture;
}

export async function startedCluster(seed = 1) {
  const fixture = createCluster(seed);
  const { cluster } = fixture;
  await fixture.start(...cluster.machines.values());
  const leader = cluster.machines.get(cluster.leader!.identity.memberId)!;
  const followers = cluster.running.filter((machine) => machine !== leader);
  return { ...fixture, leader, followers };
}
