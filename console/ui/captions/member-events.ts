// Captions for events that belong to no request: faults, elections, maintenance and high load.
import { largePanel, dim, plain } from './detail-panel.js';
import { hasQuorum, isResponsive, quorumSize } from '../view-model/members.js';
import { describeAvailability, numberWord, pluralize } from './format.js';
import type { MemberCaptionTemplate, CaptionContext } from './types.js';

/** Returns the member's state when the event happened. It may have changed again since. */
const stateOf = ({ eventStore, cue }: CaptionContext): string =>
  eventStore.member(cue.member ?? '').states.findLast(({ at }) => at <= cue.at)?.state ?? 'running';

/** Returns true if the member was the leader when the event happened. */
function wasLeader({ eventStore, cue }: CaptionContext): boolean {
  const raftStatuses = eventStore.member(cue.member ?? '').raftStatuses;
  return raftStatuses.findLast(({ at }) => at <= cue.at)?.role === 'leader';
}

const describeQuorum = ({ members }: CaptionContext): string =>
  `${describeAvailability(members)}${hasQuorum(members) ? ', which is a quorum.' : '. Without a quorum, requests fail.'}`;

const logPanel = ({ members }: CaptionContext) => {
  const last = Math.max(...members.map(({ saved }) => saved));
  return largePanel(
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
    when: (context) => stateOf(context) === 'down' && wasLeader(context),
    headline: () => 'The leader is down.',
    description: (context) =>
      `${context.cue.member ?? ''} has stopped. It keeps the log entries on its disk.\n${describeQuorum(context)}`,
    panel: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'down',
    headline: ({ cue }) => `${cue.member ?? 'A member'} is down.`,
    description: (context) => describeQuorum(context),
    panel: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'slow disk',
    headline: ({ cue }) => `${cue.member ?? 'A member'} has a slow disk.`,
    description: () => 'A write is committed as soon as the fastest quorum has it on disk.',
    panel: logPanel,
  },
  {
    scene: 'fault',
    when: (context) => stateOf(context) === 'cut off',
    headline: ({ cue }) => `${cue.member ?? 'A member'} is cut off.`,
    description: (context) =>
      `A network partition separates it from the other members. ${describeQuorum(context)}`,
    panel: logPanel,
  },
  {
    scene: 'fault',
    headline: ({ cue }) => `${cue.member ?? 'A member'} is paused.`,
    description: (context) =>
      `To the other members, a paused process looks like a crashed one. ${describeQuorum(context)}`,
    panel: logPanel,
  },
  {
    scene: 'stepped down',
    headline: () => 'The leader has lost quorum and steps down.',
    description: (context) =>
      `${context.cue.member ?? 'It'} cannot reach a majority, so it cannot commit anything. ${describeQuorum(context)}`,
    panel: logPanel,
  },
  {
    scene: 'disk healed',
    headline: ({ cue }) => `The disk of ${cue.member ?? 'a member'} is fast again.`,
    description: () => 'The member was up the whole time. Only its log writes were delayed.',
    panel: logPanel,
  },
  {
    scene: 'no heartbeat',
    headline: () => 'No heartbeat from a leader.',
    description: () =>
      'Each follower has a randomized election timeout. The first one to time out starts an election.',
    panel: logPanel,
  },
  {
    scene: 'election',
    headline: ({ cue }) => `${cue.member ?? 'A member'} starts an election.`,
    description: ({ members }) =>
      `This candidate needs ${numberWord(quorumSize(members.length))} of ${numberWord(members.length)} votes, including its own. Each member votes once per term.`,
    panel: logPanel,
  },
  {
    scene: 'elected',
    headline: ({ cue }) => `${cue.member ?? 'A member'} is the new leader.`,
    description: ({ members, cue }) => {
      const term = members.find(({ name }) => name === cue.member)?.term ?? 0;
      return `A quorum elected it for term ${term}. Waiting requests can continue.`;
    },
    panel: logPanel,
  },
  {
    scene: 'recovered',
    headline: ({ cue, members }) => {
      const last = Math.max(...members.map(({ saved }) => saved));
      const own = members.find(({ name }) => name === cue.member)?.saved ?? last;
      const behind =
        last === own
          ? ''
          : `, ${numberWord(last - own)} ${last - own === 1 ? 'entry' : 'entries'} behind`;
      return `${cue.member ?? 'A member'} recovered${behind}.`;
    },
    description: () => 'The leader replicates any entries that a member is missing.',
    panel: logPanel,
  },
  {
    scene: 'caught up',
    when: ({ members }) => !members.every(isResponsive),
    headline: ({ cue }) => `${cue.member ?? 'A member'} has caught up.`,
    description: () => 'It has received the log entries that it missed.',
    panel: logPanel,
  },
  {
    scene: 'caught up',
    headline: () => 'Replication has caught up.',
    description: () => 'Drag the timeline to the right to review what happened.',
    panel: logPanel,
  },
  {
    scene: 'compacted',
    headline: ({ cue }) => `Compacted at revision ${cue.revision ?? 0}.`,
    description: () =>
      'The store keeps the current value of each key. Older values and deleted keys, now gray, are discarded.',
  },
  {
    scene: 'snapshot',
    headline: ({ cue }) => `Snapshot taken at revision ${cue.revision ?? 0}.`,
    description: ({ cue }) =>
      `${cue.member ?? 'A member'} sends a copy of the whole store to the client. Later writes are not in it.`,
  },
  {
    scene: 'restored',
    headline: ({ cue: { restore } }) =>
      `Restored from ${restore?.fileName ?? 'a snapshot'} at revision ${restore?.snapshotRevision ?? 0}.`,
    description: ({ cue: { restore } }) =>
      `The store continues at revision ${restore?.revision ?? 0}. It skips ahead so that no client sees a revision number reused for different data.`,
  },
  {
    scene: 'busy',
    headline: ({ frame: { throughput } }) =>
      throughput
        ? `${throughput.perSecond.toLocaleString('en')} requests per second.`
        : 'Too many requests to show each.',
    description: ({ frame: { throughput } }) =>
      throughput
        ? `Writes per second: ${throughput.writesPerSecond.toLocaleString('en')}. The timeline is condensed. Pause to inspect it.`
        : 'The timeline was condensed. Drag it to the right to inspect it.',
  },
];
