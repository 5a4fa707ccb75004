// How the members are at one time: who leads, who is gone, how long the others have heard nothing.
import type { Time } from '../../events.js';
import type { Memory } from '../state/event-store.js';
import type { MemberPast, MemberState } from '../state/records.js';
import { lastUpTo } from '../state/monotonic-series.js';

export interface MemberNow {
  readonly name: string;
  readonly state: MemberState;
  readonly role: 'leads' | 'follows' | 'asks' | undefined;
  readonly term: number;
  /** Since the leader was heard; 0: it is heard. */
  readonly silenceMs: number;
  readonly patienceMs: number;
  /** Its last entry on disk. */
  readonly saved: number;
}

/** `runs` and `slow disk` answer; the others do not. */
export const answers = ({ state }: MemberNow): boolean => state === 'runs' || state === 'slow disk';

/** Of a member's patience: while a leader is there, a heartbeat that is late by less is the machine's doing. */
export const lateShare = 0.85;

function memberAt(member: MemberPast, at: Time): MemberNow {
  const { name, pulses, states, saved } = member;
  const change = lastUpTo(states, at, (item) => item.at);
  const state = states[change]?.state ?? 'runs';
  const last = pulses[lastUpTo(pulses, at, (item) => item.at)];
  // What it said before it died says nothing of it now.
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

/** With at most one that leads: a leader that is cut off may not know yet that there is another. */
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
    // Of members elsewhere only what others say is known.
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
