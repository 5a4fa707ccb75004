// Keeps a member's term and commit index from going back in the Raft view. A message has the values
// of the moment at which it was built, which can be earlier than its report.
import type { OrderedMessage } from './causal-queue.ts';
import type { Flight, Note, RaftStep } from './raft-steps.ts';

/** A message is overtaken only by steps of about the same time. */
const maxLookBack = 50;
/** An older step can be ahead for another reason: a restore starts terms and indexes again. */
const maxSendDelayMs = 1000;

/** The term of a pre-vote, of its reply and of a forwarded write need not be their sender's. */
const ownTermOf = (message: Flight['message']): number | undefined =>
  'term' in message && !/^(?:pre-vote|forward)/.test(message.type) ? message.term : undefined;

function isNewer(one: Flight['message'], other: Flight['message']): boolean {
  if (one.type === 'append' && other.type === 'append' && one.term === other.term)
    return one.commit > other.commit;
  return (ownTermOf(one) ?? 0) > (ownTermOf(other) ?? Infinity);
}

/** Returns true if a message that the member built later has been drawn already. */
export const isOvertaken = (
  { member, message, at }: OrderedMessage,
  steps: readonly RaftStep[],
): boolean =>
  steps
    .slice(-maxLookBack)
    .filter((step) => at - step.at <= maxSendDelayMs)
    .some(
      (step) => step.type === 'flight' && step.sender === member && isNewer(step.message, message),
    );

function isBuiltBefore(message: Flight['message'], { kind, entries, term = 0 }: Note): boolean {
  if (term > (ownTermOf(message) ?? Infinity)) return true;
  return kind === 'commit' && message.type === 'append' && (entries?.[1] ?? 0) > message.commit;
}

/**
 * A member can commit entries or enter a new term while a message still waits to be sent, such as
 * an acknowledgment for the disk. This moves the notes on that below the message, the last step.
 */
export function moveLaterNotesBelow(
  { sender, message, from, at, isLateArrival }: Flight,
  steps: RaftStep[],
): void {
  if (isLateArrival) return;
  for (const step of steps.slice(-maxLookBack)) {
    if (step.type !== 'note' || step.member !== sender || at - step.at > maxSendDelayMs) continue;
    if (!isBuiltBefore(message, step)) continue;
    steps.splice(steps.lastIndexOf(step), 1);
    steps.push({ ...step, from, at });
  }
}
