import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { changeText } from '../backend/change-file.ts';
import { put, TestNodes, valueOf } from './test-nodes.ts';

it('a damaged leader completes no snapshot, and an intact member takes over', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  await nodes.bootstrap('a', 'b', 'c');
  const lagging = (await nodes.follower()).name;
  await nodes.stop(lagging);
  const leader = await nodes.leader();
  await put(leader, 'limit', 'amount-1000');
  // These writes push the first one out of the log.
  for (let i = 0; i < 15; i++) {
    await put(leader, 'large', 'x'.repeat(1_000_000));
    await leader.maintenance.flush();
  }
  const database = join(nodes.root, leader.name, 'member/snap/db');
  changeText(database, 'amount-1000', 'amount-9000');
  const member = await nodes.start(lagging);
  expect(await valueOf(member, 'limit', false)).toBe('amount-1000');
  await until(() => !leader.isLeader);
  expect(leader.healthProblem).toEqual({
    cause: 'corruption',
    reason: expect.stringContaining(`${database} is damaged`),
  });
  expect(nodes.failures).toEqual([]);
}, 120_000);
