// A voter that lost its data has forgotten its votes and acknowledgements, so it must not rejoin
// under its old member ID.
import fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { memberWrite } from '../../../store/state/members.js';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.js';
import { TestNodes, until } from './test-nodes.js';

let nodes: TestNodes;
beforeEach(() => {
  nodes = new TestNodes();
});
afterEach(() => nodes.close());

const loseData = (name: string): void => {
  fs.rmSync(join(nodes.root, name), { recursive: true });
};

/** Starts three members that advertise no client URLs, like API servers. */
async function startThree(): Promise<Parameters<TestNodes['start']>[1]> {
  await nodes.allocateUrls('a', 'b', 'c');
  const options = { initialCluster: nodes.cluster('a', 'b', 'c'), clientUrls: [] };
  await Promise.all(['a', 'b', 'c'].map((name) => nodes.start(name, options)));
  return options;
}

it('a member that lost its data is rejected by its peers', async () => {
  const options = await startThree();
  await nodes.stop('c');
  loseData('c');
  await expect(nodes.start('c', options)).rejects.toThrow(/has already been bootstrapped/);
}, 30_000);

it('a member that lost its data is rejected even if it restarts first', async () => {
  const options = await startThree();
  await Promise.all(['a', 'b', 'c'].map((name) => nodes.stop(name)));
  loseData('c');
  const waiting = [nodes.start('c', options), nodes.start('b', options)];
  const over = Promise.allSettled(waiting);
  try {
    await until(() => nodes.failures.length > 0);
    expect(String(nodes.failures[0])).toMatch(/has already been bootstrapped/);
  } finally {
    await nodes.start('a', options);
    await over;
  }
}, 30_000);

it('a member fails to start without its backend, which holds the member list', async () => {
  const options = await startThree();
  await nodes.stop('c');
  fs.rmSync(join(nodes.root, 'c', 'member', 'snap'), { recursive: true });
  await expect(nodes.start('c', options)).rejects.toThrow(/the database is older than the log/);
}, 30_000);

it('a member that lost its data is rejected by peers that first recorded it under an earlier version', async () => {
  const options = await startThree();
  const { memberId } = nodes.member('c').header();
  for (const name of ['a', 'b']) {
    await nodes.stop(name);
    const tables = await openLmdbBackend(join(nodes.root, name, 'member', 'snap'));
    const [peerUrls, clientUrls] = [[nodes.urlOf('c')], []];
    await tables.commit([
      memberWrite({ id: memberId, name: 'c', peerUrls, clientUrls, isLearner: false }),
    ]);
    await tables.close();
    await nodes.start(name, options);
  }
  await nodes.stop('c');
  await nodes.start('c', options);
  await nodes.stop('c');
  loseData('c');
  await expect(nodes.start('c', options)).rejects.toThrow(/has already been bootstrapped/);
}, 30_000);
