// The backend commits in the background, so a commit can fail while no request is in flight.
import { expect, it } from '@jest/globals';
import { memoryBackendStorage } from '../../../store/consensus/backend-storage.js';
import { memoryBackend } from '../../../store/backend/backend.js';
import { put, TestCluster } from './test-cluster.js';

it('a failed background commit is fatal even if no further write arrives', async () => {
  const tables = memoryBackend();
  const disk = { isFull: false };
  const commit = tables.commit.bind(tables);
  tables.commit = (writes) =>
    disk.isFull ? Promise.reject(new Error('no space')) : commit(writes);
  const cluster = new TestCluster([1n], { createStorage: () => memoryBackendStorage(tables) });
  try {
    await cluster.startAll();
    const leader = await cluster.leader();
    disk.isFull = true;
    await put(leader, 'a');
    await cluster.until(() => leader.fatal.length > 0);
    expect(String(leader.fatal[0])).toMatch(/a commit failed: no space/);
  } finally {
    await cluster.stop().catch(() => undefined);
  }
});
