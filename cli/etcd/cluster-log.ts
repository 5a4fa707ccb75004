// Maps cluster events to etcd's log lines. Events that etcd does not log use our own message.
import { formatClusterEvent } from '../../cluster/server/raft-event-messages.ts';
import type { ClusterEvent, ClusterIdentity, MemberInfo } from '../../store/index.ts';
import type { LogFields } from './log.ts';
import type { LogLevel } from './settings.ts';

export interface ClusterLogLine {
  readonly level: LogLevel;
  readonly msg: string;
  readonly fields: LogFields;
}

const line = (msg: string, fields: LogFields, level: LogLevel = 'info'): ClusterLogLine => ({
  level,
  msg,
  fields,
});

export function clusterLogLine(
  event: ClusterEvent,
  { memberId, clusterId }: ClusterIdentity,
): ClusterLogLine {
  const localId = memberId.toString(16);
  const clusterFields = { 'cluster-id': clusterId.toString(16), 'local-member-id': localId };
  switch (event.type) {
    case 'waiting':
    case 'no-majority': {
      const unreachable = event.unreachable.map(
        ({ name, peerUrls }) => `${name}=${peerUrls.join()}`,
      );
      return line(formatClusterEvent(event), { 'unreachable-members': unreachable }, 'warn');
    }
    case 'not-ready':
    case 'member-unreachable':
    case 'peer-urls-outdated':
      return line(formatClusterEvent(event), clusterFields, 'warn');
    case 'receiving-snapshot':
    case 'member-reachable':
    case 'member-renamed':
    case 'peer-urls-updated':
      return line(formatClusterEvent(event), clusterFields);
    case 'hash-mismatch':
      return line(formatClusterEvent(event), clusterFields, 'error');
    case 'elected':
    case 'leader-lost': {
      const { leader, term, type } = event;
      const verb = type === 'elected' ? 'elected' : 'lost';
      const fields = { 'leader-name': leader.name };
      return line(`raft.node: ${localId} ${verb} leader ${hexId(leader)} at term ${term}`, fields);
    }
    case 'snapshot-sent':
    case 'snapshot-received':
    case 'snapshot-failed':
      return snapshotLine(event, localId);
    case 'member-added':
      return line('added member', {
        ...clusterFields,
        'added-peer-id': hexId(event.member),
        'added-peer-peer-urls': event.member.peerUrls,
        'added-peer-is-learner': event.member.isLearner,
      });
    case 'member-removed':
      return line('removed member', {
        ...clusterFields,
        'removed-remote-peer-id': hexId(event.member),
        'removed-remote-peer-urls': event.member.peerUrls,
      });
    case 'member-promoted':
      return line('promote member', {
        ...clusterFields,
        'promoted-member-id': hexId(event.member),
      });
    case 'compacted':
      return line('finished scheduled compaction', { 'compact-revision': event.revision });
  }
}

type SnapshotEvent = Extract<ClusterEvent, { readonly type: `snapshot-${string}` }>;

function snapshotLine(event: SnapshotEvent, localId: string): ClusterLogLine {
  const peerId = hexId(event.other);
  const senderFields = { 'local-member-id': localId, 'remote-snapshot-sender-id': peerId };
  switch (event.type) {
    case 'snapshot-sent': {
      const { index, bytes } = event;
      const fields = { 'snapshot-index': index, 'remote-peer-id': peerId, bytes };
      return { level: 'info', msg: 'sent database snapshot', fields };
    }
    case 'snapshot-received': {
      const { index, bytes } = event;
      const size = { 'incoming-snapshot-index': index, 'incoming-snapshot-size-bytes': bytes };
      const fields = { ...senderFields, ...size };
      return { level: 'info', msg: 'received and saved database snapshot', fields };
    }
    case 'snapshot-failed': {
      const msg = 'failed to save incoming database snapshot';
      return { level: 'warn', msg, fields: { ...senderFields, error: event.reason } };
    }
  }
}

const hexId = ({ id }: MemberInfo): string => id.toString(16);
