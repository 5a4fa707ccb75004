// The one sentence above the picture. It is a pure function of an action and of the states before
// and after it, so it cannot report a moment in between that the picture no longer shows.
import { inflect } from '../../../runtime/text/pluralize.ts';
import type { LabEntry, LabMember, LabState, PendingMessage } from '../../lab/lab-state.ts';
import { findConflict, formatEntries } from '../view-model/raft-log.ts';
import { canArrive } from './message-dot.ts';
import { describeCommand, describeStop } from './narration.ts';

export interface LabCaption {
  readonly text: string;
  /** Set if only time and heartbeats have passed. A play does not linger on such a caption. */
  readonly isRoutine: boolean;
}

/** A member after the action, together with its earlier state. */
type Member = LabMember & { readonly was: LabMember };

interface Outcome {
  readonly commands: readonly string[];
  readonly members: readonly Member[];
  /** The members that are up after the action. */
  readonly running: readonly Member[];
  readonly majority: number;
  readonly pending: readonly PendingMessage[];
  /** The pending messages that the action has added. */
  readonly sent: readonly PendingMessage[];
  /** The messages that were pending before the action, and are no longer. */
  readonly gone: readonly PendingMessage[];
  /** Those of them that have reached their receivers, if the action is one round of delivery. */
  readonly received: readonly PendingMessage[];
}

/** Returns a sentence without its period, or the empty string if the rule does not apply. */
type Rule = (outcome: Outcome) => string;

const listFormat = new Intl.ListFormat('en-GB');
const unique = (names: readonly string[]): string[] => [...new Set(names)].sort();
const list = (names: readonly string[]): string => listFormat.format(unique(names));
const namesOf = (members: readonly LabMember[]): string[] => members.map(({ name }) => name);
const sendersOf = (messages: readonly PendingMessage[]): string[] =>
  messages.map((it) => it.sender);
const receiversOf = (messages: readonly PendingMessage[]): string[] => messages.map((it) => it.to);

/** Returns `S1 stores` or `S1 and S2 store`. */
const withVerb = (names: readonly string[], verb: string): string =>
  `${list(names)} ${inflect(unique(names).length, `${verb}s`, verb)}`;

const nameEntry = ({ index, content }: LabEntry): string => `entry ${index} (${content})`;

/** A single entry is named with its content, because other logs can have another at its index. */
function nameEntries({ entries }: LabMember, first: number, last = first): string {
  const entry = entries[first - 1];
  return entry && first === last ? nameEntry(entry) : formatEntries(first, last);
}

/** Describes each group of items with the same key in a clause of its own. */
function clauses<T>(
  items: readonly T[],
  keyOf: (item: T) => unknown,
  describe: (first: T, group: readonly T[]) => string,
): string {
  const groups = [...Map.groupBy(items, keyOf).values()];
  return groups.flatMap((group) => group.slice(0, 1).map((it) => describe(it, group))).join('; ');
}

/** Describes each item in a clause of its own. */
const each = <T>(items: readonly T[], describe: (item: T) => string): string =>
  items.map(describe).join('; ');

const isType =
  (...types: readonly PendingMessage['message']['type'][]) =>
  ({ message }: PendingMessage): boolean =>
    types.includes(message.type);
const isHeartbeat = isType('heartbeat', 'heartbeat-reply');
const isBallot = isType('vote', 'vote-reply', 'pre-vote', 'pre-vote-reply');
const concerns =
  ({ name }: LabMember) =>
  ({ sender, to }: PendingMessage): boolean =>
    sender === name || to === name;
const leadersOf = ({ running }: Outcome): Member[] => running.filter((it) => it.role === 'leader');

const stops: Rule = ({ members, commands }) =>
  each(
    members.filter(
      (it) => it.was.isRunning && !it.isRunning && !commands.includes(`crash ${it.id}`),
    ),
    ({ name }) => describeStop(name),
  );

const newLeaders: Rule = (outcome) =>
  each(
    leadersOf(outcome).filter(({ was, term }) => was.role !== 'leader' || was.term !== term),
    ({ name, term }) => `${name} has the votes of a majority, so it is the leader of term ${term}`,
  );

const deletions: Rule = ({ running }) => {
  const names = namesOf(running.filter(({ was, log }) => findConflict(was.log, log) !== Infinity));
  if (names.length === 0) return '';
  return `${withVerb(names, 'delete')} the entries that differ from the leader’s log`;
};

const formerLeaders: Rule = ({ running }) =>
  each(
    running.filter(({ was, role }) => was.isRunning && was.role === 'leader' && role !== 'leader'),
    ({ name, term, was }) =>
      term > was.term
        ? `${name} learns of the later term ${term}, so it stops leading`
        : `${name} stops leading, because no majority has answered it for too long`,
  );

