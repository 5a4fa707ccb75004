// The one sentence above the picture: the most important outcome of the last command.
import { inflect } from '../../../runtime/text/pluralize.js';
import type { Delivery, LabEvent, LabMember, MemberState } from '../../lab/lab-state.js';
import type { Lab } from '../../lab/lab.js';
import { findConflict, formatEntries } from '../view-model/raft-log.js';
import { describeCommand, narrate } from './narration.js';

export interface LabCaption {
  readonly text: string;
  /** Set if only time and heartbeats have passed. A play does not linger on such a caption. */
  readonly isRoutine: boolean;
}

interface Outcome {
  readonly command: string;
  readonly events: readonly LabEvent[];
  readonly members: readonly LabMember[];
}

type Change = LabEvent & { readonly type: 'changed' };

/** Returns a sentence if the outcome has what the rule describes. */
type Rule = (outcome: Outcome) => string | undefined;

const listFormat = new Intl.ListFormat('en-GB');
const unique = (names: readonly string[]): string[] => [...new Set(names)].sort();
const list = (names: readonly string[]): string => listFormat.format(unique(names));

/** Returns `S1 stores` or `S1 and S2 store`. */
const withVerb = (names: readonly string[], verb: string): string =>
  `${list(names)} ${inflect(unique(names).length, `${verb}s`, verb)}`;

const majorityOf = (members: readonly LabMember[]): number => Math.floor(members.length / 2) + 1;

/** `describe` gets the last change that matches, and the names of all members with such a change. */
const onChange =
  (
    matches: (before: MemberState, after: MemberState) => boolean,
    describe: (change: Change, names: string[]) => string,
  ): Rule =>
  ({ events }) => {
    const changes = events
      .filter((it) => it.type === 'changed')
      .filter(({ before, after }) => matches(before, after));
    const names = changes.map(({ after }) => after.name);
    const last = changes.at(-1);
    return last && describe(last, names);
  };

/** `describe` gets the last delivery that matches, and the receivers of the same request. */
const onRequest =
  (
    matches: (delivery: Delivery) => boolean,
    describe: (delivery: Delivery, receivers: string[]) => string,
  ): Rule =>
  ({ events }) => {
    const deliveries = events.filter((it) => it.type === 'delivered').filter(matches);
    const last = deliveries.at(-1);
    const receivers = deliveries
      .filter((it) => it.sender === last?.sender && it.entry?.index === last.entry?.index)
      .map(({ to }) => to);
    return last && describe(last, receivers);
  };

const isAccepted = ({ receipt }: Delivery): boolean => receipt.outcome === 'accepted';
const isHeartbeat = ({ type }: Delivery['message']): boolean => type.startsWith('heartbeat');

const describeStop: Rule = ({ events }) =>
  events.filter(({ type }) => type === 'stopped').flatMap(narrate)[0]?.text;

const describeAction: Rule = ({ command, members }) => {
  const [verb = '', id] = command.split(' ');
  const member = members.find((it) => String(it.id) === id);
  const entry = member?.entries.at(-1);
  if (verb === 'write' && member && entry)
    return `A client sends ${member.name} the write ${entry.content}, which it adds to its log as entry ${entry.index}.`;
  return ['crash', 'restart', 'separate', 'rejoin', 'heal', 'rule'].includes(verb)
    ? describeCommand(command)[0]
    : undefined;
};

const changeRules: readonly Rule[] = [
  onChange(
    (before, after) => before.role !== 'leader' && after.role === 'leader',
    ({ after }) =>
      `More than half of the members have voted for ${after.name}, so it is the leader of term ${after.term}.`,
  ),
  onChange(
    (before, after) => findConflict(before.log, after.log) !== Infinity,
    (_, names) => `${withVerb(names, 'delete')} the entries that differ from the leader’s log.`,
  ),
  onChange(
    (before, after) => before.role === 'leader' && after.role !== 'leader',
    ({ before, after }) =>
      after.term > before.term
        ? `${after.name} learns of the later term ${after.term}, so it stops leading and becomes a follower.`
        : `${after.name} stops leading, because no majority has answered it for too long.`,
  ),
  onChange(
    (before, after) => after.role === 'leader' && after.commit > before.commit,
    ({ before, after }) =>
      `A majority has stored ${formatEntries(before.commit + 1, after.commit)}, so ${after.name} commits ${inflect(after.commit - before.commit, 'it: it is', 'them: they are')} final.`,
  ),
  onChange(
    (before, after) => after.majorityIndex > Math.max(after.commit, before.majorityIndex),
    ({ after }) =>
      `A majority has entry ${after.majorityIndex}, but ${after.name} does not commit it, because it is of an earlier term.`,
  ),
  onChange(
    (before, after) => after.role === 'candidate' && after.term > before.term,
    ({ after }) =>
      `${after.name} becomes a candidate for leader: it starts term ${after.term}, votes for itself, and asks the others for their votes.`,
  ),
  onChange(
    (before, after) => after.role === 'pre-candidate' && before.role !== after.role,
    (_, names) =>
      names.length === 1
        ? `The timer of ${list(names)} runs out, so it becomes a pre-candidate: it asks whether the others would vote for it.`
        : `The timers of ${list(names)} run out together, so each asks whether the others would vote for it.`,
  ),
];

