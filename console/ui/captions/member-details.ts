// The caption of a selected member. Its variables have the names of the Raft paper's Figure 2.
import type { MemberRaftState } from '../../events.ts';
import { currentOf } from '../playback/schedule.ts';
import type { Frame, PlaybackData } from '../view-model/frame.ts';
import {
  describeMembership,
  isResponsive,
  leaderOf,
  type MemberView,
} from '../view-model/members.ts';
import { plain, type Caption } from './detail-panel.ts';
import { formatDuration } from './format.ts';

function describeRole(
  role: MemberRaftState['role'] | undefined,
  { silenceMs, electionTimeoutMs }: MemberView,
  leader: MemberView | undefined,
): string {
  if (role === 'leader') return 'It sends heartbeats to the followers.';
  if (role === 'pre-candidate')
    return 'It asks whether it could win an election, and only then raises its term.';
  if (role === 'candidate')
    return 'It requests votes. If no candidate gets a quorum, that is a split vote.';
  if (silenceMs > 0)
    return `No heartbeat for ${formatDuration(silenceMs)}. Its election timeout is ${formatDuration(electionTimeoutMs)}.`;
  return leader ? `The leader is ${leader.name}.` : 'There is no leader.';
}

function listVariables({ vote, progress }: MemberRaftState, isUp: boolean): string[] {
  const votedFor = `votedFor: ${vote ?? 'none'}`;
  if (!isUp || progress.length === 0) return [votedFor];
  const peers = progress.toSorted((one, other) => one.member.localeCompare(other.member));
  const list = (index: 'next' | 'match'): string =>
    peers.map((peer) => `[${peer.member.replace('member-', '')}]=${peer[index]}`).join(' ');
  return [votedFor, `nextIndex: ${list('next')}`, `matchIndex: ${list('match')}`];
}

export function memberCaption(
  { eventStore, schedule }: PlaybackData,
  name: string,
  { members, realTime, playbackTime }: Frame,
): Caption {
  const member = members.find((each) => each.name === name);
  if (member === undefined)
    return { headline: name, description: 'This member has not reported its status yet.' };
  const membership = describeMembership(member);
  if (membership !== undefined)
    return {
      headline: `${name}: ${membership}`,
      description: `It ${member.membership === 'voter' ? 'counts' : 'does not count'} toward the quorum.`,
    };
  const raft = currentOf(schedule.raftStates.get(name) ?? [], playbackTime)?.state;
  const { role, term } = raft ?? member;
  const { received, saved, committed, applied } = eventStore.member(name);
  const indexes = Object.entries({ received, 'on disk': saved, committed, applied }).flatMap(
    ([label, entries]) => {
      const last = entries.valueAt(realTime);
      return last === undefined ? [] : `${label}: ${last}`;
    },
  );
  const isUp = isResponsive(member);
  const lines = [indexes.join(', '), ...(raft ? listVariables(raft, member.state !== 'down') : [])];
  const roleText = role ? `${role === 'leader' ? 'the' : 'a'} ${role}` : 'running';
  return {
    headline: `${name} is ${isUp ? roleText : member.state}.`,
    description: isUp
      ? `Term ${term}. ${describeRole(role, member, leaderOf(members))}`
      : 'It keeps the log entries on its disk.',
    panel: { size: 'small', columns: [lines.map((line) => plain(line))] },
  };
}
