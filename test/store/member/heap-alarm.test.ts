import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../support/cleanup.js';
import { until } from '../../support/until.js';
import { put, retryOn, TestNodes } from './test-nodes.js';

it.each(['down', 'removed'])(
  "a member's heap alarm rejects puts on the others until it is %s",
  async (state) => {
    const nodes = new TestNodes();
    onTestFinished(() => nodes.close());
    const names = ['a', 'b', 'c'];
    await nodes.allocateUrls(...names);
    const heaps = names.map(() => ({ isFull: false, usedBytes: 0, limitBytes: 0 }));
    const options = {
      initialCluster: nodes.cluster(...names),
      autoDisarmNoSpace: false,
      strictReconfigCheck: false,
      electionMs: 20_000,
    };
    await Promise.all(names.map((name, i) => nodes.start(name, { ...options, heap: heaps[i] })));
    const [leader, full] = [await nodes.leader(), await nodes.follower()];
    const { memberId } = full.header();
    heaps[names.indexOf(full.name)]!.isFull = true;
    await until(async () => (await leader.store.status()).alarms.includes('nospace'));
    await expect(put(leader, 'key')).rejects.toThrow(`heap of member ${full.name}`);

    await nodes.stop(full.name);
    if (state === 'removed') await leader.cluster.removeMember(memberId);
    await retryOn('no-space', () => put(leader, 'key'));
    expect(await leader.maintenance.alarms()).toEqual([]);
  },
  60_000,
);
