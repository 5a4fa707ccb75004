// Captions for events that belong to no request: faults, elections, maintenance and high load.
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import type { StorageAction } from '../../events.ts';
import type { Frame } from '../view-model/frame.ts';
import type { EventStore } from '../state/event-store.ts';
import type { CaptionCue, Scene } from '../playback/schedule.ts';
import {
  dim,
  errorLine,
  largePanel,
  plain,
  type Caption,
  type DetailPanel,
} from './detail-panel.ts';
import {
  describeAvailability,
  describeMembership,
  hasQuorum,
  isResponsive,
  countVoters,
  quorumSize,
  type MemberView,
} from '../view-model/members.ts';
import { numberWord, pluralize } from './format.ts';
import { memberStateAt } from '../state/records.ts';
import { latestAt } from '../state/monotonic-series.ts';

interface MemberContext extends Frame {
  readonly eventStore: EventStore;
  readonly cue: CaptionCue;
  /** The member that the event is about. */
  readonly name: string;
}

type Captions = Partial<Record<Scene, (context: MemberContext) => Caption>>;

const describeQuorum = (members: readonly MemberView[]): string =>
  `${describeAvailability(members)}${hasQuorum(members) ? ', which is a quorum.' : '. Without a quorum, requests fail.'}`;

/** A follower's disk can be ahead of the leader's, but a leader lacks no entry. */
const lagOf = (members: readonly MemberView[], member: MemberView | undefined): number =>
  member && member.role !== 'leader'
    ? Math.max(...members.map(({ saved }) => saved)) - member.saved
    : 0;

export const logPanel = ({ members }: Frame): DetailPanel =>
  largePanel(
    ...members.map((member) => {
      const [text, lag] = [`${member.name}: entry ${member.saved}`, lagOf(members, member)];
      if (!isResponsive(member))
        return dim(`${text}, ${describeMembership(member) ?? member.state}`);
      return plain(lag > 0 ? `${text}, ${pluralize(lag, 'entry', 'entries')} behind` : text);
    }),
  );

function faultCaption({ eventStore, cue, members, name }: MemberContext): Caption {
  const quorum = describeQuorum(members);
  // The state may have changed again since the event.
  switch (memberStateAt(eventStore.member(name), cue.at)) {
    case 'down':
      return latestAt(eventStore.member(name).raftStatuses, cue.at)?.role === 'leader'
        ? {
            headline: 'The leader is down.',
            description: `${name} has stopped. It keeps the log entries on its disk.\n${quorum}`,
          }
        : { headline: `${name} is down.`, description: quorum };
    case 'slow disk':
      return {
        headline: `${name} has a slow disk.`,
        description: 'A write is committed as soon as the fastest quorum has it on disk.',
      };
    case 'cut off':
      return {
        headline: `${name} is cut off.`,
        description: `A network partition separates it from the other members. ${quorum}`,
      };
    default:
      return {
        headline: `${name} is paused.`,
        description: `To the other members, a paused process looks like a crashed one. ${quorum}`,
      };
  }
}

/** These captions are shown with `logPanel`. */
export const memberCaptions: Captions = {
  fault: faultCaption,
  membership: ({ cue, members }) => ({
    headline: `${cue.change ?? ''}.`,
    description: `The cluster has ${pluralize(countVoters(members), 'voter')}, so a quorum is ${quorumSize(countVoters(members))}.${members.some(({ membership }) => membership === 'learner') ? ' A learner receives the log, but does not count.' : ''}`,
  }),
  links: ({ members }) => {
    const count = members.flatMap(({ cutPeers }) => cutPeers).length / 2;
    return {
      headline:
        count === 0 ? 'All links work again.' : `${pluralize(count, 'link is', 'links are')} cut.`,
      description: `A leader needs links to a quorum: ${numberWord(quorumSize(countVoters(members)))} members, including itself.`,
    };
  },
  'stepped down': ({ name, members }) => ({
    headline: 'The leader has lost quorum and steps down.',
    description: `${name} cannot reach a majority, so it cannot commit anything.${members.some(({ cutPeers }) => cutPeers.length > 0) ? '' : ` ${describeQuorum(members)}`}`,
  }),
  'disk healed': ({ name }) => ({
    headline: `The disk of ${name} is fast again.`,
    description: 'The member was up the whole time. Only its log writes were delayed.',
  }),
  'no heartbeat': () => ({
    headline: 'No heartbeat from a leader.',
    description:
      'Each follower has a randomized election timeout. The first to time out becomes a pre-candidate: it asks whether it could win before it starts an election.',
  }),
  election: ({ name, members }) => ({
    headline: `${name} starts an election.`,
    description: `This candidate needs ${numberWord(quorumSize(countVoters(members)))} of ${numberWord(countVoters(members))} votes, including its own. Each member votes once per term. If no candidate gets enough, that is a split vote, and another election follows.`,
  }),
  elected: ({ name, cue }) => ({
    headline: `${name} is the new leader.`,
    description: `A quorum elected it for term ${String(cue.term)}. Waiting requests can continue.`,
  }),
  recovered: ({ name, members }) => {
    const member = members.find((each) => each.name === name);
    const lag = lagOf(members, member);
    const behind = `, ${numberWord(lag)} ${lag === 1 ? 'entry' : 'entries'} behind`;
    return {
      headline: `${name} recovered${lag === 0 ? '' : behind}.`,
      description: 'The leader replicates any entries that a member is missing.',
    };
  },
  'caught up': ({ name, members }) =>
    members.every(isResponsive)
      ? {
          headline: 'Replication has caught up.',
          description: 'Move the time slider back to review what happened.',
        }
      : {
          headline: `${name} has caught up.`,
          description: 'It has received the log entries that it missed.',
        },
};

