// Tests that a member removed while offline logs its removal and exits instead of waiting for the
// cluster.
import { join } from 'node:path';
import { afterEach, expect, it } from '@jest/globals';
import { runCommand } from '../support/server-process.js';
import { TestNodes, retryOn } from '../store/member/test-nodes.js';

const nodes = new TestNodes();
afterEach(() => nodes.close());

it('a server whose member was removed while it was stopped logs that and exits with 0', async () => {
  await nodes.bootstrap('a', 'b', 'c');
  const { memberId } = nodes.member('c').header();
  await nodes.stop('c');
  const remaining = nodes.member('a').cluster;
  await retryOn('unhealthy', () => remaining.removeMember(memberId));
  const { code, stderr } = await runCommand([
    'serve',
    '--name=c',
    '--secure-port=0',
    `--data-dir=${join(nodes.root, 'c')}`,
    `--listen-peer-urls=${nodes.urlOf('c')}`,
  ]);
  expect(stderr).toContain('"message":"this member was removed from its cluster"');
  expect(code).toBe(0);
}, 60_000);
