// Implements etcd's --force-new-cluster, which lets the survivor of a permanent quorum loss
// continue as a single-member cluster. It commits its entire log, followed by the removal of all
// other members. Acknowledged writes that never reached this member are lost, and unacknowledged
// ones may be kept. etcd instead drops entries that it does not know to be committed, although some
// of them may have been acknowledged.
import { changeMembership, decodeConfChange, encodeConfChange } from './raft/membership.ts';
import type { ConfChange, Entry, Membership } from './raft/message.ts';
import type { Wal } from './wal/wal.ts';

/** Does nothing if this member is already the only one. Throws if the WAL has no membership. */
export async function forceNewCluster(log: Wal): Promise<void> {
  const ownId = log.identity.memberId;
  const membership = lastMembership(log);
  if (membership.voters.length + membership.learners.length === 0)
    throw new Error(
      '--force-new-cluster: this member has joined a cluster but has not received its membership yet',
    );
  const noContext = new Uint8Array(0);
  const changes: ConfChange[] = [...membership.voters, ...membership.learners]
    .filter((id) => id !== ownId)
    .map((member) => ({ type: 'remove', member, context: noContext }));
  // Make this member a voter first, because the last voter cannot be removed.
  changes.unshift({ type: 'add-voter', member: ownId, context: noContext });
  if (changes.length === 1 && membership.voters.includes(ownId)) return;
  const { term, vote } = log.hardState;
  const first = log.lastIndex + 1;
  const entries = changes.map((change, i): Entry => ({
    index: first + i,
    term,
    type: 'conf-change',
    data: encodeConfChange(change),
  }));
  await log.save({ hardState: { term, vote, commit: first + entries.length - 1 }, entries });
}

/** Returns the membership as of the last log entry. */
export function lastMembership(log: Wal): Membership {
  return log
    .entries(log.firstIndex, log.lastIndex + 1, Infinity)
    .filter(({ type }) => type === 'conf-change')
    .reduce(
      (membership, { data }) => changeMembership(membership, decodeConfChange(data)),
      log.snapshot().membership,
    );
}
