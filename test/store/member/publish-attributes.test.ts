import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../support/cleanup.js';
import { TestNodes } from './test-nodes.js';

it('each member of a cluster publishes a random ID of its first start', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const [a] = await nodes.bootstrap('a', 'b');
  const ids = (await a.cluster.members(true)).map(({ firstStartId }) => firstStartId);
  expect([...new Set(ids)]).toEqual(Array(2).fill(expect.stringMatching(/^[\da-f]{16}$/)));
});
