// The words for a message of the Raft view: the label on its arrow, and the caption that shows its
// fields under the names of the Raft paper's figure 2 and says why it was accepted or refused.
import type { MessageFields } from '../../events.ts';
import { clientName, type Flight } from '../playback/raft-steps.ts';
import {
  formatEntries,
  formatRange,
  lastIndexOf,
  lastTermOf,
  termAt,
} from '../view-model/raft-log.ts';
import { largePanel, plain, type Caption } from './detail-panel.ts';

type Append = MessageFields & { type: 'append' };

/** The part of a flight that its caption needs. The lab's messages have no playback time. */
type SentMessage = Pick<Flight, 'sender' | 'to' | 'message'> &
  Partial<Pick<Flight, 'request' | 'receipt' | 'heldBy' | 'isBlocked'>>;

const statusNames: Readonly<Record<number, string>> = { 200: 'OK', 201: 'Created' };

function appendLabels({ prevIndex, prevTerm, entries, commit }: Append): string[] {
  const last = entries.at(-1)?.last;
  const name = last === undefined ? 'empty append' : `append ${formatRange(prevIndex + 1, last)}`;
  const shortForms =
    last === undefined
      ? [`empty after ${prevIndex}, commit ${commit}`, `empty, commit ${commit}`]
      : [`${name} after ${prevIndex}`];
  return [
    `${name} after ${prevIndex} (term ${prevTerm}), commit ${commit}`,
    `${name} after ${prevIndex}, commit ${commit}`,
    ...shortForms,
    name,
  ];
}

/** Returns the label in several lengths, longest first. */
export function labelsOf({ message, request }: Flight): string[] {
  switch (message.type) {
    case 'request':
      return [message.action, message.action.replace(/ .*/, '')];
    case 'response':
      return [`${message.code} ${statusNames[message.code] ?? 'error'}`, String(message.code)];
    case 'append':
      return appendLabels(message);
    case 'append-reply': {
      const { index, rejected } = message;
      // It may arrive after a later append, and would then look like a refusal of that one.
      const answersEmpty =
        request?.message.type === 'append' && request.message.entries.length === 0;
      if (!rejected)
        return [...(answersEmpty ? [`ack ${index} (of an empty append)`] : []), `ack ${index}`];
      const outcome = request?.receipt?.outcome;
      const reasons = [
        ...(outcome === 'missing-entry' ? [`has no entry ${index}`, `no ${index}`] : []),
        ...(outcome === 'conflicting-entry'
          ? [`its ${index} has another term`, `other ${index}`]
          : []),
      ];
      return [...reasons.map((reason) => `refused: ${reason}`), 'refused'];
    }
    case 'heartbeat':
      return [`heartbeat, term ${message.term}`, 'heartbeat'];
    case 'heartbeat-reply':
      return [`reply: term is ${message.term}`, `term ${message.term}`];
    case 'vote':
    case 'pre-vote':
      return [`${message.type}? term ${message.term}`, `${message.type}?`];
    case 'vote-reply':
    case 'pre-vote-reply': {
      const answer = message.granted ? 'granted' : 'refused';
      return [`${message.type.replace('-reply', '')} ${answer}`, answer];
    }
    case 'snapshot':
      return [`snapshot up to ${message.lastIndex}`, 'snapshot'];
    case 'timeout-now':
      return ['time out now'];
    case 'forward':
      return ['forwarded write', 'write'];
  }
}

const titles: Readonly<Record<Flight['message']['type'], string>> = {
  request: 'Request',
  response: 'Response',
  append: 'AppendEntries',
  'append-reply': 'AppendEntries reply',
  heartbeat: 'Heartbeat',
  'heartbeat-reply': 'Heartbeat reply',
  vote: 'RequestVote',
  'vote-reply': 'RequestVote reply',
  'pre-vote': 'PreVote',
  'pre-vote-reply': 'PreVote reply',
  snapshot: 'InstallSnapshot',
  'timeout-now': 'TimeoutNow',
  forward: 'Forwarded write',
};

function fieldsOf({ message, sender }: SentMessage): Record<string, string | number | boolean> {
  if (!('term' in message)) return {};
  const { term } = message;
  switch (message.type) {
    case 'append': {
      const { prevIndex: prevLogIndex, prevTerm: prevLogTerm, commit: leaderCommit } = message;
      const runs = message.entries.map(
        (it) => `${formatRange(it.first, it.last)} of term ${it.term}`,
      );
      const entries = `[${runs.join(', ')}]`;
      return { term, leaderId: sender, prevLogIndex, prevLogTerm, entries, leaderCommit };
    }
    case 'append-reply': {
      const { rejected, index, hintIndex, hintTerm } = message;
      return rejected
        ? { term, success: false, prevLogIndex: index, hintIndex, hintTerm }
        : { term, success: true, matchIndex: index };
    }
    case 'heartbeat':
      return { term, leaderId: sender, leaderCommit: message.commit };
    case 'vote':
    case 'pre-vote': {
      const { lastIndex: lastLogIndex, lastTerm: lastLogTerm } = message;
      return { term, candidateId: sender, lastLogIndex, lastLogTerm };
    }
    case 'vote-reply':
    case 'pre-vote-reply':
      return { term, voteGranted: message.granted };
    case 'snapshot': {
      const { lastIndex: lastIncludedIndex, lastTerm: lastIncludedTerm } = message;
      return { term, leaderId: sender, lastIncludedIndex, lastIncludedTerm };
    }
    case 'heartbeat-reply':
    case 'timeout-now':
    case 'forward':
      return { term };
  }
}

