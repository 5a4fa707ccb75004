// The caption for a selected member: its role and its log progress at the displayed time.
import type { EventStore } from '../state/event-store.js';
import { isResponsive, leaderOf, membersAt } from '../view-model/members.js';
import { plain } from './detail-panel.js';
import { formatDuration } from './format.js';
import type { SelectionCaption } from './selection.js';

const roles = { leads: 'leads', follows: 'follows', asks: 'asks for votes' } as const;

export function memberCaption(
  eventStore: EventStore,
  name: string,
  real: number,
): SelectionCaption {
  const members = membersAt(eventStore, real);
  const member = members.find((each) => each.name === name);
  if (member === undefined) return { say: name, more: 'Nothing is known of it yet.' };
  const { state, role, term, silenceMs, patienceMs } = member;
  const record = eventStore.member(name);
  const steps = [
    ['received', record.received],
    ['on its disk', record.saved],
    ['committed', record.committed],
    ['applied', record.applied],
  ] as const;
  const leader = leaderOf(members);
  const status = isResponsive(member)
    ? role === undefined
      ? 'listens'
      : roles[role]
    : `is ${state}`;
  const heartbeatNote =
    silenceMs > 0
      ? `It has heard no leader for ${formatDuration(silenceMs)}, and asks for votes after ${formatDuration(patienceMs)}.`
      : role === 'leads'
        ? 'The others hear its heartbeat.'
        : `It hears ${leader?.name ?? 'nobody'}.`;
  return {
    say: `${name} ${status}.`,
    more: isResponsive(member)
      ? `Term ${term}. ${heartbeatNote}`
      : 'What is on its disk stays there.',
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
