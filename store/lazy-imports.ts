// Wrappers that import parts of the store on first use. A standalone server starts in half the time
// without gRPC, a server on an external etcd needs no member, and backups are optional.
import type { RestoreResult, RestoreOptions } from './backup/restore.ts';
import type { BackupStatus } from './backup/status.ts';
import type { EtcdClientOptions } from './etcd-client/connect.ts';
import type { EtcdApi, EtcdApiOptions } from './etcd-api.ts';
import type { OpenBackupOptions } from './import-etcd/open-backup.ts';
import type { KeyValueStore } from './kv.ts';
import type { MemberApi } from './member-api.ts';
import type { PeersOptions } from './consensus/peers/peers.ts';
import type { Transport } from './consensus/transport.ts';
import type { Member } from './member/member.ts';
import type { MemberOptions } from './member/options.ts';
import type { RecoverDeps, RecoverOptions, RecoverResult } from './recovery/recover.ts';

/**
 * Serves the etcd API for a member.
 * @throws TypeError for an invalid URL, or a system error such as EADDRINUSE.
 */
export async function startEtcdApi(node: MemberApi, options: EtcdApiOptions): Promise<EtcdApi> {
  return (await import('./etcd-api.ts')).startEtcdApi(node, options);
}

/** Opens a standalone member or a member of a cluster. */
export async function openMember(options: MemberOptions): Promise<Member> {
  return (await import('./member/open-member.ts')).openMember(options);
}

/** Creates the peer transport. It starts listening when a member is opened with it. */
export async function openPeers(options: PeersOptions): Promise<Transport> {
  const { Peers } = await import('./consensus/peers/peers.ts');
  return new Peers(options);
}

export async function connectEtcd(options: EtcdClientOptions): Promise<KeyValueStore> {
  return (await import('./etcd-client/connect.ts')).connectEtcd(options);
}

/** Streams a snapshot file from an etcd server. */
export async function* fetchSnapshot(
  options: EtcdClientOptions,
  onWarning: (text: string) => void,
): AsyncGenerator<Uint8Array> {
  yield* (await import('./etcd-client/snapshot.ts')).fetchSnapshot(options, onWarning);
}

/** Creates a member's data directory from a backup. */
export async function restoreBackup(options: RestoreOptions): Promise<RestoreResult> {
  return (await import('./backup/restore.ts')).restoreBackup(options);
}

/** Makes a stopped server the only member of a new cluster. */
export async function recoverDataDir(
  options: RecoverOptions,
  deps: RecoverDeps,
): Promise<RecoverResult> {
  return (await import('./recovery/recover.ts')).recoverDataDir(options, deps);
}

/** Reads the status of a backup file. See backup/status.ts for the errors. */
export async function statusOfBackup(path: string): Promise<BackupStatus> {
  return (await import('./backup/status.ts')).readBackupStatus(path);
}

/** Opens a snapshot or the data directory of a stopped etcd for reading. */
export async function openBackup(options: OpenBackupOptions): Promise<KeyValueStore> {
  return (await import('./import-etcd/open-backup.ts')).openBackup(options);
}