function explainAcceptance({ message, to, sender, receipt }: SentMessage): string {
  switch (message.type) {
    case 'append': {
      const { prevIndex, prevTerm, entries } = message;
      const match =
        prevIndex === 0
          ? `Accepted: ${to} needs no earlier entry`
          : `Accepted: ${to} has entry ${prevIndex} of term ${prevTerm}, so the logs agree up to there`;
      const last = entries.at(-1)?.last;
      if (last === undefined) return `${match}.`;
      const ownLog = receipt?.state?.log ?? [];
      const replaces = entries.some(({ first, term }) => (termAt(ownLog, first) ?? term) !== term);
      return `${match}, and it stores ${formatEntries(prevIndex + 1, last)}${replaces ? ' in place of its own' : ''}.`;
    }
    case 'vote':
      return `Granted: ${to} has voted for no other in term ${message.term}, and the log of ${sender} is at least as up to date as its own.`;
    case 'pre-vote':
      return `Granted: ${to} has no active leader, and the log of ${sender} is at least as up to date as its own.`;
    case 'heartbeat':
      return `Accepted: it tells ${to} that ${sender} leads term ${message.term}.`;
    case 'heartbeat-reply':
      return `It tells ${to} that term ${message.term} has begun.`;
    case 'snapshot':
      return `The leader no longer has the entries that ${to} lacks, so it sends its whole state.`;
    case 'timeout-now':
      return `The leader hands over: ${to} starts an election at once.`;
    case 'forward':
      return 'Only the leader adds entries to the log, so a follower passes writes on to it.';
    default:
      return `It reached ${to}.`;
  }
}

/** Says in one sentence what the receiver did with a request, and why. */
function explainOutcome(flight: SentMessage): string {
  const { message, to, sender, receipt } = flight;
  const { log = [], term, vote, leader } = receipt?.state ?? {};
  const prevIndex = message.type === 'append' ? message.prevIndex : 0;
  if (flight.heldBy === 'pause')
    return `Held: ${to} was paused, and did not read the message then.`;
  switch (receipt?.outcome) {
    case 'accepted':
      return explainAcceptance(flight);
    case 'stale-term':
      return `Rejected: ${to} is already in the later term ${term ?? ''}.`;
    case 'leader-active':
      return leader === to
        ? `Ignored: ${to} is the leader.`
        : `Ignored: ${to} has heard from its leader within the election timeout.`;
    case 'already-voted':
      return `Refused: ${to} has already voted for ${vote === to ? 'itself' : (vote ?? 'another')} in this term.`;
    case 'log-behind':
      return `Refused: the log of ${to} ends with entry ${lastIndexOf(log)} of term ${lastTermOf(log)}, so it is more up to date than that of ${sender}.`;
    case 'missing-entry':
      return `Refused: the log of ${to} ${receipt.state?.log.length === 0 ? 'is empty' : `ends at entry ${lastIndexOf(log)}`}, so it lacks entry ${prevIndex}, and the leader must go further back.`;
    case 'conflicting-entry':
      return `Refused: entry ${prevIndex} of ${to} is from term ${termAt(log, prevIndex) ?? '?'}, unlike the leader’s, so the leader must go further back.`;
    case 'held':
      return 'Held: a breakpoint hides it from the leader, which gets each follower’s last acknowledgment when the write is released.';
    case 'dropped':
      return `Lost: it did not reach ${to}.`;
    case undefined:
      if (receipt !== undefined) return `It reached ${to}.`;
      return flight.isBlocked
        ? `Lost: it did not reach ${to}.`
        : `${to} has not reported whether it arrived.`;
  }
}

/** A reply that arrived is explained by the decision that it reports. */
export function explain(flight: SentMessage): string {
  const { request, receipt } = flight;
  if (flight.sender === clientName || flight.to === clientName) return '';
  const isDecided = request?.receipt?.outcome !== undefined && receipt?.outcome === 'accepted';
  return explainOutcome(isDecided ? request : flight);
}

export const messageCaption = (flight: SentMessage): Caption => ({
  headline: `${titles[flight.message.type]} from ${flight.sender} to ${flight.to}`,
  description: explain(flight),
  panel: largePanel(
    ...Object.entries(fieldsOf(flight)).map(([name, value]) => plain(`${name}: ${String(value)}`)),
  ),
});