const requestRules: readonly Rule[] = [
  onRequest(
    (it) => it.message.type === 'vote' && isAccepted(it),
    ({ sender, message }, voters) =>
      `${withVerb(voters, 'vote')} for ${sender}, and can vote for no other member in term ${message.term}.`,
  ),
  onRequest(
    (it) => it.message.type === 'pre-vote' && isAccepted(it),
    ({ sender }, voters) =>
      `${withVerb(voters, 'hear')} from no leader either, and would vote for ${sender}.`,
  ),
  onRequest(
    ({ message }) => message.type === 'vote' || message.type === 'pre-vote',
    ({ sender }, voters) => `${list(voters)} will not vote for ${sender}.`,
  ),
  onRequest(
    (it) => it.entry !== undefined && isAccepted(it),
    ({ sender, entry }, followers) =>
      `${withVerb(followers, 'store')} entry ${entry?.index} (${entry?.content}), and ${inflect(unique(followers).length, 'confirms', 'confirm')} that to ${sender}.`,
  ),
  onRequest(
    ({ receipt }) => receipt.outcome === 'missing-entry' || receipt.outcome === 'conflicting-entry',
    ({ sender }, followers) =>
      `${withVerb(followers, 'lack')} an earlier entry of ${sender}, which must go further back in its log.`,
  ),
  onChange(
    (before, after) => after.commit > before.commit,
    (_, names) => `${withVerb(names, 'learn')} what the leader has committed.`,
  ),
  onRequest(
    (it) => it.message.type === 'append' && isAccepted(it),
    ({ sender }, followers) => `${withVerb(followers, 'tell')} ${sender} how far their logs match.`,
  ),
  onRequest(
    ({ receipt }) => receipt.outcome === 'stale-term',
    ({ sender }, names) =>
      `${withVerb(names, 'reject')} a message of ${sender}, because it is from an earlier term.`,
  ),
];

const describeReply: Rule = ({ events, members }) => {
  const reply = events
    .filter((it) => it.type === 'delivered')
    .findLast(({ message }) => !isHeartbeat(message));
  const member = members.find(({ name }) => name === reply?.to);
  if (reply === undefined || member === undefined) return undefined;
  const { name, role, voteCount, entries, commit, progress } = member;
  const majority = majorityOf(members);
  if (role === 'candidate')
    return `${name} has ${voteCount} of the ${majority} votes that it needs to lead.`;
  if (role === 'pre-candidate')
    return `${name} starts an election only when ${majority} members, including itself, would vote for it.`;
  if (reply.message.type !== 'append-reply' || role !== 'leader')
    return role === 'leader'
      ? `A late reply reaches ${name}, which already leads.`
      : `The replies do not make ${name} the leader.`;
  if (commit === entries.length) return `${name} notes how much of its log each follower has.`;
  const copies = 1 + progress.filter(({ match }) => match === entries.length).length;
  return `${name} cannot commit entry ${entries.length} yet: it knows of only ${copies} of the ${majority} copies that it needs.`;
};

const describeLoss: Rule = ({ events }) => {
  const receiversOf = (cause: LabEvent['type']): string[] =>
    events.flatMap((it) =>
      it.type === cause && 'message' in it && (cause === 'dropped' || !isHeartbeat(it.message))
        ? [it.to]
        : [],
    );
  const dropped = receiversOf('dropped');
  const lost = [...receiversOf('partitioned'), ...receiversOf('unreachable')];
  if (dropped.length > 0)
    return `The network drops ${inflect(dropped.length, 'a message', 'messages')} to ${list(dropped)}.`;
  return lost.length > 0
    ? `${inflect(lost.length, 'A message', 'Messages')} cannot reach ${list(lost)}.`
    : undefined;
};

/** In order of importance. */
const rules = [
  describeStop,
  describeAction,
  ...changeRules,
  ...requestRules,
  describeReply,
  describeLoss,
];

/** This stays the same while ticks and heartbeats alternate, so that there is time to read it. */
function describeSituation(members: readonly LabMember[]): string {
  const running = members.filter(({ isRunning }) => isRunning);
  const leaders = running.filter(({ role }) => role === 'leader');
  if (running.length === 0) return 'All members are down.';
  if (leaders.length === 0) return 'There is no leader, so the timers run down as time passes.';
  // A member also accepts the heartbeats of a later term than its own.
  const isReached = ({ isCutOff, term }: LabMember): boolean =>
    leaders.some((leader) => leader.isCutOff === isCutOff && leader.term >= term);
  const unreached = running.filter((it) => !isReached(it)).map(({ name }) => name);
  if (unreached.length > 0)
    return `${withVerb(unreached, 'get')} no heartbeats, so ${inflect(unreached.length, 'its timer runs', 'their timers run')} down.`;
  const names = list(leaders.map(({ name }) => name));
  return leaders.length === 1
    ? `${names} leads, and its regular heartbeats restart the timers of its followers.`
    : `${names} lead different terms, and each sends heartbeats to its followers.`;
}

export function captionOf(lab: Lab): LabCaption {
  const members = lab.listMembers();
  const start = lab.events.findLastIndex(({ type }) => type === 'command');
  const first = lab.events[start];
  if (first?.type !== 'command')
    return { text: 'Time is stopped until you press Play.', isRoutine: true };
  const outcome = { command: first.command, events: lab.events.slice(start), members };
  // This command has many rounds, and its most important event is seldom the last.
  const label = first.command === 'stabilize' ? 'Outcome: ' : '';
  for (const rule of rules) {
    const text = rule(outcome);
    if (text !== undefined) return { text: label + text, isRoutine: false };
  }
  return { text: describeSituation(members), isRoutine: true };
}
