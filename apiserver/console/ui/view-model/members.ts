// Computes the members' state at a point in time: role, health and time since the last heartbeat.
import type { Time } from '../../events.js';
import type { Memory } from '../state/event-store.js';
import type { MemberPast, MemberState } from '../state/records.js';
import { lastUpTo } from '../state/monotonic-series.js';

export interface MemberNow {
  readonly name: string;
  readonly state: MemberState;
  readonly role: 'leads' | 'follows' | 'asks' | undefined;
  readonly term: number;
  /** The time since the last contact with the leader, or 0 if heartbeats are arriving. */
  readonly silenceMs: number;
  readonly patienceMs: number;
  /** The index of the last persisted entry. */
  readonly saved: number;
}

/** Returns true if the member responds to its peers, even if its disk is slow. */
export const answers = ({ state }: MemberNow): boolean => state === 'runs' || state === 'slow disk';

/**
 * While there is a leader, a heartbeat delay below this fraction of the election timeout is
 * attributed to machine load and not shown.
 */
export const lateShare = 0.85;

function memberAt(member: MemberPast, at: Time): MemberNow {
  const { name, pulses, states, saved } = member;
  const change = lastUpTo(states, at, (item) => item.at);
  const state = states[change]?.state ?? 'runs';
  const last = pulses[lastUpTo(pulses, at, (item) => item.at)];
  // Ignore a status that the member reported before it was restarted.
  const gone = states.findLast((item, n) => n <= change && item.state === 'gone');
  const pulse = state !== 'gone' && last && last.at < (gone?.at ?? 0) ? undefined : last;
  const isSilent = pulse !== undefined && pulse.heardMs > 0 && pulse.role !== 'leads';
  const silenceMs = isSilent ? pulse.heardMs + Math.min(1000, at - pulse.at) : 0;
  return {
    ...{ name, state, silenceMs },
    role: pulse?.role,
    term: pulse?.term ?? 0,
    patienceMs: pulse?.patienceMs ?? 0,
    saved: saved.valueAt(at) ?? 0,
  };
}

/**
 * Returns the members with at most one leader. A partitioned leader may not know yet that it has
 * been replaced.
 */
export function membersAt(memory: Memory, at: Time): readonly MemberNow[] {
  const all = [...memory.members.values()].map((member) => memberAt(member, at));
  const isLed = leaderOf(all) !== undefined;
  const members = all.map((member) =>
    isLed && member.silenceMs < member.patienceMs * lateShare
      ? { ...member, silenceMs: 0 }
      : member,
  );
  const leader = leaderOf(members)?.name ?? leaderHeard(memory, at);
  return members.map((member) => {
    if (member.role === 'leads' && member.name !== leader) return { ...member, role: undefined };
    // The role of a member that sends no events is inferred from the other members' reports.
    const isMute = memory.members.get(member.name)?.pulses.length === 0;
    if (!isMute || leader === undefined) return member;
    return { ...member, role: member.name === leader ? 'leads' : 'follows' };
  });
}

function leaderHeard(memory: Memory, at: Time): string | undefined {
  const heard = [...memory.members.values()].flatMap(
    ({ pulses }) => pulses[lastUpTo(pulses, at, (pulse) => pulse.at)] ?? [],
  );
  const { leader, member, heardMs = 0 } = heard.sort((a, b) => b.term - a.term)[0] ?? {};
  const isMute = memory.members.get(leader ?? '')?.pulses.length === 0;
  return leader !== member && heardMs === 0 && isMute ? leader : undefined;
}

export const leaderOf = (members: readonly MemberNow[]): MemberNow | undefined =>
  members
    .filter((member) => member.role === 'leads' && answers(member))
    .sort((a, b) => b.term - a.term)[0];

export const majorityOf = (members: number): number => Math.floor(members / 2) + 1;
