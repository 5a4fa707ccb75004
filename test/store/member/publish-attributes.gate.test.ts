import { onTestFinished } from '../../support/cleanup.ts';
import { TestNodes } from './test-nodes.ts';

it('each member of a cluster publishes a random ID of its first start', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const [a] = await nodes.bootstrap('a', 'b');
  const ids = (await a.cluster.members(true)).map(({ firstStartId }) => firstStartId);
  expect([...new Set(ids)]).toEqual(Array(2).fill(expect.stringMatching(/^[\da-f]{16}$/)));
});

it('a member that has moved updates its peer URL, but one that only advertises another does not', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const [a] = await nodes.bootstrap('a', 'b', 'c');
  const listedUrls = async () =>
    (await a.cluster.members(true)).find(({ name }) => name === 'c').peerUrls;
  await nodes.allocateUrls('typo');
  await nodes.stop('c');
  await nodes.start('c', { updatesPeerUrls: true, peerUrls: [nodes.urlOf('typo')] });
  expect(await listedUrls()).toEqual([nodes.urlOf('c')]);

  await nodes.stop('c');
  await nodes.allocateUrls('c');
  await nodes.start('c', { updatesPeerUrls: true });
  expect(await listedUrls()).toEqual([nodes.urlOf('c')]);
  expect(nodes.log).toContainEqual(expect.stringContaining('c: peer URL changed from'));
});

it('a member logs a change of its name, but not its first name or an unchanged one', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  await nodes.bootstrap('a', 'b', 'c');
  for (const name of ['c', 'default', 'default']) {
    await nodes.stop('c');
    await nodes.start('c', { name });
  }
  expect(nodes.log.filter((line) => line.includes('renamed'))).toEqual([
    'c: member c renamed to default. To undo that, restart it with --name=c',
  ]);
});
