// Narrates member events: a fault, missed heartbeats, an election, a new leader and recovery.
import type { Fact, Time } from '../../events.js';
import type { Memory } from '../state/event-store.js';
import { lateShare } from '../view-model/members.js';
import type { Scene } from './schedule.js';
import type { Pulse } from '../state/records.js';
import type { Stage } from './cursor.js';

/** Shorter heartbeat delays are normal on a busy machine and are not narrated. */
const silentMs = 250;
/** Slows playback during missed heartbeats, so that the election timers can be followed. */
const silenceStretch = 3;
const silenceMax = 4;
/** The minimum lag, in entries, for narrating that a member catches up. */
const lostEntries = 1;

export class Watchman {
  readonly #memory: Memory;
  readonly #stage: Stage;
  #term = 0;
  #isSilent = false;
  #silentUntil: Time = 0;
  #silenceShown = 0;
  /** Maps each recovering member to the last index that it missed. */
  readonly #returning = new Map<string, number>();

  constructor(memory: Memory, stage: Stage) {
    this.#memory = memory;
    this.#stage = stage;
  }

  /** Returns true if a status event is worth narrating. Most are not. */
  isNews({ role, term, heardMs, patienceMs, leader }: Pulse): boolean {
    if (role !== 'follows') return role === 'asks' || term > this.#term;
    const isLeaderWell = this.#stateOf(leader) === 'runs';
    return heardMs > (isLeaderWell ? Math.max(silentMs, patienceMs * lateShare) : silentMs);
  }

  #stateOf(member: string | undefined): string {
    const past = this.#memory.members.get(member ?? '');
    return past?.states.findLast(({ at }) => at <= this.#stage.now)?.state ?? 'runs';
  }

  pulse({ role, term, member, at }: Pulse): void {
    if (role === 'leads') {
      const isFirst = this.#term === 0;
      this.#term = term;
      this.#isSilent = false;
      this.#silenceShown = 0;
      if (!isFirst) this.#tell('leads', member, 2.6);
      return;
    }
    if (role === 'asks') {
      if (this.#silentUntil < at) this.#tell('vote', member, 2.4);
      this.#silentUntil = at + 1000;
      return;
    }
    if (!this.#isSilent) {
      this.#isSilent = true;
      this.#tell('silence', member, 1.6);
    } else if (this.#silenceShown < silenceMax) {
      this.#silenceShown += 0.1 * silenceStretch;
      this.#stage.rest(0.1 * silenceStretch);
    }
  }

  state({ state, member }: Extract<Fact, { type: 'state' }>): void {
    const { states } = this.#memory.member(member);
    const before = states.findLast(({ at }) => at < this.#stage.now)?.state;
    if (before === undefined && state === 'runs') return;
    if (state === 'starts' || before === state) return;
    if (state !== 'runs') {
      this.#tell('fault', member, 3);
      return;
    }
    this.#tell('returns', member, 2.8);
    const newest = Math.max(...this.#logs().map((saved) => saved ?? 0));
    const own = this.#memory.member(member).saved.valueAt(this.#stage.now) ?? 0;
    if (newest - own >= lostEntries) this.#returning.set(member, newest);
  }

  #logs(): (number | undefined)[] {
    const members = [...this.#memory.members.values()];
    return members.map(({ saved }) => saved.valueAt(this.#stage.now));
  }

  log(fact: Extract<Fact, { index: number }>): void {
    if (fact.type !== 'saved') return;
    const missed = this.#returning.get(fact.by);
    if (missed === undefined || fact.index < missed) return;
    this.#returning.delete(fact.by);
    // The member had already caught up unobserved, and this is a newer entry.
    if (fact.index > missed) return;
    this.#tell('caught up', fact.by, 2.6);
  }

  #tell(scene: Scene, member: string, seconds: number): void {
    this.#stage.beat({ scene, member });
    this.#stage.rest(seconds);
  }
}
