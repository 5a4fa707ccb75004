// The lab's words for a pending message, and for what a command has caused.
import {
  nameOf,
  type Delivery,
  type LabEvent,
  type LabMessage,
  type MemberState,
} from '../../lab/lab-state.ts';
import { explain, messageCaption } from '../captions/raft-messages.ts';
import { findConflict, formatEntries, lastIndexOf } from '../view-model/raft-log.ts';

type AppendReply = LabMessage['message'] & { readonly type: 'append-reply' };

export interface NarrationLine {
  readonly tone: 'message' | 'change' | 'error';
  readonly text: string;
}

/** The leader next asks about its last entry within both limits of the hint (Raft §5.3). */
function describeHint({ index, hintIndex, hintTerm }: AppendReply): string {
  const lastPossibleMatch = Math.min(hintIndex, index - 1);
  return lastPossibleMatch === 0
    ? 'Go back to the start of the log.'
    : `Go back to entry ${lastPossibleMatch} or earlier, and to term ${hintTerm} or earlier.`;
}

/** Says what a message carries, in the words of its sender. */
export function describeContent({ message, entry }: LabMessage): string {
  switch (message.type) {
    case 'append': {
      const previous = `entry ${message.prevIndex} of term ${message.prevTerm}`;
      const commit = message.commit > 0 ? ` Committed up to ${message.commit}.` : '';
      if (entry === undefined)
        return message.prevIndex === 0
          ? 'May I send entry 1?'
          : `Do you have ${previous}?${commit}`;
      const condition = message.prevIndex === 0 ? '' : ` if you have ${previous}`;
      return `Store entry ${entry.index} of term ${entry.term} (${entry.content})${condition}.${commit}`;
    }
    case 'append-reply':
      if (message.index === 0) return 'You may send entry 1.';
      return message.rejected
        ? `I lack your entry ${message.index}. ${describeHint(message)}`
        : `My log matches yours up to entry ${message.index}.`;
    case 'vote':
    case 'pre-vote': {
      const { type, term, lastIndex, lastTerm } = message;
      const log = lastIndex === 0 ? 'is empty' : `ends with entry ${lastIndex} of term ${lastTerm}`;
      return `${type === 'vote' ? 'Will' : 'Would'} you vote for me in term ${term}? My log ${log}.`;
    }
    case 'vote-reply':
      return `I ${message.granted ? 'vote' : 'do not vote'} for you in term ${message.term}.`;
    case 'pre-vote-reply':
      return `I ${message.granted ? 'would' : 'would not'} vote for you.`;
    case 'heartbeat':
      return `I lead term ${message.term}.${message.commit > 0 ? ` Committed up to ${message.commit}.` : ''}`;
    default:
      return `I am up, and in term ${message.term}.`;
  }
}

/** The Raft view explains a reply by its request. Here, its delivery has an effect of its own. */
function explainDelivery(delivery: Delivery): string {
  const { message, sender, to, receipt } = delivery;
  const { role, term } = receipt.state;
  if (!message.type.endsWith('-reply') || receipt.outcome !== 'accepted') return explain(delivery);
  // A granted pre-vote has the term of an election that has not begun.
  const isProspective = message.type === 'pre-vote-reply' && message.granted;
  if (message.term > term && !isProspective)
    return `${to} learns of the later term ${message.term}.`;
  if ('granted' in message) {
    const isCounting = role === (message.type === 'vote-reply' ? 'candidate' : 'pre-candidate');
    if (!isCounting) return `Ignored: ${to} has stopped counting.`;
    return `${to} counts a ${message.granted ? 'yes' : 'no'}.`;
  }
  if (role !== 'leader') return `Ignored: ${to} is not the leader.`;
  if (message.type !== 'append-reply' || message.index === 0)
    return `${to} learns that ${sender} is up.`;
  return message.rejected
    ? `${to} learns that ${sender} lacked its entry ${message.index}.`
    : `${to} learns that their logs match up to entry ${message.index}.`;
}

function describeRole(before: MemberState, { name, role, term }: MemberState): string {
  switch (role) {
    case 'leader':
      return `${name} has a majority of the votes, and leads term ${term}.`;
    case 'candidate':
      return `${name} becomes a candidate in term ${term}, and votes for itself.`;
    case 'pre-candidate':
      return `${name} times out, and asks whether it could win term ${term + 1}.`;
    case 'follower':
      return before.role === 'leader' && before.term === term
        ? `${name} stops leading, because no majority has answered it for an election timeout.`
        : `${name} becomes a follower in term ${term}.`;
  }
}

function describeChange(before: MemberState, after: MemberState): string[] {
  const { name, role, term, log, commit, majorityIndex } = after;
  const texts: string[] = [];
  if (role !== before.role || (role === 'candidate' && term !== before.term))
    texts.push(describeRole(before, after));
  if (role === 'leader' && lastIndexOf(log) > lastIndexOf(before.log))
    texts.push(`${name} appends entry ${lastIndexOf(log)} to its log.`);
  const conflict = findConflict(before.log, log);
  if (conflict !== Infinity)
    texts.push(`${name} deletes its own ${formatEntries(conflict, lastIndexOf(before.log))}.`);
  if (commit > before.commit) {
    const verb = role === 'leader' ? 'commits' : 'learns of the commit,';
    texts.push(`${name} ${verb} and applies ${formatEntries(before.commit + 1, commit)}.`);
  }
  if (majorityIndex > Math.max(commit, before.majorityIndex))
    texts.push(
      `${name} knows that a majority has entry ${majorityIndex}, but does not commit it, because it is not of the current term ${term}.`,
    );
  return texts;
}

/** A command that delivers or drops has no text, because each of its messages has one. */
export function describeCommand(command: string): string[] {
  const [verb = '', argument = ''] = command.split(' ');
  const name = nameOf(argument);
  const text = {
    timeout: `${name} times out.`,
    heartbeat: `The next heartbeat of ${name} is due.`,
    write: `A client sends ${name} a write.`,
    crash: `${name} crashes, but its log, term and vote stay on its disk.`,
    restart: `${name} restarts as a follower, and may have to learn again what is committed.`,
    separate: `${name} is cut off by a partition, which no message can cross.`,
    rejoin: `${name} is no longer cut off.`,
    heal: 'The partition ends, so all members can reach each other again.',
    tick: 'One tick of time passes.',
    wait: 'Time passes until a timer runs out or a heartbeat is due.',
    rule: `The current-term rule is ${argument}.`,
  }[verb];
  return text === undefined ? [] : [text];
}

export const describeStop = (name: string): string =>
  `${name} stops with an error, because a message shows that the leader’s log lacks a committed entry`;

const aboutMessage = (message: LabMessage, outcome: string): NarrationLine[] => [
  { tone: 'message', text: `${messageCaption(message).headline}. ${outcome}` },
];

const toChange = (text: string): NarrationLine => ({ tone: 'change', text });

export function narrate(event: LabEvent): NarrationLine[] {
  switch (event.type) {
    case 'command':
      return describeCommand(event.command).map(toChange);
    case 'changed':
      return describeChange(event.before, event.after).map(toChange);
    case 'delivered':
      return aboutMessage(event, explainDelivery(event));
    case 'dropped':
      return aboutMessage(event, 'Dropped.');
    case 'unreachable':
      return aboutMessage(event, `Lost: ${event.to} is down.`);
    case 'partitioned':
      return aboutMessage(event, `Lost: ${event.to} is on the other side of the partition.`);
    case 'stopped':
      return [{ tone: 'error', text: `${describeStop(event.name)}.` }];
  }
}
