// Each member's part of the steps of a `frontdesk keys` command. Any of them may be repeated.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { readFileIfExists, savePair, writePrivate } from '../../../apiserver/pki/pki.ts';
import type { WatchCacheManager } from '../../../apiserver/storage/cache/watch-cache-manager.ts';
import { syncPath } from '../../../runtime/files/sync-path.ts';
import { peerCasPath } from '../certs/member-tls.ts';
import type { ServerContext } from '../server-context.ts';
import type { KeyUsers } from './key-users.ts';
import type { KeyTask, SharedKeys } from './keyring.ts';

export interface MemberStepDeps extends Pick<
  ServerContext,
  'store' | 'node' | 'snapshots' | 'peerTls'
> {
  readonly dataDir: string;
  readonly keyUsers: KeyUsers;
  readonly onKeptFiles: (paths: readonly string[]) => void;
}

export async function performStep(
  task: KeyTask,
  { ca }: SharedKeys,
  deps: MemberStepDeps,
  caches: Pick<WatchCacheManager, 'dispatched'>,
): Promise<void> {
  const { store, node, snapshots, peerTls, keyUsers } = deps;
  switch (task.step) {
    case 'trust':
      if (ca) await trustBothCas(ca, deps);
      return;
    case 'use':
      if (ca) await switchKeyFiles(ca, deps);
      try {
        await keyUsers.reloadKeys();
      } finally {
        await keyUsers.endSessions();
      }
      return;
    case 'revoke': {
      // The watch of the published keys does this too, but a reconnection can drop its write.
      await keyUsers.publishKeys();
      await trustOnlyOwnCa(deps);
      peerTls?.reconnect();
      await keyUsers.endSessions();
      // A restore of the newest snapshot must not bring the earlier keys back.
      const { revision } = await store.status();
      snapshots?.snapshotSchedule?.requireRevision(revision);
      return;
    }
    case 'rewrite':
      // A write with the previous key must not be committed after the leader has rewritten the Secrets.
      await node?.finishWrites();
      return;
    case 'compact':
      // A compaction beyond the watch cache would end all watches.
      await caches.dispatched(task.revision ?? 0);
      return;
    case 'erase':
      deps.onKeptFiles((await snapshots?.eraseCompacted(task.revision ?? 0)) ?? []);
      return;
    case 'prepare':
    case 'distribute':
    // The key manager has created the member's key, or loaded the new encryption key.
  }
}

/** The peers switch at different times, and must keep their connections meanwhile. */
async function trustBothCas(next: KeyPair, { dataDir, peerTls }: MemberStepDeps): Promise<void> {
  const current = (await readFileIfExists(join(dataDir, 'pki', 'ca.crt'))) ?? '';
  const bundle = `${current.trimEnd()}\n${next.certificate}`;
  await writePrivate(peerCasPath(dataDir), bundle, { flush: true });
  await peerTls?.reload();
}

export async function trustOnlyOwnCa({ dataDir, peerTls }: MemberStepDeps): Promise<void> {
  await rm(peerCasPath(dataDir), { force: true });
  syncPath(join(dataDir, 'pki'));
  await peerTls?.reload();
}

/** `ca.key` is written last, so a repeat can tell that the other keys are already new. */
export async function switchKeyFiles(
  ca: KeyPair,
  { dataDir, peerTls }: MemberStepDeps,
): Promise<void> {
  const pathOf = (name: string): string => join(dataDir, 'pki', name);
  if ((await readFileIfExists(pathOf('ca.key'))) !== ca.key) {
    const { generatePrivateKey } = await import('../../../apiserver/pki/certificates.ts');
    await writePrivate(pathOf('service-account.key'), generatePrivateKey(), { flush: true });
    await rm(pathOf('front-proxy-ca.key'), { force: true });
  }
  await savePair(pathOf('ca.crt'), pathOf('ca.key'), ca);
  await peerTls?.reload();
}