const commits: Rule = (outcome) =>
  each(
    leadersOf(outcome).filter(({ was, commit }) => commit > was.commit),
    (it) =>
      `${it.name} commits ${nameEntries(it, it.was.commit + 1, it.commit)}, which a majority has stored`,
  );

const earlierTerms: Rule = (outcome) =>
  each(
    leadersOf(outcome).filter((it) => it.majorityIndex > Math.max(it.commit, it.was.majorityIndex)),
    (it) =>
      `${it.name} knows that a majority has ${nameEntries(it, it.majorityIndex)}, but does not commit it, because it is of an earlier term`,
  );

const describeTally = ({ name, term, voteCount }: Member, majority: number): string =>
  `${name} has ${voteCount} of the ${majority} votes that it needs to lead term ${term}`;

/** A follower that has voted for itself was a candidate in the same term. */
const lostElections: Rule = ({ running }) =>
  each(
    running.filter(
      ({ name, role, term, vote, was }) =>
        was.isRunning &&
        role === 'follower' &&
        vote === name &&
        (was.role === 'candidate' || was.term < term),
    ),
    ({ name, term }) => `${name} has lost the election of term ${term}, so it is a follower again`,
  );

/** These candidates have not won, and wait for no more replies. */
const stalledElections: Rule = ({ running, pending, gone, majority }) => {
  const isOver = (it: Member): boolean =>
    !pending.filter(isBallot).some(concerns(it)) &&
    (it.term > it.was.term || gone.filter(isBallot).some(concerns(it)));
  const candidates = running.filter((it) => it.role === 'candidate' && isOver(it));
  return each(candidates, (it) => describeTally(it, majority));
};

const newCandidates: Rule = ({ running }) =>
  clauses(
    running.filter(({ role, term, was }) => role === 'candidate' && term > was.term),
    ({ term }) => term,
    ({ name, term }, group) =>
      group.length === 1
        ? `${name} becomes a candidate in term ${term}: it votes for itself, and asks the others for their votes`
        : `${list(namesOf(group))} become candidates in term ${term}: each votes for itself, and asks the others for their votes`,
  );

const newPreCandidates: Rule = ({ running, sent }) => {
  const senders = sendersOf(sent.filter(isType('pre-vote')));
  const names = namesOf(
    running.filter((it) => it.role === 'pre-candidate' && senders.includes(it.name)),
  );
  if (names.length === 0) return '';
  return names.length === 1
    ? `The timer of ${list(names)} runs out, so it becomes a pre-candidate: it asks whether the others would vote for it`
    : `The timers of ${list(names)} run out together, so each asks whether the others would vote for it`;
};

const votes: Rule = ({ running }) => {
  const voters = running.filter(
    ({ name, vote, term, was }) =>
      vote !== undefined && vote !== name && (vote !== was.vote || term !== was.term),
  );
  return clauses(
    voters,
    ({ vote, term }) => `${vote} ${term}`,
    ({ vote, term }, group) => `${withVerb(namesOf(group), 'vote')} for ${vote} in term ${term}`,
  );
};

const isGranted = ({ message }: PendingMessage): boolean => 'granted' in message && message.granted;

const preVotes: Rule = ({ sent }) =>
  clauses(
    sent.filter(isType('pre-vote-reply')).filter(isGranted),
    ({ to }) => to,
    ({ to }, replies) => `${list(sendersOf(replies))} would vote for ${to}`,
  );

const refusals: Rule = ({ received, sent }) => {
  const isRefused = ({ sender, to }: PendingMessage): boolean =>
    !sent.some((reply) => isGranted(reply) && reply.sender === to && reply.to === sender);
  return clauses(
    received.filter(isType('vote', 'pre-vote')).filter(isRefused),
    ({ sender }) => sender,
    ({ sender }, requests) =>
      `${withVerb(receiversOf(requests), 'refuse')} the request of ${sender} for a vote`,
  );
};

/** These leaders have an uncommitted entry, and wait for no more replies. */
const uncommittedEntries: Rule = (outcome) => {
  const { members, pending, gone, majority } = outcome;
  const isStuck = (it: Member): boolean =>
    it.commit < it.entries.length &&
    !pending.some(concerns(it)) &&
    (it.entries.length > it.was.entries.length ||
      gone.filter(isType('append', 'append-reply')).some(concerns(it)));
  return each(leadersOf(outcome).filter(isStuck), (leader) => {
    const { name, term } = leader;
    const { length } = leader.entries;
    const holders = namesOf(members.filter(({ entries }) => entries[length - 1]?.term === term));
    const reason =
      holders.length < majority
        ? `only ${list(holders)} ${inflect(holders.length, 'has', 'have')} it, and a majority is ${majority}`
        : 'a majority has it, but too few have confirmed that';
    return `${name} cannot commit ${nameEntries(leader, length)} yet: ${reason}`;
  });
};

