// What becomes of a message by its term (Raft §5.1), before anybody looks at what it says.

import { isUnderLease, isVoteRequest } from './votes.js';
import type { Core } from './core.js';
import type { Message } from './message.js';

export type Reception = 'take' | 'enter its term' | 'drop';

export function receptionOf(core: Core, message: Message): Reception {
  if (message.term < core.term) return receptionOfOld(core, message);
  if (isVoteRequest(message) && isUnderLease(core, message)) return 'drop';
  if (message.term === core.term || isAboutLaterTerm(message)) return 'take';
  return 'enter its term';
}

/** A pre-vote and a yes to it name the term of an election that may never be. */
function isAboutLaterTerm(message: Message): boolean {
  return message.type === 'pre-vote' || (message.type === 'pre-vote-reply' && message.granted);
}

/**
 * Who acts in a term that is over is told the new one by any answer. Else a member whose term ran ahead while it was cut
 * off could stay alone for ever: it takes nothing from the leader, and nobody listens to it.
 */
function receptionOfOld(core: Core, message: Message): Reception {
  // The answer to a pre-vote says no, with the own term.
  if (message.type === 'pre-vote') return 'take';
  if (isFromLeader(message))
    core.sendNow(message.from, { type: 'heartbeat-reply', readContext: 0n });
  return 'drop';
}

export function isFromLeader({ type }: Message): boolean {
  return type === 'append' || type === 'heartbeat' || type === 'snapshot';
}
