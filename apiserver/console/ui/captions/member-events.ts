// Captions for member events (faults, elections and recovery) and for high load.
import { big, dim, plain } from './detail-panel.js';
import { isResponsive, quorumSize } from '../view-model/members.js';
import { numberWord, pluralize, sentenceCase } from './format.js';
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
  const rest = `${sentenceCase(numberWord(alive))} of ${numberWord(members.length)} ${alive === 1 ? 'is' : 'are'} left`;
  return hasQuorum ? `${rest}, and that is a majority.` : `${rest}: too few to write anything.`;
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
        : member.state;
      const text = `${member.name}: entry ${member.saved}${state === '' ? '' : `, ${state}`}`;
      return isResponsive(member) ? plain(text) : dim(text);
    }),
  );
};

export const memberCaptions: readonly MemberCaptionTemplate[] = [
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'gone' && wasLeader(context),
    say: () => 'The leader dies.',
    more: (context) =>
      `${context.beat.member ?? ''} stops in the middle of its work. What is on its disk stays there.\n${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'gone',
    say: ({ beat }) => `${beat.member ?? 'A member'} dies.`,
    more: (context) => `The leader goes on without it. ${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'slow disk',
    say: ({ beat }) => `The disk of ${beat.member ?? 'a member'} is slow now.`,
    more: () => 'A write waits for the fastest majority, not for the slowest disk.',
    evidence: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'cut off',
    say: ({ beat }) => `${beat.member ?? 'A member'} is cut off.`,
    more: (context) => `It runs, but hears nobody and reaches nobody. ${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'fault',
    say: ({ beat }) => `${beat.member ?? 'A member'} stands still.`,
    more: (context) =>
      `It is there, and does nothing: the others cannot tell that from death. ${describeQuorum(context)}`,
    evidence: logPanel,
  },
  {
    scene: 'silence',
    say: () => 'The others hear no leader.',
    more: () =>
      'Each waits for a heartbeat, and a little longer than the other. Who runs out of patience first asks for votes.',
    evidence: logPanel,
  },
  {
    scene: 'vote',
    say: ({ beat }) => `${beat.member ?? 'A member'} asks for votes.`,
    more: ({ members }) =>
      `It needs ${numberWord(quorumSize(members.length))} of ${numberWord(members.length)}, its own included. Each member gives one in a term.`,
    evidence: logPanel,
  },
  {
    scene: 'leads',
    say: ({ beat }) => `${beat.member ?? 'A member'} leads now.`,
    more: ({ members, beat }) => {
      const term = members.find(({ name }) => name === beat.member)?.term ?? 0;
      return `More than half have voted for it: term ${term} begins. What waited goes on.`;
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
      return `${beat.member ?? 'A member'} is back${behind}.`;
    },
    more: () => 'It follows now, and is sent what it missed.',
    evidence: logPanel,
  },
  {
    scene: 'caught up',
    when: ({ members }) => !members.every(isResponsive),
    say: ({ beat }) => `${beat.member ?? 'A member'} has caught up.`,
    more: () => 'It has every entry that was written without it.',
    evidence: logPanel,
  },
  {
    scene: 'caught up',
    say: ({ members }) =>
      members.length === 3 ? 'All three tell the same story.' : 'All tell the same story.',
    more: () => 'Pull the lines to the right to go back to any moment of it.',
    evidence: logPanel,
  },
  {
    scene: 'busy',
    say: ({ frame: { stream } }) =>
      stream
        ? `${stream.perSecond.toLocaleString('en')} requests a second.`
        : 'More happened than an eye can follow.',
    more: ({ frame: { stream } }) =>
      stream
        ? `${stream.writesPerSecond.toLocaleString('en')} of them write. They are a stream now, and columns get narrow. Stop anywhere to look closer.`
        : 'Columns got narrow meanwhile. Pull them to the right to look closer.',
  },
];
