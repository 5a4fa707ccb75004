import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { sleep } from '../../../runtime/clock.js';
import { dataDirStorage } from '../../../store/member/member-storage.js';
import { onTestFinished } from '../../support/cleanup.js';
import { until } from '../../support/until.js';
import { metricValues, put, TestNodes, valueOf } from './test-nodes.js';

/** Starts three members, each with a database whose commits can be held. */
async function startCluster() {
  const nodes = new TestNodes();
  const names = ['a', 'b', 'c'];
  const held = new Map<string, Promise<void>>();
  const notices: string[] = [];
  await nodes.allocateUrls(...names);
  const start = (name: string) => {
    const storage = dataDirStorage(join(nodes.root, name), true);
    const { open } = storage.backendStorage;
    storage.backendStorage.open = async () => {
      const backend = await open();
      const commit = backend.commit.bind(backend);
      backend.commit = async (writes) => {
        await held.get(name);
        return commit(writes);
      };
      return backend;
    };
    return nodes.start(name, {
      initialCluster: nodes.cluster(...names),
      dataDir: undefined,
      storage,
      onNotice: (message) => notices.push(`${name}: ${message}`),
    });
  };
  await Promise.all(names.map(start));
  let release = () => undefined;
  onTestFinished(() => {
    release();
    return nodes.close();
  });
  const hold = (name: string) => held.set(name, new Promise((resolve) => (release = resolve)));
  return { nodes, notices, hold, release: () => release() };
}

it('a leader whose database commit hangs reports it, transfers its leadership and recovers', async () => {
  const { nodes, notices, hold, release } = await startCluster();
  const leader = await nodes.leader();
  hold(leader.name);
  await put(leader, 'before');

  // A commit may take four request timeouts, which are 15 s each here.
  await sleep(nodes.clock, 55_000);
  expect(leader.healthProblem).toBeUndefined();
  await sleep(nodes.clock, 15_000);
  expect(leader.healthProblem.cause).toBe('backend');
  expect(metricValues(leader, 'frontdesk_store_unhealthy')).toEqual([0, 1, 0, 0, 0]);
  expect((await leader.maintenance.status()).errors).toContain(leader.healthProblem.reason);
  await until(() => !leader.isLeader);

  release();
  await until(() => leader.healthProblem === undefined);
  expect(await valueOf(leader, 'before')).toBe('v');
  expect(notices).toEqual([
    `${leader.name}: this member cannot serve`,
    `${leader.name}: this member can serve again`,
  ]);
}, 60_000);

it('a CORRUPT alarm makes only the member that it names unhealthy', async () => {
  const { nodes } = await startCluster();
  const [leader, damaged] = [await nodes.leader(), await nodes.follower()];
  await leader.maintenance.activateAlarm({ memberId: damaged.header().memberId, alarm: 'corrupt' });
  await sleep(nodes.clock, 5_000);
  const unhealthy = [...nodes.running.values()].filter(({ healthProblem }) => healthProblem);
  expect(unhealthy.map(({ name, healthProblem }) => [name, healthProblem.cause])).toEqual([
    [damaged.name, 'corruption'],
  ]);
});
