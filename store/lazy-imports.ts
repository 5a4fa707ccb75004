// Parts of the store that are loaded when they are first used: what speaks gRPC, without which a server that is alone starts in
// half the time; a member, which a server over an etcd has not; backups.
import type { Restored, RestoreOptions } from './backup/restore.js';
import type { BackupStatus } from './backup/status.js';
import type { EtcdClientOptions } from './etcd-client/connect.js';
import type { EtcdApi, EtcdApiOptions } from './etcd-api.js';
import type { OpenBackupOptions } from './import-etcd/open-backup.js';
import type { KeyValueStore } from './kv.js';
import type { StoreNode } from './member-api.js';
import type { PeersOptions } from './consensus/peers/peers.js';
import type { Transport } from './consensus/transport.js';
import type { Member } from './member/member.js';
import type { MemberOptions } from './member/options.js';

/** etcd's API over a member. Errors: TypeError for a URL, or what the system says of it (EADDRINUSE). */
export async function startEtcdApi(node: StoreNode, options: EtcdApiOptions): Promise<EtcdApi> {
  return (await import('./etcd-api.js')).startEtcdApi(node, options);
}

/** A member of a cluster, or the only one. See member/open-member.ts. */
export async function openMember(options: MemberOptions): Promise<Member> {
  return (await import('./member/open-member.js')).openMember(options);
}

/** How members of a cluster reach one another; it listens once a member is opened with it. */
export async function openPeers(options: PeersOptions): Promise<Transport> {
  const { Peers } = await import('./consensus/peers/peers.js');
  return new Peers(options);
}

/** A real etcd as the store. See etcd-client/connect.ts. */
export async function connectEtcd(options: EtcdClientOptions): Promise<KeyValueStore> {
  return (await import('./etcd-client/connect.js')).connectEtcd(options);
}

/** A backup of a server, its file's bytes. See etcd-client/snapshot.ts. */
export async function* fetchSnapshot(options: EtcdClientOptions): AsyncGenerator<Uint8Array> {
  yield* (await import('./etcd-client/snapshot.js')).fetchSnapshot(options);
}

/** A member's folder out of a backup. See backup/restore.ts. */
export async function restoreBackup(options: RestoreOptions): Promise<Restored> {
  return (await import('./backup/restore.js')).restoreBackup(options);
}

/** What a backup holds. Errors: those of backup/status.ts. */
export async function statusOfBackup(path: string): Promise<BackupStatus> {
  return (await import('./backup/status.js')).statusOfBackup(path);
}

/** Opens a snapshot or the data directory of a stopped etcd for reading. */
export async function openBackup(options: OpenBackupOptions): Promise<KeyValueStore> {
  return (await import('./import-etcd/open-backup.js')).openBackup(options);
}
