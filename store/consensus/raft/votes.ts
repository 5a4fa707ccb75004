// Handles vote (Raft §5.2, §5.4.1) and pre-vote (dissertation §9.6) requests. Vote messages also
// carry the sender's commit index.

import { noMember } from './message.ts';
import type { Core } from './core.ts';
import type { KnownCommit, Message } from './message.ts';

export type VoteRequest = Message & { type: 'vote' | 'pre-vote' };

export function isVoteRequest(message: Message): message is VoteRequest {
  return message.type === 'vote' || message.type === 'pre-vote';
}

/**
 * A member that recently heard from a leader ignores vote requests, except for a leadership
 * transfer (dissertation §3.10, §4.2.3).
 */
export function isUnderLease(core: Core, { transfer }: VoteRequest): boolean {
  return !transfer && core.leader !== noMember && core.electionElapsed < core.config.electionTicks;
}

/** A member has one vote per term. A request for a later term finds it unused. */
export function hasVoteFor(core: Core, { from, term }: VoteRequest): boolean {
  return term > core.term || (term === core.term && [noMember, from].includes(core.vote));
}

/**
 * Responds to a vote or pre-vote request. For a real vote, the caller has already entered its term.
 * Learners respond like voters, because they may have been promoted without knowing it.
 */
export function handleVoteRequest(core: Core, request: VoteRequest): void {
  adoptCommitIndex(core, request);
  const { from, term, lastIndex, lastTerm } = request;
  const granted = hasVoteFor(core, request) && core.log.isUpToDate(lastIndex, lastTerm);
  const reply = { granted, ...getCommitPosition(core) };
  if (request.type === 'pre-vote') {
    core.sendNow(from, { type: 'pre-vote-reply', ...reply }, granted ? term : core.term);
    return;
  }
  if (granted) {
    core.voteFor(from);
    core.resetElectionTimer();
  }
  core.sendWhenSaved(from, { type: 'vote-reply', ...reply });
}

export function getCommitPosition({ log }: Core): KnownCommit {
  const commitTerm = log.term(log.commit);
  return commitTerm === undefined
    ? { commit: 0, commitTerm: 0 }
    : { commit: log.commit, commitTerm };
}

/**
 * Adopts the sender's commit index if the local log has the same term there (Log Matching, Raft
 * §5.3). Without this, an election can stall on a membership change that only some members know to
 * be committed. Returns true if the commit index advanced.
 */
export function adoptCommitIndex({ log }: Core, { commit, commitTerm }: KnownCommit): boolean {
  return commit > log.commit && log.matches(commit, commitTerm) && log.commitTo(commit);
}
