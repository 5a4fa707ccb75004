import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../support/cleanup.js';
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
    // Some of these puts are in flight when the alarm is raised.
    const putUntilRejected = async () => {
      for (;;) await put(leader, 'key');
    };
    for (const { reason } of await Promise.allSettled(Array.from({ length: 16 }, putUntilRejected)))
      expect(reason.message).toContain(`heap of member ${full.name}`);
    expect((await leader.store.status()).alarms).toContain('nospace');
    await expect(put(leader, 'key')).rejects.toThrow(`heap of member ${full.name}`);

    await nodes.stop(full.name);
    if (state === 'removed') await leader.cluster.removeMember(memberId);
    await retryOn('no-space', () => put(leader, 'key'));
    expect(await leader.maintenance.alarms()).toEqual([]);
  },
  60_000,
);