const newEntries: Rule = ({ running }) =>
  clauses(
    running.flatMap(({ name, role, entries, was }) =>
      entries
        .slice(was.entries.length)
        .slice(-1)
        .map((entry) => ({ name, role, ...entry, first: was.entries.length + 1 })),
    ),
    ({ role, first, index, term }) => [role === 'leader', first, index, term].join(),
    ({ name, role, first, index, content }, group) => {
      if (role === 'leader')
        return `${name} adds a client’s write ${content} to its log as entry ${index}`;
      const entries = first === index ? `entry ${index} (${content})` : formatEntries(first, index);
      return `${withVerb(
        group.map((it) => it.name),
        'store',
      )} ${entries}`;
    },
  );

const isRejection = ({ message }: PendingMessage): boolean =>
  message.type === 'append-reply' && message.rejected && message.index > 0;

const missingEntries: Rule = ({ sent }) =>
  clauses(
    sent.filter(isRejection),
    ({ to }) => to,
    ({ to }, replies) =>
      `${withVerb(sendersOf(replies), 'lack')} an earlier entry of ${to}, which must go further back in its log`,
  );

const learnedCommits: Rule = ({ running }) =>
  clauses(
    running.filter(({ commit, was }) => was.isRunning && commit > was.commit),
    (it) => nameEntries(it, it.commit),
    (it, group) =>
      `${withVerb(namesOf(group), 'learn')} that ${nameEntries(it, it.commit)} is committed`,
  );

const staleMessages: Rule = ({ received, members }) => {
  const isStale = ({ to, message }: PendingMessage): boolean =>
    members.some(({ name, was }) => name === to && message.term < was.term);
  return clauses(
    received.filter(isType('append', 'heartbeat')).filter(isStale),
    ({ sender }) => sender,
    ({ sender }, messages) =>
      `${withVerb(receiversOf(messages), 'reject')} a message of ${sender}, because it is from an earlier term`,
  );
};

const newFollowers: Rule = ({ running }) =>
  clauses(
    running.filter(
      ({ role, term, was }) =>
        was.isRunning && role === 'follower' && (was.role !== role || was.term < term),
    ),
    ({ term }) => term,
    ({ term }, group) =>
      `${list(namesOf(group))} ${inflect(group.length, 'is now a follower', 'are now followers')} in term ${term}`,
  );

const confirmations: Rule = (outcome) =>
  each(
    leadersOf(outcome).flatMap((leader) => {
      const { name, progress, was } = leader;
      const advanced = progress.filter(({ match }, n) => match > (was.progress[n]?.match ?? 0));
      return [...Map.groupBy(advanced, ({ match }) => match)].map(([match, group]) => ({
        name,
        entry: nameEntries(leader, match),
        followers: group.map(({ member }) => member),
      }));
    }),
    ({ name, entry, followers }) =>
      `${name} learns that ${list(followers)} ${inflect(followers.length, 'has', 'have')} ${entry}`,
  );

const appends: Rule = ({ sent }) =>
  clauses(
    sent.filter(isType('append')),
    ({ sender, entry }) => `${sender} ${entry?.index}`,
    ({ sender, entry }, messages) =>
      entry === undefined
        ? `${sender} asks ${list(receiversOf(messages))} how far their logs match`
        : `${sender} sends ${nameEntry(entry)} to ${list(receiversOf(messages))}`,
  );

const appendReplies: Rule = ({ sent }) =>
  clauses(
    sent.filter(isType('append-reply')),
    ({ to }) => to,
    ({ to }, replies) => `${withVerb(sendersOf(replies), 'tell')} ${to} how far their logs match`,
  );

const faults: Rule = ({ commands: [command = '', ...others] }) =>
  others.length === 0 && /^(?:crash|restart|separate|rejoin|heal|rule)/.test(command)
    ? describeCommand(command).join('').slice(0, -1)
    : '';

const countedReplies: Rule = ({ running, gone, received, commands, majority }) => {
  const ballots = (commands[0] === 'stabilize' ? gone : received).filter(isBallot);
  const counting = running.filter(({ role }) => role.endsWith('candidate'));
  return each(
    counting.filter((it) => ballots.some(concerns(it))),
    (it) =>
      it.role === 'candidate'
        ? describeTally(it, majority)
        : `${it.name} starts an election only when ${majority} members, including itself, would vote for it`,
  );
};

