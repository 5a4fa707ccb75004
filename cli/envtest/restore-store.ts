// Gives `frontdesk etcd` the data that an API server has left in its directory. See
// embedded-store.ts.
import { existsSync, renameSync, rmSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberConfig } from '../../cluster/flags/member-config.js';
import { restoreBackup } from '../../store/index.js';
import {
  blockOtherEtcds,
  claimedMessage,
  memberPathIn,
  storeFileIn,
  storeFileState,
} from './embedded-store.js';

/**
 * Also finishes a restore that was interrupted.
 * @throws If the API server has not saved its data, the snapshot is damaged, or another etcd has
 *   created a store beside it.
 */
export async function restoreEmbeddedStore(dataDir: string, member: MemberConfig): Promise<void> {
  const state = storeFileState(dataDir);
  if (state === 'absent') return;
  const memberPath = memberPathIn(dataDir);
  if (state === 'claimed')
    throw new Error(
      `${claimedMessage}. If it was killed, the data is lost: remove ${storeFileIn(dataDir)} and ${memberPath} to start afresh`,
    );
  if (statSync(memberPath, { throwIfNoEntry: false })?.isDirectory() !== true)
    await restoreMemberDir(dataDir, member);
  else if (!wasMovedIntoPlace(dataDir))
    throw new Error(
      `${memberPath} and ${storeFileIn(dataDir)} hold different stores: remove one of them`,
    );
  // The staging directory goes last, because `wasMovedIntoPlace` needs it while the snapshot exists.
  await rm(storeFileIn(dataDir));
  await rm(stagingDirIn(dataDir), { recursive: true });
}

/** A restore needs an empty directory. */
const stagingDirIn = (dataDir: string): string => join(dataDir, 'restored');

const wasMovedIntoPlace = (dataDir: string): boolean =>
  existsSync(stagingDirIn(dataDir)) && !existsSync(memberPathIn(stagingDirIn(dataDir)));

async function restoreMemberDir(dataDir: string, { name, peers }: MemberConfig): Promise<void> {
  const stagingDir = stagingDirIn(dataDir);
  // An interrupted restore may have removed the file.
  blockOtherEtcds(dataDir);
  await rm(stagingDir, { recursive: true, force: true });
  await restoreBackup({
    file: storeFileIn(dataDir),
    dataDir: stagingDir,
    name,
    initialCluster: [{ name, peerUrls: peers.advertiseUrls }],
    clusterToken: peers.clusterToken,
    skipHashCheck: true,
    bumpRevision: 0,
  });
  // A rename cannot replace a file with a directory.
  rmSync(memberPathIn(dataDir));
  renameSync(memberPathIn(stagingDir), memberPathIn(dataDir));
}
