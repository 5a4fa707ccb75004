// A simulation in which a majority loses its disks and bootstraps again with the original flags,
// while the other members are down or cut off. It is separate from run.ts, whose checkers assume
// one history.
import assert from 'node:assert/strict';
import { unbounded } from '../../store/kv.ts';
import { hasStarted } from '../../store/state/members.ts';
import { Cluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import { asError, World } from './world.ts';

export type WipeOutcome = 'survivors stopped' | 'wiped members stopped';

const refusals = /different history|lost its data/;

/** Rejects if the two histories mix, if both keep running, or if a survivor's data changes. */
export async function runMajorityWipe(
  seed: number,
  print?: (line: string) => void,
): Promise<WipeOutcome> {
  const world = new World(seed, print);
  const initialMembers = world.random.pick([3, 3, 5]) ?? 3;
  const cluster = new Cluster(world, { initialMembers, maxDrift: 0.05, syncMs: 2 });
  try {
    return await wipeAndCheck(world, cluster);
  } catch (cause) {
    throw new Error(`seed ${seed}, wiped majority: ${asError(cause).message}`, { cause });
  } finally {
    for (const machine of cluster.running) machine.kill();
  }
}

async function wipeAndCheck(world: World, cluster: Cluster): Promise<WipeOutcome> {
  const { random } = world;
  const { network, initialMembers } = cluster;
  const run = async (ms: number, isOver?: () => boolean): Promise<void> => {
    await world.run(world.nowMs + ms, isOver);
    if (world.failure) throw world.failure;
  };
  const write = async (machines: readonly Machine[], prefix: string, count: number) => {
    for (let i = 0; i < count; i++) {
      const key = Buffer.from(`${prefix}${world.nowMs}`);
      const txn = {
        compare: [],
        success: [{ type: 'put', key, value: key }],
        failure: [],
      } as const;
      cluster.call(random.pick(machines)!.id, (store) => store.txn(txn)).catch(() => undefined);
      await run(20);
    }
  };

  cluster.startAll();
  await run(10_000, () =>
    cluster.running.every(({ node }) => node?.machine.members.list().every(hasStarted)),
  );
  // Either log can be the longer one, and either can be truncated.
  await write(cluster.running, 'old', 1 + random.integer(30));
  await run(500);
  const survivors = cluster.running.slice(0, initialMembers.length >> 1);
  const survivorKeys = survivors.map(keysOf);

  const wiped = initialMembers.slice(survivors.length).map((id) => cluster.wipe(id));
  for (const survivor of survivors) {
    if (random.chance(0.5)) survivor.kill();
    for (const { id } of wiped) {
      network.cut(survivor.id, id);
      network.cut(id, survivor.id);
    }
  }
  for (const machine of cluster.machines.values())
    machine.onUnexpectedExit = (error) => {
      if (!refusals.test(asError(error).message)) world.fail(error);
    };
  for (const machine of wiped) machine.start();
  // The moments just after the first election matter most, because the history has no ID yet.
  await run(random.between(0, 2_000), () => wiped.some(({ node }) => node?.replica.isLeader));
  if (random.chance(0.5)) await run(random.between(0, 30));
  else await write(wiped, 'new', random.integer(30));
  network.restoreLinks();
  for (const machine of survivors) machine.start();
  await write(wiped, 'new', 10);
  await run(2_000);

  const isDown = ({ life }: Machine): boolean => life === undefined;
  const outcome = survivors.every(isDown) ? 'survivors stopped' : 'wiped members stopped';
  if (outcome === 'wiped members stopped') {
    assert(wiped.some(isDown), 'both sides keep running');
    assert(cluster.leader === undefined, 'the two sides have elected a leader together');
  }
  for (const machine of wiped) {
    assert(!keysOf(machine).some((key) => key.startsWith('old')), 'the histories are mixed');
    machine.kill();
  }
  // Let the messages of the wiped members drain before the survivors start on their own.
  await run(1_000);
  for (const machine of survivors) machine.start();
  await run(200);
  assert.deepEqual(survivors.map(keysOf), survivorKeys, "a survivor's data has changed");
  return outcome;
}

function keysOf({ node }: Machine): readonly string[] {
  const kvs = node?.machine.reader.range({ key: unbounded, end: unbounded }).kvs ?? [];
  return kvs.map(({ key }) => Buffer.from(key).toString());
}
