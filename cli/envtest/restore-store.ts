// Gives `frontdesk etcd` the data that an API server has left in its directory. See
// embedded-store.ts.
import { statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { MemberConfig } from '../../cluster/flags/member-config.ts';
import { listReplacedData, listStagedData, restoreBackup } from '../../store/index.ts';
import {
  blockOtherEtcds,
  claimedMessage,
  memberPathIn,
  storeFileIn,
  storeFileState,
} from './embedded-store.ts';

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
  // The snapshot goes first, because `wasMovedIntoPlace` needs the other files while it exists.
  await rm(storeFileIn(dataDir));
  for (const path of listReplacedBlockers(dataDir)) await rm(path);
}

/** A restore moves the file of `blockOtherEtcds` aside, as it would an old `member` directory. */
const listReplacedBlockers = (dataDir: string): readonly string[] =>
  listReplacedData(dataDir).filter((path) => statSync(path).isFile());

const wasMovedIntoPlace = (dataDir: string): boolean =>
  listReplacedBlockers(dataDir).length > 0 && listStagedData(dataDir).length === 0;

async function restoreMemberDir(dataDir: string, { name, peers }: MemberConfig): Promise<void> {
  // An interrupted restore may have moved the file.
  blockOtherEtcds(dataDir);
  await restoreBackup({
    file: storeFileIn(dataDir),
    dataDir,
    replacesMember: true,
    name,
    initialCluster: [{ name, peerUrls: peers.advertiseUrls }],
    clusterToken: peers.clusterToken,
    skipHashCheck: true,
    bumpRevision: 0,
  });
}
