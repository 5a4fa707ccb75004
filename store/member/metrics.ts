// A member's Prometheus metrics, under etcd's names. docs/guides/work-with-etcd.md lists the ones that are missing.
import { metric, type MetricFamily } from '../../runtime/metrics/metrics.ts';
import type { HashCheck } from './leader/hash-check.ts';
import { alarmMetric } from '../alarm-metric.ts';
import type { BaseMemberDeps } from './member-deps.ts';
import { heapMetrics } from '../../runtime/memory/memory.ts';

export function memberMetrics(deps: BaseMemberDeps): readonly MetricFamily[] {
  return [
    ...serverMetrics(deps),
    ...dataMetrics(deps),
    ...spaceMetrics(deps),
    ...deps.counters.families(),
  ];
}

function serverMetrics({ replica, options }: BaseMemberDeps): readonly MetricFamily[] {
  const gauge = (name: string, help: string, value: number | boolean): MetricFamily =>
    metric('gauge', `etcd_server_${name}`, help, Number(value));
  return [
    gauge(
      'has_leader',
      'Whether or not a leader exists. 1 is existence, 0 is not.',
      replica.hasLeader,
    ),
    gauge(
      'is_leader',
      'Whether or not this member is a leader. 1 if is, 0 otherwise.',
      replica.isLeader,
    ),
    gauge(
      'is_learner',
      'Whether or not this member is a learner. 1 if is, 0 otherwise.',
      replica.isLearner,
    ),
    gauge(
      'proposals_committed_total',
      'The total number of consensus proposals committed.',
      replica.commitIndex,
    ),
    gauge(
      'proposals_applied_total',
      'The total number of consensus proposals applied.',
      replica.appliedIndex,
    ),
    gauge(
      'quota_backend_bytes',
      'Current backend storage quota size in bytes.',
      options.quotaBytes,
    ),
    metric(
      'gauge',
      'etcd_server_id',
      "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
      1,
      { server_id: replica.identity.memberId.toString(16) },
    ),
  ];
}

function dataMetrics({ machine }: BaseMemberDeps): readonly MetricFamily[] {
  const status = machine.status();
  const gauge = (name: string, help: string, value: number): MetricFamily =>
    metric('gauge', `etcd_${name}`, help, value);
  return [
    gauge(
      'mvcc_db_total_size_in_bytes',
      'Total size of the underlying database physically allocated in bytes.',
      status.fileBytes,
    ),
    gauge(
      'mvcc_db_total_size_in_use_in_bytes',
      'Total size of the underlying database logically in use in bytes.',
      machine.bytesInUse(),
    ),
    metric(
      'counter',
      'etcd_mvcc_put_total',
      'Total number of puts seen by this member.',
      status.puts,
    ),
    metric(
      'counter',
      'etcd_mvcc_delete_total',
      'Total number of deletes seen by this member.',
      status.deletes,
    ),
    gauge('debugging_mvcc_keys_total', 'Total number of keys.', status.keys),
    gauge('debugging_mvcc_current_revision', 'The current revision of store.', status.revision),
    gauge(
      'debugging_mvcc_compact_revision',
      'The revision of the last compaction in store.',
      status.compactRevision,
    ),
    gauge('debugging_auth_revision', 'The current revision of auth store.', machine.auth.revision),
  ];
}

export function peerMetrics(
  { replica, transport }: BaseMemberDeps,
  hashCheck: HashCheck,
): readonly MetricFamily[] {
  return [
    metric(
      'gauge',
      'etcd_network_active_peers',
      'Whether this member is connected to the peer. 1 if it is, 0 otherwise.',
      replica.otherMembers.map(({ id }) => ({
        labels: { Local: replica.identity.memberId.toString(16), Remote: id.toString(16) },
        value: Number(transport.activeSince(id) !== undefined),
      })),
    ),
    metric(
      'counter',
      'frontdesk_store_hash_checks_total',
      "The number of times that this member, as the leader, compared the members' hashes.",
      hashCheck.completedCount,
    ),
    metric(
      'gauge',
      'frontdesk_store_hash_mismatch_members',
      "On the leader, the number of members whose last hash differed from the leader's.",
      hashCheck.mismatchCount,
    ),
  ];
}

/** etcd's metrics show neither its alarms, nor the size that `frontdesk serve` checks. */
function spaceMetrics({ machine, proposer, options }: BaseMemberDeps): readonly MetricFamily[] {
  return [
    alarmMetric((alarm) => machine.hasAlarm(alarm)),
    metric(
      'gauge',
      'frontdesk_store_quota_used_bytes',
      'Bytes that count against the quota.',
      Math.max(0, proposer.usedBytes),
    ),
    ...heapMetrics(options.memory),
  ];
}
