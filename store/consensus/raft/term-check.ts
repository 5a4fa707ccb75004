// Decides from its term alone how an incoming message is handled (Raft §5.1).

import { isUnderLease, isVoteRequest } from './votes.ts';
import type { Core } from './core.ts';
import type { Message } from './message.ts';

export type TermAction = 'take' | 'enter its term' | 'drop';

export function checkTerm(core: Core, message: Message): TermAction {
  if (message.term < core.term) return handleStaleTerm(core, message);
  if (isVoteRequest(message) && isUnderLease(core, message)) return 'drop';
  if (message.term === core.term || carriesProspectiveTerm(message)) return 'take';
  return 'enter its term';
}

/** A pre-vote request or grant carries the term of an election that may never happen. */
function carriesProspectiveTerm(message: Message): boolean {
  return message.type === 'pre-vote' || (message.type === 'pre-vote-reply' && message.granted);
}

/**
 * Responds to a stale leader so that it learns the current term. Otherwise, a member whose term
 * advanced during a partition could stay isolated forever: it would ignore the leader, and the
 * others would ignore its vote requests.
 */
function handleStaleTerm(core: Core, message: Message): TermAction {
  // A stale pre-vote is processed, so that it gets a rejection with the current term.
  if (message.type === 'pre-vote') return 'take';
  if (isFromLeader(message))
    core.sendNow(message.from, { type: 'heartbeat-reply', readContext: 0n });
  return 'drop';
}

export function isFromLeader({ type }: Message): boolean {
  return type === 'append' || type === 'heartbeat' || type === 'snapshot';
}
