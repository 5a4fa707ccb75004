// Gives `frontdesk etcd` the data that an API server has left in its directory. See
// embedded-store.ts.
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberConfig } from '../../cluster/flags/member-config.js';
import { restoreBackup } from '../../store/index.js';
import { claimedMessage, storeFileIn, storeFileState } from './embedded-store.js';

/** @throws If the API server has not saved its data, or the snapshot is damaged. */
export async function restoreEmbeddedStore(
  dataDir: string,
  { name, peers }: MemberConfig,
): Promise<void> {
  if (existsSync(join(dataDir, 'member'))) return;
  const state = storeFileState(dataDir);
  if (state === 'absent') return;
  if (state === 'claimed') throw new Error(claimedMessage);
  // A restore needs an empty directory.
  const restoredDir = join(dataDir, 'restored');
  await rm(restoredDir, { recursive: true, force: true });
  await restoreBackup({
    file: storeFileIn(dataDir),
    dataDir: restoredDir,
    name,
    initialCluster: [{ name, peerUrls: peers.advertiseUrls }],
    clusterToken: peers.clusterToken,
    skipHashCheck: true,
    bumpRevision: 0,
  });
  await rename(join(restoredDir, 'member'), join(dataDir, 'member'));
  await rm(restoredDir, { recursive: true });
  await rm(storeFileIn(dataDir));
}
