// What etcd calls --force-new-cluster: the survivor of a cluster that lost its majority for good goes on alone, with all it
// has. It commits its whole log by itself, and behind that the removal of everybody else. What others had acknowledged and
// this member never heard of is lost; what it has may hold writes that nobody acknowledged: etcd drops those that it does
// not know to be committed, but among them may be some that were.
import { changeMembership, decodeConfChange, encodeConfChange } from './raft/membership.js';
import type { ConfChange, Entry, Membership } from './raft/message.js';
import type { RaftLog } from './wal/wal.js';

/** Changes nothing when it is alone already. Throws when the log knows no cluster that it belongs to. */
export async function stayAlone(log: RaftLog): Promise<void> {
  const own = log.identity.memberId;
  const membership = lastMembership(log);
  if (membership.voters.length + membership.learners.length === 0)
    throw new Error(
      '--force-new-cluster: this member has joined a cluster and heard nothing of it yet',
    );
  const none = new Uint8Array(0);
  const changes: ConfChange[] = [...membership.voters, ...membership.learners]
    .filter((id) => id !== own)
    .map((member) => ({ type: 'remove', member, context: none }));
  // First, as somebody must vote; nothing new where it votes already.
  changes.unshift({ type: 'add-voter', member: own, context: none });
  if (changes.length === 1 && membership.voters.includes(own)) return;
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

/** As of the end of the log. */
function lastMembership(log: RaftLog): Membership {
  return log
    .entries(log.firstIndex, log.lastIndex + 1, Infinity)
    .filter(({ type }) => type === 'conf-change')
    .reduce(
      (membership, { data }) => changeMembership(membership, decodeConfChange(data)),
      log.snapshot().membership,
    );
}