const storageHeadlines: Readonly<Record<StorageAction, string>> = {
  space: 'The size of the database',
  'limit-space': 'The quota is lowered.',
  defrag: 'The files are defragmented.',
  disarm: 'The alarm is disarmed.',
  'start-encryption': 'Encryption is on.',
  'stop-encryption': 'Encryption is off.',
};

/** The length of the longest bar, in characters. */
const barLength = 24;

function storageCaption({ cue: { storage } }: MemberContext): Caption {
  const { action = 'space', spaces: [space] = [] } = storage ?? {};
  const headline = storageHeadlines[action];
  if (space === undefined || action === 'start-encryption' || action === 'stop-encryption')
    return {
      headline,
      description: 'This affects later writes of Secrets. No stored value has changed.',
    };
  const { member, quotaBytes, fileBytes, inUseBytes, hasAlarm } = space;
  const bar = (label: string, bytes: number) => {
    const length = Math.ceil((barLength * bytes) / Math.max(quotaBytes, fileBytes));
    return plain(`${label.padEnd(7)}${'█'.repeat(length)} ${formatBytes(bytes)}`);
  };
  return {
    headline,
    description:
      action === 'defrag'
        ? `${member} has rewritten its file without the free pages.`
        : `The quota limits the file of ${member}, including its free space.`,
    panel: largePanel(
      bar('quota', quotaBytes),
      bar('file', fileBytes),
      bar('in use', inUseBytes),
      hasAlarm ? errorLine('alarm NOSPACE') : dim('no alarm'),
    ),
  };
}

export const storeCaptions: Captions = {
  storage: storageCaption,
  'copies read': ({ cue: { copies = [] } }) => ({
    headline:
      new Set(copies.map(({ revision }) => revision)).size > 1
        ? 'The members’ own copies differ.'
        : 'Each running member reads its own copy.',
    description: 'A serializable read asks no other member, so its answer can be stale.',
    panel: largePanel(...copies.map(({ member, summary }) => plain(`${member}: ${summary}`))),
  }),
  compacted: ({ cue }) => ({
    headline: `Compacted at revision ${cue.revision ?? 0}.`,
    description:
      'The store keeps the current value of each key. Older values and deleted keys, now gray, are discarded.',
  }),
  snapshot: ({ cue, name }) => ({
    headline: `Snapshot taken at revision ${cue.revision ?? 0}.`,
    description: `${name} sends a copy of the whole store to the client. Later writes are not in it.`,
  }),
  restored: ({ cue: { restore } }) => ({
    headline: `Restored from ${restore?.fileName ?? 'a snapshot'} at revision ${restore?.snapshotRevision ?? 0}.`,
    description:
      restore?.revision === restore?.snapshotRevision
        ? 'The store continues at that revision, so clients will see later numbers reused for different data. `--bump-revision` prevents that.'
        : `The store continues at revision ${restore?.revision ?? 0}. It skips ahead so that no client sees a revision number reused for different data.`,
  }),
  busy: ({ throughput }) => ({
    headline: throughput
      ? `${throughput.perSecond.toLocaleString('en')} requests per second.`
      : 'Too many requests to show each.',
    description: throughput
      ? `Writes per second: ${throughput.writesPerSecond.toLocaleString('en')}. The timeline is condensed. Pause to inspect it.`
      : 'The timeline was condensed. Drag it to the right to inspect it.',
  }),
};
