// Narrates member events: a fault, missed heartbeats, an election, a new leader and recovery.
import type { ConsoleEvent, Time } from '../../events.js';
import type { EventStore } from '../state/event-store.js';
import { lateHeartbeatFraction } from '../view-model/members.js';
import type { Scene } from './schedule.js';
import type { MemberStatus } from '../state/records.js';
import type { PlaybackCursor } from './cursor.js';

/** Shorter heartbeat delays are normal on a busy machine and are not narrated. */
const minSilenceMs = 250;
/** Slows playback during missed heartbeats, so that the election timers can be followed. */
const silenceStretch = 3;
const maxSilenceSeconds = 4;
/** The minimum lag, in entries, for narrating that a member catches up. */
const minLagEntries = 1;

export class MemberNarrator {
  readonly #eventStore: EventStore;
  readonly #cursor: PlaybackCursor;
  #term = 0;
  #isSilent = false;
  #silentUntil: Time = 0;
  #silenceShown = 0;
  /** Maps each recovering member to the last index that it missed. */
  readonly #recovering = new Map<string, number>();

  constructor(eventStore: EventStore, cursor: PlaybackCursor) {
    this.#eventStore = eventStore;
    this.#cursor = cursor;
  }

  /** Returns true if a status event is worth narrating. Most are not. */
  isNoteworthy({ role, term, heardMs, patienceMs, leader }: MemberStatus): boolean {
    if (role !== 'follows') return role === 'asks' || term > this.#term;
    const isLeaderHealthy = this.#stateOf(leader) === 'runs';
    return (
      heardMs >
      (isLeaderHealthy ? Math.max(minSilenceMs, patienceMs * lateHeartbeatFraction) : minSilenceMs)
    );
  }

  #stateOf(member: string | undefined): string {
    const record = this.#eventStore.members.get(member ?? '');
    return record?.states.findLast(({ at }) => at <= this.#cursor.now)?.state ?? 'runs';
  }

  pulse({ role, term, member, at }: MemberStatus): void {
    if (role === 'leads') {
      const isFirst = this.#term === 0;
      this.#term = term;
      this.#isSilent = false;
      this.#silenceShown = 0;
      if (!isFirst) this.#narrate('leads', member, 2.6);
      return;
    }
    if (role === 'asks') {
      if (this.#silentUntil < at) this.#narrate('vote', member, 2.4);
      this.#silentUntil = at + 1000;
      return;
    }
    if (!this.#isSilent) {
      this.#isSilent = true;
      this.#narrate('silence', member, 1.6);
    } else if (this.#silenceShown < maxSilenceSeconds) {
      this.#silenceShown += 0.1 * silenceStretch;
      this.#cursor.dwell(0.1 * silenceStretch);
    }
  }

  state({ state, member }: Extract<ConsoleEvent, { type: 'state' }>): void {
    const { states } = this.#eventStore.member(member);
    const before = states.findLast(({ at }) => at < this.#cursor.now)?.state;
    if (before === undefined && state === 'runs') return;
    if (state === 'starts' || before === state) return;
    if (state !== 'runs') {
      this.#narrate('fault', member, 3);
      return;
    }
    this.#narrate('returns', member, 2.8);
    const newest = Math.max(...this.#persistedIndexes().map((saved) => saved ?? 0));
    const own = this.#eventStore.member(member).saved.valueAt(this.#cursor.now) ?? 0;
    if (newest - own >= minLagEntries) this.#recovering.set(member, newest);
  }

  #persistedIndexes(): (number | undefined)[] {
    const members = [...this.#eventStore.members.values()];
    return members.map(({ saved }) => saved.valueAt(this.#cursor.now));
  }

  log(event: Extract<ConsoleEvent, { index: number }>): void {
    if (event.type !== 'saved') return;
    const missed = this.#recovering.get(event.by);
    if (missed === undefined || event.index < missed) return;
    this.#recovering.delete(event.by);
    // The member had already caught up unobserved, and this is a newer entry.
    if (event.index > missed) return;
    this.#narrate('caught up', event.by, 2.6);
  }

  #narrate(scene: Scene, member: string, seconds: number): void {
    this.#cursor.beat({ scene, member });
    this.#cursor.dwell(seconds);
  }
}
