// Tests a member that returns with outdated peer URLs for the others.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { put, TestNodes, valueOf } from './test-nodes.js';

let nodes: TestNodes;
beforeEach(() => {
  nodes = new TestNodes();
});
afterEach(() => nodes.close());

it('a member rejoins after all its peers changed URLs while it was down', async () => {
  await nodes.bootstrap('a', 'b', 'c');
  await nodes.stop('a');
  const away = nodes.urlOf('a');
  for (const name of ['b', 'c']) {
    const { cluster } = nodes.member(name);
    const { memberId } = nodes.member(name).header();
    await nodes.allocateUrls(name);
    await cluster.updateMember(memberId, [nodes.urlOf(name)]);
    await nodes.stop(name);
    await nodes.start(name);
  }
  await put(nodes.member('b'), 'key', 'written meanwhile');
  const back = await nodes.start('a', { peerUrls: [away] });
  expect(await valueOf(back, 'key')).toBe('written meanwhile');
  expect(nodes.failures).toEqual([]);
}, 60_000);
