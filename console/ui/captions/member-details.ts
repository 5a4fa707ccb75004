// The caption for a selected member: its role and its log progress at the displayed time.
import type { EventStore } from '../state/event-store.js';
import { isResponsive, leaderOf, membersAt } from '../view-model/members.js';
import { plain } from './detail-panel.js';
import { formatDuration } from './format.js';
import type { SelectionCaption } from './selection.js';

const roles = {
  leader: 'is the leader',
  follower: 'is a follower',
  candidate: 'is a candidate',
} as const;

export function memberCaption(
  eventStore: EventStore,
  name: string,
  realTime: number,
): SelectionCaption {
  const members = membersAt(eventStore, realTime);
  const member = members.find((each) => each.name === name);
  if (member === undefined)
    return { headline: name, description: 'This member has not reported its status yet.' };
  const { state, role, term, silenceMs, electionTimeoutMs } = member;
  const record = eventStore.member(name);
  const steps = [
    ['received', record.received],
    ['on disk', record.saved],
    ['committed', record.committed],
    ['applied', record.applied],
  ] as const;
  const leader = leaderOf(members);
  const status = isResponsive(member)
    ? role === undefined
      ? 'is running'
      : roles[role]
    : `is ${state}`;
  const heartbeatNote =
    silenceMs > 0
      ? `No heartbeat for ${formatDuration(silenceMs)}. Its election timeout is ${formatDuration(electionTimeoutMs)}.`
      : role === 'leader'
        ? 'It sends heartbeats to the followers.'
        : leader
          ? `The leader is ${leader.name}.`
          : 'There is no leader.';
  return {
    headline: `${name} ${status}.`,
    description: isResponsive(member)
      ? `Term ${term}. ${heartbeatNote}`
      : 'It keeps the log entries on its disk.',
    panel: {
      size: 'big',
      columns: [
        steps.flatMap(([label, entries]) => {
          const last = entries.valueAt(realTime);
          return last === undefined ? [] : [plain(`entry ${last}  ${label}`)];
        }),
      ],
    },
  };
}
