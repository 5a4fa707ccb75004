// Captions for member events (faults, elections and recovery) and for high load.
import { big, dim, plain } from './detail-panel.js';
import { isResponsive, quorumSize } from '../view-model/members.js';
import { numberWord, pluralize, sentenceCase, stateLabel } from './format.js';
import type { MemberCaptionTemplate, CaptionContext } from './types.js';

const stateOf = ({ members, beat }: CaptionContext): string =>
  members.find(({ name }) => name === beat.member)?.state ?? 'runs';

/** Returns true if the member was the leader when the event happened. */
function wasLeader({ eventStore, beat }: CaptionContext): boolean {
  const pulses = eventStore.member(beat.member ?? '').pulses;
  return pulses.findLast(({ at }) => at <= beat.at)?.role === 'leads';
}

const describeQuorum = ({ members }: CaptionContext): string => {
  const alive = members.filter(isResponsive).length;
  const hasQuorum = alive >= quorumSize(members.length);
  const rest = `${sentenceCase(numberWord(alive))} of ${numberWord(members.length)} ${alive === 1 ? 'is' : 'are'} available`;
  return hasQuorum ? `${rest}, which is a quorum.` : `${rest}. Without a quorum, writes fail.`;
};

const logPanel = ({ members }: CaptionContext) => {
  const last = Math.max(...members.map(({ saved }) => saved));
  return big(
    ...members.map((member) => {
      const behind = last - member.saved;
      const state = isResponsive(member)
        ? behind > 0
          ? `${pluralize(behind, 'entry', 'entries')} behind`
          : ''
        : stateLabel(member.state);
      const text = `${member.name}: entry ${member.saved}${state === '' ? '' : `, ${state}`}`;
      return isResponsive(member) ? plain(text) : dim(text);
    }),
  );
};

export const memberCaptions: readonly MemberCaptionTemplate[] = [
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'gone' && wasLeader(context),
    say: () => 'The leader is down.',
    more: (context) =>
      `${context.beat.member ?? ''} has stopped. It keeps the log entries on its disk.\n${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'gone',
    say: ({ beat }) => `${beat.member ?? 'A member'} is down.`,
    more: (context) => describeQuorum(context),
    evidence: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'slow disk',
    say: ({ beat }) => `${beat.member ?? 'A member'} has a slow disk.`,
    more: () => 'A write is committed as soon as the fastest quorum has it on disk.',
    evidence: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'cut off',
    say: ({ beat }) => `${beat.member ?? 'A member'} is cut off.`,
    more: (context) =>
      `A network partition separates it from the other members. ${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'fault',
    say: ({ beat }) => `${beat.member ?? 'A member'} is paused.`,
    more: (context) =>
      `To the other members, a paused process looks like a crashed one. ${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'silence',
    say: () => 'No heartbeat from a leader.',
    more: () =>
      'Each follower has a randomized election timeout. The first one to time out starts an election.',
    evidence: logPanel,
  },
  {
    scene: 'vote',
    say: ({ beat }) => `${beat.member ?? 'A member'} starts an election.`,
    more: ({ members }) =>
      `This candidate needs ${numberWord(quorumSize(members.length))} of ${numberWord(members.length)} votes, including its own. Each member votes once per term.`,
    evidence: logPanel,
  },
  {
    scene: 'leads',
    say: ({ beat }) => `${beat.member ?? 'A member'} is the new leader.`,
    more: ({ members, beat }) => {
      const term = members.find(({ name }) => name === beat.member)?.term ?? 0;
      return `A quorum elected it for term ${term}. Waiting requests can continue.`;
    },
    evidence: logPanel,
  },
  {
    scene: 'returns',
    say: ({ beat, members }) => {
      const last = Math.max(...members.map(({ saved }) => saved));
      const own = members.find(({ name }) => name === beat.member)?.saved ?? last;
      const behind =
        last === own
          ? ''
          : `, ${numberWord(last - own)} ${last - own === 1 ? 'entry' : 'entries'} behind`;
      return `${beat.member ?? 'A member'} recovered${behind}.`;
    },
    more: () => 'The leader replicates any entries that a member is missing.',
    evidence: logPanel,
  },
  {
    scene: 'caught up',
    when: ({ members }) => !members.every(isResponsive),
    say: ({ beat }) => `${beat.member ?? 'A member'} has caught up.`,
    more: () => 'It has received the log entries that it missed.',
    evidence: logPanel,
  },
  {
    scene: 'caught up',
    say: () => 'Replication has caught up.',
    more: () => 'Drag the timeline to the right to review what happened.',
    evidence: logPanel,
  },
  {
    scene: 'busy',
    say: ({ frame: { stream } }) =>
      stream
        ? `${stream.perSecond.toLocaleString('en')} requests per second.`
        : 'Too many requests to show each.',
    more: ({ frame: { stream } }) =>
      stream
        ? `Writes per second: ${stream.writesPerSecond.toLocaleString('en')}. The timeline is condensed. Pause to inspect it.`
        : 'The timeline was condensed. Drag it to the right to inspect it.',
  },
];