/** The heartbeats that the passing of time causes are routine, and get no caption of their own. */
const requestedHeartbeats: Rule = ({ commands, sent }) =>
  clauses(
    commands.every((it) => it.startsWith('heartbeat')) ? sent.filter(isType('heartbeat')) : [],
    ({ sender }) => sender,
    ({ sender }, messages) => `${sender} sends a heartbeat to ${list(receiversOf(messages))}`,
  );

const describeMessages = (messages: readonly PendingMessage[]): string =>
  `${inflect(messages.length, 'a message', 'messages')} to ${list(receiversOf(messages))}`;

const drops: Rule = ({ commands, gone }) =>
  commands.every((it) => it.startsWith('drop')) && gone.length > 0
    ? `The network drops ${describeMessages(gone)}`
    : '';

const losses: Rule = ({ gone, members }) => {
  const lost = gone.filter((it) => !isHeartbeat(it) && !canArrive(it, members));
  if (lost.length === 0) return '';
  return `${inflect(lost.length, 'A message', 'Messages')} cannot reach ${list(receiversOf(lost))}`;
};

const lateMessages: Rule = ({ received }) => {
  const late = received.filter((it) => !isHeartbeat(it));
  return late.length === 0 ? '' : `No role, term or log changes with ${describeMessages(late)}`;
};

/** In order of importance: first the results, and then the steps towards them. */
const rules = [
  stops,
  newLeaders,
  deletions,
  formerLeaders,
  commits,
  earlierTerms,
  faults,
  drops,
  lostElections,
  stalledElections,
  newCandidates,
  newPreCandidates,
  votes,
  preVotes,
  refusals,
  uncommittedEntries,
  newEntries,
  missingEntries,
  learnedCommits,
  staleMessages,
  newFollowers,
  confirmations,
  appends,
  appendReplies,
  countedReplies,
  requestedHeartbeats,
  losses,
  lateMessages,
];

/** This stays the same while ticks and heartbeats alternate, so that there is time to read it. */
function describeSituation(outcome: Outcome): string {
  const leaders = leadersOf(outcome);
  const others = outcome.running.filter(({ role }) => role !== 'leader');
  if (outcome.running.length === 0) return 'All members are down';
  if (leaders.length === 0) return 'There is no leader, so the timers run down as time passes';
  // A member also accepts the heartbeats of a later term than its own.
  const reaches = (leader: Member, { isCutOff, term }: Member): boolean =>
    leader.isCutOff === isCutOff && leader.term >= term;
  const unreached = namesOf(others.filter((it) => !leaders.some((leader) => reaches(leader, it))));
  if (unreached.length > 0)
    return `${withVerb(unreached, 'get')} no heartbeats from a current leader, so ${inflect(unreached.length, 'its timer runs', 'their timers run')} down`;
  const arrived = outcome.gone.filter((it) => isHeartbeat(it) && canArrive(it, outcome.members));
  return each(leaders, (leader) => {
    const followers = others.filter((it) => reaches(leader, it));
    // A delivery leaves out the followers whose heartbeat was dropped or is still on its way.
    const served = followers.filter((it) => arrived.filter(concerns(leader)).some(concerns(it)));
    const reached = namesOf(served.length > 0 ? served : followers);
    return reached.length === 0
      ? `${leader.name} leads term ${leader.term}, but its heartbeats reach no follower`
      : `${leader.name} leads term ${leader.term}, and its heartbeats restart the ${inflect(reached.length, 'timer', 'timers')} of ${list(reached)}`;
  });
}

function compare(before: LabState, commands: readonly string[], after: LabState): Outcome {
  const members = after.members.map((it, n) => ({ ...it, was: before.members[n] ?? it }));
  const without = (messages: readonly PendingMessage[], others: readonly PendingMessage[]) => {
    const ids = new Set(others.map(({ id }) => id));
    return messages.filter(({ id }) => !ids.has(id));
  };
  const gone = without(before.messages, after.messages);
  const isOneRound = commands.length === 1 && commands.every((it) => it.startsWith('deliver'));
  return {
    commands,
    members,
    running: members.filter(({ isRunning }) => isRunning),
    majority: Math.floor(members.length / 2) + 1,
    pending: after.messages,
    sent: without(after.messages, before.messages),
    gone,
    received: isOneRound ? gone.filter((it) => canArrive(it, members)) : [],
  };
}

/** @param commands One command of the student, or all commands of a step. */
export function captionOf(
  before: LabState,
  commands: readonly string[],
  after: LabState,
): LabCaption {
  const outcome = compare(before, commands, after);
  for (const rule of rules) {
    const text = rule(outcome);
    if (text !== '') return { text: `${text}.`, isRoutine: false };
  }
  return { text: `${describeSituation(outcome)}.`, isRoutine: true };
}
