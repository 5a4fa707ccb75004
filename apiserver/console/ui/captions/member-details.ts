// The caption for a selected member: its role and its log progress at the displayed time.
import type { Memory } from '../state/event-store.js';
import { answers, leaderOf, membersAt } from '../view-model/members.js';
import { plain } from './detail-panel.js';
import { duration } from './format.js';
import type { ChosenWords } from './selection.js';

const roles = { leads: 'leads', follows: 'follows', asks: 'asks for votes' } as const;

export function memberWords(memory: Memory, name: string, real: number): ChosenWords {
  const members = membersAt(memory, real);
  const member = members.find((each) => each.name === name);
  if (member === undefined) return { say: name, more: 'Nothing is known of it yet.' };
  const { state, role, term, silenceMs, patienceMs } = member;
  const past = memory.member(name);
  const steps = [
    ['received', past.received],
    ['on its disk', past.saved],
    ['committed', past.committed],
    ['applied', past.applied],
  ] as const;
  const leader = leaderOf(members);
  const does = answers(member) ? (role === undefined ? 'listens' : roles[role]) : `is ${state}`;
  const heard =
    silenceMs > 0
      ? `It has heard no leader for ${duration(silenceMs)}, and asks for votes after ${duration(patienceMs)}.`
      : role === 'leads'
        ? 'The others hear its heartbeat.'
        : `It hears ${leader?.name ?? 'nobody'}.`;
  return {
    say: `${name} ${does}.`,
    more: answers(member) ? `Term ${term}. ${heard}` : 'What is on its disk stays there.',
    evidence: {
      size: 'big',
      columns: [
        steps.flatMap(([what, entries]) => {
          const last = entries.valueAt(real);
          return last === undefined ? [] : [plain(`entry ${last}  ${what}`)];
        }),
      ],
    },
  };
}
