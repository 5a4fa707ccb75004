// Maps events from real time onto playback time. It first sorts the events of all members.
// Scheduled events never move, so a playback position always shows the same state.
import type { Fact, Time } from '../../events.js';
import { Following } from './request-narrator.js';
import type { Memory } from '../state/event-store.js';
import type { Programme } from './schedule.js';
import { Stage } from './cursor.js';
import { lastUpTo } from '../state/monotonic-series.js';
import { Watchman } from './member-narrator.js';

/**
 * Members send events in batches, so only events older than this are known to be in order. The
 * delay also reveals a command's next request.
 */
export const lookAheadMs = 120;
/** How long playback stays in busy mode after a `rate` event. */
const busyMs = 2500;
const quietRest = 0.7;

export class Director {
  readonly memory: Memory;
  readonly #stage = new Stage();
  readonly #following: Following;
  readonly #watchman: Watchman;
  #waiting: Fact[] = [];
  #busyUntil: Time = 0;
  /** The position after the last applied column. */
  #next: number | undefined;

  constructor(memory: Memory) {
    this.memory = memory;
    this.#following = new Following(memory, this.#stage);
    this.#watchman = new Watchman(memory, this.#stage);
  }

  get programme(): Programme {
    return this.#stage.programme;
  }

  hear(facts: readonly Fact[]): void {
    for (const fact of facts) {
      this.memory.hear(fact);
      const last = this.#waiting.at(-1);
      if (last === undefined || last.at <= fact.at) this.#waiting.push(fact);
      else this.#waiting.splice(lastUpTo(this.#waiting, fact.at, ({ at }) => at) + 1, 0, fact);
    }
  }

  /** True if some events are still too recent to schedule. */
  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Schedules the events that are old enough. `now` is in the members' clock. */
  settle(now: Time): void {
    const count = lastUpTo(this.#waiting, now - lookAheadMs, ({ at }) => at) + 1;
    const ready = this.#waiting.slice(0, count);
    this.#waiting = this.#waiting.slice(count);
    for (const fact of ready) this.#lay(fact);
    if (this.#following.passBy(now - lookAheadMs)) this.#turnPaper();
    this.#stage.extendTo(now - lookAheadMs);
  }

  #lay(fact: Fact): void {
    if (fact.type === 'pulse' && !this.#watchman.isNews(fact)) return;
    this.#stage.moveTo(fact.at);
    if (this.#following.passBy(fact.at)) this.#turnPaper();
    switch (fact.type) {
      case 'request':
        this.#following.begin(fact.id, this.#isBusy);
        return;
      case 'entry':
      case 'saved':
      case 'committed':
      case 'applied':
        this.#log(fact);
        return;
      case 'changed':
        if (!this.memory.hasLog) this.#counts(this.memory.placeOfRevision(fact.revision));
        return;
      case 'told': {
        const place = this.memory.placeOfRevision(fact.revision);
        if (place !== undefined && place === this.#following.place) this.#following.told();
        return;
      }
      case 'rate':
        if (!this.#isBusy) this.#stage.beat({ scene: 'busy' });
        this.#busyUntil = fact.at + busyMs;
        return;
      case 'state':
        this.#watchman.state(fact);
        if (fact.state === 'gone') this.#following.lose(fact.member);
        return;
      case 'pulse':
        this.#watchman.pulse(fact);
        return;
      case 'armed':
      case 'copied':
      case 'restored':
        return;
      default:
        this.#following.hear(fact);
    }
  }

  get #isBusy(): boolean {
    return this.#stage.now < this.#busyUntil;
  }

  #log(fact: Extract<Fact, { index: number }>): void {
    const { place } = this.#following;
    const own = place === undefined ? undefined : this.memory.column(place);
    const isNew = this.#isFirst(fact);
    if (own?.index !== undefined && fact.index >= own.index && isNew) {
      if (fact.type === 'entry' && fact.index === own.index) {
        this.#stage.shiftTo(own.place);
        this.#following.written();
      } else if (fact.type === 'saved') this.#following.saved(fact.by);
      else if (fact.type === 'committed') this.#following.committed();
      else if (fact.type === 'applied') this.#following.applied();
    }
    if (fact.type === 'applied') this.#counts(this.memory.placeOfEntry(fact.index));
    this.#watchman.log(fact);
  }

  readonly #firsts = new Map<string, number>();

  /**
   * Every member reports the same log progress, and only the first report is shown. Persistence is
   * shown for each member.
   */
  #isFirst(fact: Extract<Fact, { index: number }>): boolean {
    const of = fact.type === 'saved' ? `saved ${fact.by}` : fact.type;
    if (fact.index <= (this.#firsts.get(of) ?? 0)) return false;
    this.#firsts.set(of, fact.index);
    return true;
  }

  /**
   * Advances the timeline past an applied column. If a narrated write is in progress, this is
   * deferred until its response.
   */
  #counts(place: number | undefined): void {
    if (place === undefined || (this.#next !== undefined && place < this.#next)) return;
    this.#next = place + 1;
    if (this.#following.place !== undefined) return;
    this.#stage.shiftTo(this.#next);
    if (this.#stage.behind < 1 && !this.#isBusy) this.#stage.rest(quietRest);
  }

  #turnPaper(): void {
    if (this.#next === undefined) return;
    this.#stage.shiftTo(this.#next);
    this.#stage.rest(0.9);
  }
}
