// Restores all members from one etcd snapshot, as `frontdesk learn restore` does.
import type { RestoreResult } from '../../console/member-link.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import type { ByteSource } from '../../store/backup/byte-source.ts';
import { restoreInto } from '../../store/backup/restore.ts';
import { statusOfSource } from '../../store/backup/status.ts';
import { applyChange, emptyDisk } from './disk-image.ts';
import { diskStorage } from './disk-storage.ts';
import type { Members } from './members.ts';
import type { RestoreOptions } from './etcd-protocol.ts';

/** New revisions start beyond all issued ones, so that no client sees a revision number reused. */
const revisionMargin = 1000;

/** Resolves when the members serve again. An invalid snapshot stops none of them. */
export async function restoreMembers(
  members: Members,
  source: ByteSource,
  onReplaced: () => void,
  options?: RestoreOptions,
): Promise<RestoreResult> {
  const snapshot = await statusOfSource(source);
  const { revision } = await members.store.status();
  const { bumpRevision, clusterToken } = options ?? {
    bumpRevision: Math.max(0, revision - snapshot.revision) + revisionMargin,
    clusterToken: 'etcd-cluster',
  };
  const initialCluster = members.all.map(({ name, peerUrl }) => ({ name, peerUrls: [peerUrl] }));
  const disks = new Map(members.all.map((member) => [member, emptyDisk()]));
  for (const [{ name }, disk] of disks) {
    const storage = diskStorage(emptyDisk(), {
      write: (change) => {
        applyChange(disk, change);
      },
      sync: () => Promise.resolve(),
    });
    const target = {
      openBackend: () => storage.backendStorage.open(),
      openWalDisk: () => storage.openWalDisk((sync) => sync()),
    };
    const settings = { name, initialCluster, bumpRevision, clusterToken };
    await restoreInto(target, source, settings);
  }
  for (const [member, disk] of disks) {
    member.kill();
    member.disk = disk;
  }
  onReplaced();
  const at = systemClock.now();
  await members.startAll();
  return { snapshotRevision: snapshot.revision, revision: snapshot.revision + bumpRevision, at };
}
