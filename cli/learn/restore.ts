// Restore: all members stop, each gets a new store made from one backup, and they start again. Names, addresses and certificates
// stay, so that clients go on with the kubeconfig they have. docs/backup-restore.md has the manual steps.
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Restored } from '../../apiserver/console/processes.js';
import {
  restoreBackup,
  statusOfBackup,
  systemClock,
  type KeyValueStore,
} from '../../store/index.js';
import type { MemberProcess } from './member-process.js';

/** No client may meet a revision again that stood for something else: the new ones begin behind all that were given out. */
const revisionsSkipped = 1000;

/** @param store of these members. Resolves when it answers again. */
export async function restoreAll(
  members: readonly MemberProcess[],
  store: KeyValueStore,
  file: string,
): Promise<Restored> {
  const saved = await statusOfBackup(file);
  const { revision } = await store.status();
  const bumpRevision = Math.max(0, revision - saved.revision) + revisionsSkipped;
  const initialCluster = members.map(({ name, places }) => ({ name, peerUrls: [places.peerUrl] }));
  try {
    // While all still run: a file that cannot be restored stops nobody.
    for (const member of members) {
      await rm(madeFor(member), { recursive: true, force: true });
      await restoreBackup({
        ...{ file, name: member.name, dataDir: madeFor(member), initialCluster, bumpRevision },
        clusterToken: 'etcd-cluster',
        skipHashCheck: false,
      });
    }
    await Promise.all(members.map((member) => member.stop()));
    for (const member of members) {
      const old = join(member.places.dataDir, 'member');
      await rm(old, { recursive: true, force: true });
      await rename(join(madeFor(member), 'member'), old);
    }
  } finally {
    for (const member of members) await rm(madeFor(member), { recursive: true, force: true });
  }
  const at = systemClock.now();
  await Promise.all(members.map((member) => member.start()));
  // A read is asked again until somebody can answer it.
  await store.range({ key: new TextEncoder().encode('/') });
  return { revision: saved.revision + bumpRevision, at };
}

const madeFor = ({ places }: MemberProcess): string => `${places.dataDir}.restored`;
