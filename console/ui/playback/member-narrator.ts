// Narrates member events: a fault, missed heartbeats, an election, a new leader and recovery.
import type { EventOfType, Time } from '../../events.ts';
import type { EventStore } from '../state/event-store.ts';
import {
  countReachable,
  countVoters,
  quorumSize,
  lateHeartbeatFraction,
  isVoter,
  leaderOf,
  membersAt,
} from '../view-model/members.ts';
import type { Scene } from './schedule.ts';
import { memberStateAt, type MemberRecord, type MemberStatus } from '../state/records.ts';
import type { PlaybackCursor } from './cursor.ts';

/** Shorter heartbeat delays are normal on a busy machine and are not narrated. */
const minSilenceMs = 250;
/** Slows playback during missed heartbeats, so that the election timers can be followed. */
const silenceSlowdown = 3;
const maxSilenceSeconds = 4;

export class MemberNarrator {
  readonly #eventStore: EventStore;
  readonly #cursor: PlaybackCursor;
  /** False in a lesson on another subject, whose caption an election must not replace. */
  narratesElections = true;
  /** False in a challenge in which the learner must find the partition. */
  narratesPartitions = true;
  #term = 0;
  #leader: string | undefined;
  #isSilent = false;
  #electionNarratedUntil: Time = 0;
  #silenceShownSeconds = 0;
  /** Maps each recovering member to the last index that it missed. */
  readonly #recovering = new Map<string, number>();

  constructor(eventStore: EventStore, cursor: PlaybackCursor) {
    this.#eventStore = eventStore;
    this.#cursor = cursor;
  }

  /** Returns true if a status event is worth narrating. Most are not. */
  isNoteworthy(status: MemberStatus): boolean {
    const { member, role, term, sinceHeartbeatMs, electionTimeoutMs, leader } = status;
    // A late report can be older than the election that the member's peers have reported.
    if (term < this.#term) return false;
    if (member === this.#leader && role !== 'leader') return true;
    if (role === 'leader') return term > this.#term;
    if (!this.narratesElections) return false;
    // A member that cannot reach a quorum times out again and again, with no result.
    const members = membersAt(this.#eventStore, status.at);
    if (countReachable(members, member) < quorumSize(countVoters(members))) return false;
    // While the leader is known to be up, a late heartbeat only means that the machine is busy.
    if (leaderOf(members)) return false;
    if (role === 'candidate') return true;
    const lateMs =
      this.#stateOf(leader) === 'running' ? electionTimeoutMs * lateHeartbeatFraction : 0;
    return sinceHeartbeatMs > Math.max(minSilenceMs, lateMs);
  }

  #stateOf(member: string | undefined): string {
    return memberStateAt(this.#eventStore.members.get(member ?? ''), this.#cursor.now);
  }

  onRaftStatus({ role, term, member, at }: MemberStatus): void {
    if (role === 'leader') {
      this.#onElected(member, term);
      return;
    }
    if (member === this.#leader) {
      this.#leader = undefined;
      // A higher term means that another member has called an election.
      if (term === this.#term && this.narratesElections) this.#narrate('stepped down', member, 3);
      return;
    }
    if (role === 'candidate') {
      if (this.#electionNarratedUntil < at) this.#narrate('election', member, 2.4);
      this.#electionNarratedUntil = at + 1000;
      return;
    }
    if (!this.#isSilent) {
      this.#isSilent = true;
      this.#narrate('no heartbeat', member, 1.6);
    } else if (this.#silenceShownSeconds < maxSilenceSeconds) {
      this.#silenceShownSeconds += 0.1 * silenceSlowdown;
      this.#cursor.showFor(0.1 * silenceSlowdown);
    }
  }

  /** Only a leader sends entries, so one proves an election that the winner has not reported. */
  onMessage({ message: { type, term }, member, at }: EventOfType<'message'>): void {
    if (type !== 'append' || term <= this.#term) return;
    this.#cursor.moveTo(at);
    this.#onElected(member, term);
  }

  #onElected(member: string, term: number): void {
    const isFirst = this.#term === 0 || this.#cursor.now < this.#eventStore.recordingStart;
    this.#term = term;
    this.#leader = member;
    this.#isSilent = false;
    this.#silenceShownSeconds = 0;
    if (!isFirst && this.narratesElections)
      this.#cursor.announce({ scene: 'elected', member, term }, 2.6);
  }

  /** Restored members form a new cluster, whose terms start again. */
  onRestored(): void {
    this.#term = 0;
    this.#leader = undefined;
  }

  onStateChange(event: EventOfType<'state'>): void {
    const { state, member } = event;
    if (state === 'down' && member === this.#leader) this.#leader = undefined;
    const earlier = this.#eventStore.member(member).states.filter(({ at }) => at < event.at);
    // The first start of a member, as after a restore, is not a recovery.
    const before = earlier.findLast((each) => each.state !== 'starting')?.state ?? 'running';
    if (state === 'starting' || before === state) return;
    // The start and the end of such a member are narrated as changes of the member list.
    const view = membersAt(this.#eventStore, event.at).find(({ name }) => name === member);
    if (!isVoter(view)) return;
    if (state === 'cut off' && !this.narratesPartitions) return;
    if (state === 'running' && before === 'slow disk') {
      this.#narrate('disk healed', member, 2);
      return;
    }
    if (state !== 'running') {
      this.#narrate('fault', member, 3);
      return;
    }
    this.#narrate('recovered', member, 2.8);
    const savedBy = ({ saved }: MemberRecord): number => saved.valueAt(this.#cursor.now) ?? 0;
    const newest = Math.max(...[...this.#eventStore.members.values()].map(savedBy));
    if (newest > savedBy(this.#eventStore.member(member))) this.#recovering.set(member, newest);
  }

  onSaved(event: EventOfType<'saved'>): void {
    const missed = this.#recovering.get(event.by);
    if (missed === undefined || event.index < missed) return;
    this.#recovering.delete(event.by);
    // The member had already caught up unobserved, and this is a newer entry.
    if (event.index > missed) return;
    this.#narrate('caught up', event.by, 2.6);
  }

  #narrate(scene: Scene, member: string, seconds: number): void {
    this.#cursor.announce({ scene, member }, seconds);
  }
}
