// Captions for member events (faults, elections and recovery) and for high load.
import { big, dim, plain } from './detail-panel.js';
import { answers, majorityOf } from '../view-model/members.js';
import { numberWord, plus, startsSentence } from './format.js';
import type { OtherSentence, Told } from './types.js';

const stateOf = ({ members, beat }: Told): string =>
  members.find(({ name }) => name === beat.member)?.state ?? 'runs';

/** Returns true if the member was the leader when the event happened. */
function ledBefore({ memory, beat }: Told): boolean {
  const pulses = memory.member(beat.member ?? '').pulses;
  return pulses.findLast(({ at }) => at <= beat.at)?.role === 'leads';
}

const left = ({ members }: Told): string => {
  const alive = members.filter(answers).length;
  const isEnough = alive >= majorityOf(members.length);
  const rest = `${startsSentence(numberWord(alive))} of ${numberWord(members.length)} ${alive === 1 ? 'is' : 'are'} left`;
  return isEnough ? `${rest}, and that is a majority.` : `${rest}: too few to write anything.`;
};

const log = ({ members }: Told) => {
  const last = Math.max(...members.map(({ saved }) => saved));
  return big(
    ...members.map((member) => {
      const behind = last - member.saved;
      const state = answers(member)
        ? behind > 0
          ? `${plus(behind, 'entry', 'entries')} behind`
          : ''
        : member.state;
      const text = `${member.name}: entry ${member.saved}${state === '' ? '' : `, ${state}`}`;
      return answers(member) ? plain(text) : dim(text);
    }),
  );
};

export const memberSentences: readonly OtherSentence[] = [
  {
    scene: 'fault',
    when: (told) => stateOf(told) === 'gone' && ledBefore(told),
    say: () => 'The leader dies.',
    more: (told) =>
      `${told.beat.member ?? ''} stops in the middle of its work. What is on its disk stays there.\n${left(told)}`,
    evidence: log,
  },
  {
    scene: 'fault',
    when: (told) => stateOf(told) === 'gone',
    say: ({ beat }) => `${beat.member ?? 'A member'} dies.`,
    more: (told) => `The leader goes on without it. ${left(told)}`,
    evidence: log,
  },
  {
    scene: 'fault',
    when: (told) => stateOf(told) === 'slow disk',
    say: ({ beat }) => `The disk of ${beat.member ?? 'a member'} is slow now.`,
    more: () => 'A write waits for the fastest majority, not for the slowest disk.',
    evidence: log,
  },
  {
    scene: 'fault',
    when: (told) => stateOf(told) === 'cut off',
    say: ({ beat }) => `${beat.member ?? 'A member'} is cut off.`,
    more: (told) => `It runs, but hears nobody and reaches nobody. ${left(told)}`,
    evidence: log,
  },
  {
    scene: 'fault',
    say: ({ beat }) => `${beat.member ?? 'A member'} stands still.`,
    more: (told) =>
      `It is there, and does nothing: the others cannot tell that from death. ${left(told)}`,
    evidence: log,
  },
  {
    scene: 'silence',
    say: () => 'The others hear no leader.',
    more: () =>
      'Each waits for a heartbeat, and a little longer than the other. Who runs out of patience first asks for votes.',
    evidence: log,
  },
  {
    scene: 'vote',
    say: ({ beat }) => `${beat.member ?? 'A member'} asks for votes.`,
    more: ({ members }) =>
      `It needs ${numberWord(majorityOf(members.length))} of ${numberWord(members.length)}, its own included. Each member gives one in a term.`,
    evidence: log,
  },
  {
    scene: 'leads',
    say: ({ beat }) => `${beat.member ?? 'A member'} leads now.`,
    more: ({ members, beat }) => {
      const term = members.find(({ name }) => name === beat.member)?.term ?? 0;
      return `More than half have voted for it: term ${term} begins. What waited goes on.`;
    },
    evidence: log,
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
    evidence: log,
  },
  {
    scene: 'caught up',
    when: ({ members }) => !members.every(answers),
    say: ({ beat }) => `${beat.member ?? 'A member'} has caught up.`,
    more: () => 'It has every entry that was written without it.',
    evidence: log,
  },
  {
    scene: 'caught up',
    say: ({ members }) =>
      members.length === 3 ? 'All three tell the same story.' : 'All tell the same story.',
    more: () => 'Pull the lines to the right to go back to any moment of it.',
    evidence: log,
  },
  {
    scene: 'busy',
    say: ({ picture: { stream } }) =>
      stream
        ? `${stream.perSecond.toLocaleString('en')} requests a second.`
        : 'More happened than an eye can follow.',
    more: ({ picture: { stream } }) =>
      stream
        ? `${stream.writesPerSecond.toLocaleString('en')} of them write. They are a stream now, and columns get narrow. Stop anywhere to look closer.`
        : 'Columns got narrow meanwhile. Pull them to the right to look closer.',
  },
];
