// Formats Raft and membership events as human-readable messages. Structured logging is in
// logger.ts.
import type { ClusterEvent, MemberInfo } from '../../store/index.ts';

export function formatClusterEvent(event: ClusterEvent): string {
  switch (event.type) {
    case 'waiting':
      return `waiting for a majority, cannot reach ${formatMembers(event.unreachable)}`;
    case 'elected':
      return `${nameOf(event.leader)} is elected leader in term ${event.term}`;
    case 'leader-lost':
      return `leader ${nameOf(event.leader)} of term ${event.term} is lost`;
    case 'no-majority':
      return `no majority, cannot reach ${formatMembers(event.unreachable)}`;
    case 'not-ready':
      return `not ready: ${event.reason}`;
    case 'member-unreachable':
      return `cannot reach ${formatMembers([event.member])}: ${event.reason}`;
    case 'member-reachable':
      return `member ${nameOf(event.member)} is reachable again`;
    case 'member-renamed':
      return `member ${event.oldName} renamed to ${event.name}. To undo that, restart it with --name=${event.oldName}`;
    case 'peer-urls-updated':
      return `peer URL changed from ${event.member.peerUrls.join()} to ${event.peerUrls.join()}`;
    case 'peer-urls-outdated':
      return (
        `the member list has this member at ${event.member.peerUrls.join()}. If it has moved, ` +
        `run etcdctl member update ${event.member.id.toString(16)} --peer-urls=${event.peerUrls.join()}`
      );
    case 'hash-mismatch':
      return event.members.length === 0
        ? `hash mismatch at revision ${event.revision}: no majority of members has the same data`
        : `hash mismatch at revision ${event.revision}: the data of ${formatMembers(event.members)} differs from the majority's`;
    case 'receiving-snapshot':
      return `receiving a snapshot: ${megabytes(event.bytes)} so far`;
    case 'snapshot-sent':
      return `snapshot of ${megabytes(event.bytes)} sent to ${nameOf(event.other)}`;
    case 'snapshot-received':
      return `snapshot of ${megabytes(event.bytes)} received from ${nameOf(event.other)}`;
    case 'snapshot-failed':
      return `snapshot from ${nameOf(event.other)} could not be saved: ${event.reason}`;
    case 'member-added':
      return `member ${nameOf(event.member)} added`;
    case 'member-removed':
      return `member ${nameOf(event.member)} removed`;
    case 'member-promoted':
      return `member ${nameOf(event.member)} promoted to voter`;
    case 'compacted':
      return `history up to revision ${event.revision} compacted`;
  }
}

/** Formats members as `b (http://10.1.0.2:2380), c (http://10.1.0.3:2380)`. */
export const formatMembers = (members: readonly MemberInfo[]): string =>
  members
    .map(({ name, peerUrls }) => (name === '' ? peerUrls.join() : `${name} (${peerUrls.join()})`))
    .join(', ');

/** A member that has not started yet has no name. */
const nameOf = ({ id, name, peerUrls }: MemberInfo): string =>
  name || peerUrls.join() || id.toString(16);

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
