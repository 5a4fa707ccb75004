import { afterEach, expect, it } from '@jest/globals';
import { putOp, txnOf } from '../../contracts/operations.js';
import { TestNodes } from './test-nodes.js';

let nodes: TestNodes;
afterEach(() => nodes.close());

it('forceNewCluster keeps all acknowledged writes on a lone survivor, which can then add members', async () => {
  nodes = new TestNodes();
  await nodes.bootstrap('a', 'b', 'c');
  const follower = await nodes.follower();
  for (const key of ['one', 'two', 'three']) await follower.store.txn(txnOf([putOp(key)]));
  const { memberId, clusterId, revision } = follower.header();
  const { name } = follower;
  for (const other of ['a', 'b', 'c']) await nodes.stop(other);

  const alone = await nodes.start(name, { forceNewCluster: true });
  expect(alone.header()).toMatchObject({ memberId, clusterId, revision });
  const members = await alone.cluster.members(true);
  expect(members.map((member) => member.name)).toEqual([name]);
  await alone.store.txn(txnOf([putOp('four')]));

  // A restart finds the one-member cluster with or without the flag.
  await nodes.stop(name);
  await (await nodes.start(name, { forceNewCluster: true })).store.txn(txnOf([putOp('five')]));
  await nodes.stop(name);
  const again = await nodes.start(name);
  expect(again.header().revision).toBe(revision + 2);

  await nodes.allocateUrls('d');
  await again.cluster.addMember([nodes.urlOf('d')], false);
  const joining = {
    initialCluster: nodes.cluster(name, 'd'),
    initialClusterState: 'existing',
  } as const;
  const joined = await nodes.start('d', joining);
  expect(joined.header().revision).toBe(revision + 2);
  expect(nodes.failures).toEqual([]);
});
