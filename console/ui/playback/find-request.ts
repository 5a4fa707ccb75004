// Finds the request that a Raft reply answers. A reply does not name it, so it is the oldest unanswered
// one that fits the reply's fields.
import type { MessageFields } from '../../events.ts';
import type { Flight, RaftStep } from './raft-steps.ts';

/** Limits the search, which runs for each reply. */
const maxSearched = 400;

function mayAnswer(reply: MessageFields, { message: request, receipt }: Flight): boolean {
  const outcome = receipt?.outcome;
  if (outcome === 'dropped' || outcome === 'leader-active') return false;
  if (outcome === 'stale-term' && request.type !== 'pre-vote') return false;
  const agreesWith = (isAccepted: boolean): boolean =>
    outcome === undefined || (outcome === 'accepted') === isAccepted;
  if (reply.type === 'append-reply') {
    if (request.type !== 'append' && request.type !== 'snapshot') return false;
    if (request.term !== reply.term || !agreesWith(!reply.rejected)) return false;
    if (request.type === 'snapshot') return request.lastIndex <= reply.index;
    if (reply.rejected) return request.prevIndex === reply.index;
    // A follower acknowledges at least the entries that it knows to be committed.
    const last = request.entries.at(-1)?.last ?? request.prevIndex;
    return reply.index === Math.max(last, receipt?.state?.commit ?? 0);
  }
  if (!('granted' in reply) || !('term' in request) || `${request.type}-reply` !== reply.type)
    return false;
  // A refused pre-vote carries the voter's own term.
  const mayDiffer = reply.type === 'pre-vote-reply' && !reply.granted;
  return agreesWith(reply.granted) && (mayDiffer || request.term === reply.term);
}

export function findRequest(
  reply: Pick<Flight, 'sender' | 'to'> & { readonly message: MessageFields },
  earlier: readonly RaftStep[],
): Flight | undefined {
  if (!reply.message.type.endsWith('-reply')) return undefined;
  const flights = earlier.slice(-maxSearched).filter((step) => step.type === 'flight');
  const answered = new Set(flights.map(({ request }) => request));
  const candidates = flights
    .filter(({ sender, to }) => sender === reply.to && to === reply.sender)
    .filter((flight) => !answered.has(flight) && mayAnswer(reply.message, flight));
  return candidates.find(({ receipt }) => receipt !== undefined) ?? candidates.at(-1);
}
