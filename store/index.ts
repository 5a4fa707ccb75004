// The store's entry point for the rest of frontdesk.
export { alarmMetric } from './alarm-metric.ts';
export * from './errors.ts';
export * from './kv.ts';
export type * from './member-api.ts';
export type * from './cluster-operations.ts';
export * from './fault-injection.ts';
export type { RaftReport } from './raft-observer.ts';
export * from './trace.ts';
export {
  DataDirError,
  dataDirOfDatabase,
  ensureDirectory,
  isSameDirectory,
  syncDataSubdirectory,
} from './data-dir.ts';
export {
  listReplacedData,
  listStagedData,
  replaceMemberDir,
  withDataDirLock,
} from './replace-member-dir.ts';
export type { RecoverResult, RecoveryPlan, RecoverySource } from './recovery/recover.ts';
export type { ValueFacts } from './recovery/summarize-values.ts';
export type { SealedKeys } from './backup/sealed-keys.ts';
export { mayBeSnapshot, saveSnapshot, saveStream } from './backup/save.ts';
export * from './backup/schedule.ts';
export type { BackupStatus } from './backup/status.ts';
export { quotaCost, resolveQuotaBytes } from './state/quota.ts';
export { onlyUpdates } from './state/only-updates.ts';
export type { AutoCompactionPolicy } from './member/leader/auto-compaction.ts';
export type { EtcdClientOptions, EtcdClientTls } from './etcd-client/connect.ts';
export type { EtcdApiOptions, EtcdServer } from './etcd-api.ts';
export { etcdVersion } from './etcd-server/version.ts';
export { BootstrapError } from './member/bootstrap.ts';
export type { ClusterEvent, ClusterIdentity } from './member/cluster-events.ts';
export type { Member } from './member/member.ts';
export type { MemberOptions } from './member/options.ts';
export type { MemberStorage } from './member/member-storage.ts';
export { isPeerUrl } from './member/peer-urls.ts';
export * from './lazy-imports.ts';
export type { PeersTls, PeerTls } from './consensus/peers/peers.ts';
export type { Transport } from './consensus/transport.ts';
export {
  describeExistingKey,
  isStaleSnapshotWarning,
  olderReleaseAdvice,
  staleSnapshotWarning,
} from './recovery-advice.ts';
export {
  keyringRecordKey,
  mayChangeKeyRecords,
  recoveryKeyRecordKey,
  type KeyRecordTxn,
} from './key-record-guard.ts';
