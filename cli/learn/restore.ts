// Restores all members from one snapshot. Names, addresses and certificates are preserved, so
// existing kubeconfigs keep working. docs/guides/back-up-and-restore.md describes `frontdesk recover`.
import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import {
  replaceMemberDir,
  restoreBackup,
  statusOfBackup,
  withDataDirLock,
  type KeyValueStore,
} from '../../store/index.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import type { MemberProcess } from './member-process.ts';
import type { RestoreResult } from '../../console/member-link.ts';

/** New revisions start beyond all issued ones, so that no client sees a revision number reused. */
const revisionMargin = 1000;

/** Resolves when `store`, a client of these members, serves reads again. */
export async function restoreAll(
  members: readonly MemberProcess[],
  store: KeyValueStore,
  file: string,
  onReplaced: () => void,
): Promise<RestoreResult> {
  const snapshot = await statusOfBackup(file);
  const { revision } = await store.status();
  const bumpRevision = Math.max(0, revision - snapshot.revision) + revisionMargin;
  const initialCluster = members.map(({ name, addresses }) => ({
    name,
    peerUrls: [addresses.peerUrl],
  }));
  try {
    // Restore into staging directories first, so that an invalid snapshot stops no member.
    for (const member of members) {
      await rm(stagingDir(member), { recursive: true, force: true });
      await restoreBackup({
        file,
        name: member.name,
        dataDir: stagingDir(member),
        initialCluster,
        bumpRevision,
        clusterToken: 'etcd-cluster',
        skipHashCheck: false,
      });
    }
    await Promise.all(members.map((member) => member.stop()));
    for (const member of members) await moveRestoredData(member);
  } finally {
    for (const member of members) await rm(stagingDir(member), { recursive: true, force: true });
  }
  onReplaced();
  const restoredAtMs = systemClock.now();
  await Promise.all(members.map((member) => member.start()));
  // The client retries this read until a member can serve it.
  await store.range({ key: encodeUtf8('/') });
  return {
    snapshotRevision: snapshot.revision,
    revision: snapshot.revision + bumpRevision,
    at: restoredAtMs,
  };
}

async function moveRestoredData(member: MemberProcess): Promise<void> {
  const { dataDir } = member.addresses;
  const restored = join(stagingDir(member), 'member');
  const { replacedPath } = await withDataDirLock(dataDir, () =>
    replaceMemberDir(dataDir, systemClock, async (staging) => {
      for (const name of await readdir(restored))
        await rename(join(restored, name), join(staging, name));
    }),
  );
  if (replacedPath !== undefined) await rm(replacedPath, { recursive: true });
}

const stagingDir = ({ addresses }: MemberProcess): string => `${addresses.dataDir}.restored`;
