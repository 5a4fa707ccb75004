// The store's entry point for the rest of frontdesk.
export { alarmMetric } from './alarm-metric.js';
export * from './errors.js';
export * from './kv.js';
export type * from './member-api.js';
export type * from './cluster-operations.js';
export * from './fault-injection.js';
export type { RaftReport } from './raft-observer.js';
export * from './trace.js';
export {
  DataDirError,
  dataDirOfDatabase,
  ensureDirectory,
  isSameDirectory,
  syncDataSubdirectory,
} from './data-dir.js';
export {
  listReplacedData,
  listStagedData,
  replaceMemberDir,
  withDataDirLock,
} from './replace-member-dir.js';
export type { RecoverResult, RecoveryPlan, RecoverySource } from './recovery/recover.js';
export type { ValueFacts } from './recovery/summarize-values.js';
export type { SealedKeys } from './backup/sealed-keys.js';
export { mayBeSnapshot, saveSnapshot, saveStream } from './backup/save.js';
export * from './backup/schedule.js';
export type { BackupStatus } from './backup/status.js';
export { quotaCost, resolveQuotaBytes } from './state/quota.js';
export { onlyUpdates } from './state/only-updates.js';
export type { AutoCompactionPolicy } from './member/leader/auto-compaction.js';
export type { EtcdClientOptions, EtcdClientTls } from './etcd-client/connect.js';
export type { EtcdApiOptions, EtcdServer } from './etcd-api.js';
export { etcdVersion } from './etcd-server/version.js';
export { BootstrapError } from './member/bootstrap.js';
export type { ClusterEvent, ClusterIdentity } from './member/cluster-events.js';
export type { Member } from './member/member.js';
export type { MemberOptions } from './member/options.js';
export type { MemberStorage } from './member/member-storage.js';
export { isPeerUrl } from './member/peer-urls.js';
export * from './lazy-imports.js';
export type { PeersTls, PeerTls } from './consensus/peers/peers.js';
export type { Transport } from './consensus/transport.js';
export {
  describeExistingKey,
  isStaleSnapshotWarning,
  olderReleaseAdvice,
  staleSnapshotWarning,
} from './recovery-advice.js';
export {
  maySetRecoveryKey,
  recoveryKeyRecordKey,
  type RecoveryKeyTxn,
} from './recovery-key-guard.js';
