// Narrates one request at a time, stage by stage, and dwells on each stage long enough to read its
// caption. Under load, it shows less detail. Other requests appear only as gray timeline columns.
import { stations, type Fact } from '../../events.js';
import { isPerson, isWrite } from '../captions/client-kinds.js';
import type { Memory } from '../state/event-store.js';
import { answers, leaderOf, majorityOf, membersAt } from '../view-model/members.js';
import {
  emptyRest,
  isStoppedAt,
  mannerFor,
  restOf,
  sameCommandMs,
  savedRestOf,
  type Followed,
  type Manner,
} from './detail-level.js';
import { nextPlace, type Place, type Scene, type Thread } from './schedule.js';
import type { Request } from '../state/records.js';
import type { Stage } from './cursor.js';

/**
 * Events within this time after the response, such as watch deliveries and the last disk write,
 * still belong to the request.
 */
const afterAnswerMs = 40;

export class Following {
  readonly #memory: Memory;
  readonly #stage: Stage;
  #now: Followed | undefined;
  #closesAt = Infinity;
  #hasToldWrite = false;

  constructor(memory: Memory, stage: Stage) {
    this.#memory = memory;
    this.#stage = stage;
  }

  /** The column of the narrated request. It stays at `now` until the response is shown. */
  get place(): number | undefined {
    return this.#now?.request.place;
  }

  /**
   * Must be called before each event. Ends the narration and returns true if the current request is
   * over.
   */
  passBy(at: number): boolean {
    if (this.#now === undefined || at <= this.#closesAt) return false;
    this.#close();
    return true;
  }

  begin(id: string, isBusy: boolean): void {
    const request = this.#memory.requests.get(id);
    const isOwnWrite = request !== undefined && isPerson(request) && isWrite(request);
    // `kubectl scale` reads and then immediately writes, and the write is the interesting part.
    if (isOwnWrite && this.#now?.manner === 'read') this.#close();
    if (request === undefined || this.#now !== undefined) return;
    const manner = mannerFor(request, {
      memory: this.#memory,
      behind: this.#stage.behind,
      rows: this.#stage.programme.rows.at(-1)?.keys ?? [],
      isBusy,
      isFirst: !this.#hasToldWrite,
    });
    if (manner === undefined) return;
    this.#follow(request, manner);
    // A watch stays open, so only its start is narrated, like any other read.
    if (request.verb === 'watch') this.#closesAt = this.#stage.now + afterAnswerMs;
    if (manner === 'first') this.#hasToldWrite = true;
    this.#tell(manner === 'read' ? 'read' : 'asks for');
  }

  #follow(request: Request, manner: Manner): void {
    const { shown } = this.#stage;
    const path: Thread['path'] = [{ from: shown, place: 'client' }];
    const thread: Thread = { request: request.id, from: shown, until: Infinity, path };
    this.#stage.programme.threads.push(thread);
    this.#now = { thread, request, manner, done: new Set() };
  }

  /** Switches to a paused write, which takes priority over the current request. */
  #followHeld(request: Request): void {
    this.#close();
    this.#follow(request, 'later');
    for (const station of stations) if (request.passed[station]) this.#go(station);
  }

  hear(fact: Extract<Fact, { id: string }>): void {
    if (fact.id !== this.#now?.thread.request) {
      // A key that a user writes gets its own row, even if the request is not narrated.
      const request = this.#memory.requests.get(fact.id);
      if (fact.type === 'asks' && request && isPerson(request)) this.#stage.touch(fact.key);
      if (fact.type !== 'held' || request === undefined) return;
      this.#followHeld(request);
    }
    const { manner, request } = this.#now ?? {};
    switch (fact.type) {
      case 'user':
        this.#go('permission');
        if (manner !== 'read') this.#tell('may');
        else this.#stage.rest(0.7);
        return;
      case 'passed': {
        const next = nextPlace[fact.station];
        if (next === undefined || manner === 'read') return;
        const [place] = next;
        if (
          (place === 'admission' || place === 'transaction') &&
          isStoppedAt(request, place, this.#stage.now)
        )
          return;
        this.#go(next[0]);
        this.#tell(next[1]);
        return;
      }
      case 'asks':
        this.#asks(fact.key);
        return;
      case 'held':
        // For this breakpoint, the write continues into the leader's log and waits there.
        if (fact.gate === 'followers') return;
        this.#go(`gate:${fact.gate}`);
        this.#stage.beat({ scene: 'held', request: fact.id });
        this.#stage.rest(1.5);
        return;
      case 'released':
        if (fact.gate === 'admission') {
          this.#go('admission');
          this.#tell('filled');
        } else if (fact.gate === 'transaction') {
          this.#go('transaction');
          this.#tell('compare');
          this.#go('key');
          this.#stage.rest(0.7);
        }
        return;
      case 'answered':
        this.#answered(fact);
        return;
      case 'ended':
        // The request ended without a response, because the client disconnected.
        if (this.#closesAt === Infinity) this.#stop('left');
        return;
      default:
    }
  }

  #asks(key: string): void {
    this.#stage.touch(key);
    // The transaction is known before the breakpoint, but is only submitted after the release.
    if (isStoppedAt(this.#now?.request, 'transaction', this.#stage.now)) return;
    this.#go('key');
    this.#stage.rest(this.#now?.manner === 'first' ? 1.5 : 0.7);
    const members = membersAt(this.#memory, this.#stage.now);
    const writtenAt = this.#memory.column(this.place ?? Infinity)?.at ?? Infinity;
    const isSoon = writtenAt - this.#stage.now < sameCommandMs;
    if (this.#memory.hasLog && !leaderOf(members) && !isSoon) this.#waits('waits');
  }

  #waits(scene: Scene): void {
    this.#stage.moveTo(this.#stage.now);
    if (scene === 'waits') this.#go('gate:disk');
    this.#stage.beat({ scene, request: this.#now?.thread.request ?? '' });
    this.#stage.rest(2.4);
  }

  /** Called when the request's entry first appears in a log. */
  written(): void {
    const last = this.#now?.thread.path.at(-1)?.place;
    if (last === 'log') return;
    this.#go('log');
    this.#tell('written');
    if (this.#now?.request.holds.some(({ gate }) => gate === 'followers') === true) {
      this.#stage.beat({ scene: 'held', request: this.#now.thread.request });
      this.#stage.rest(1.5);
      return;
    }
    const members = membersAt(this.#memory, this.#stage.now);
    const alive = members.filter(answers).length;
    if (alive < majorityOf(members.length)) this.#waits('no majority');
  }

  saved(by: string): void {
    if (this.#isDone(by)) return;
    this.#stage.rest(savedRestOf(this.#now?.manner));
  }

  committed(): void {
    if (!this.#isDone('committed')) this.#tell('enough');
  }

  applied(): void {
    if (this.#isDone('applied')) return;
    this.#go('key');
    this.#tell('revision');
  }

  told(): void {
    if (!this.#isDone('told')) this.#tell('told');
  }

  #isDone(step: string): boolean {
    const done = this.#now?.done;
    if (done === undefined || done.has(step)) return true;
    done.add(step);
    return false;
  }

  #answered({ code, at }: Extract<Fact, { type: 'answered' }>): void {
    if (this.#now === undefined) return;
    const { thread, manner } = this.#now;
    if (code < 400) {
      this.#go('client');
      if (manner === 'read') this.#stage.rest(1.8);
      else this.#tell('answered');
    } else {
      const { shown } = this.#stage;
      const isRead = manner === 'read';
      // A conflict is shown at the key. Any other rejection is shown at the current stage.
      if (code === 409) this.#go('key');
      thread.refusedFrom = shown + (isRead ? 0 : 0.8);
      thread.path.push({ from: shown + (isRead ? 1 : 3), place: 'client' });
      this.#stage.beat({ scene: 'refused', request: thread.request });
      this.#stage.rest(isRead ? 3 : 5.5);
    }
    this.#closesAt = at + afterAnswerMs;
  }

  /** Ends the narration if the request's member has died, which also closed the connection. */
  lose(member: string): void {
    if (this.#now?.request.member === member && this.#closesAt === Infinity) this.#stop('lost');
  }

  #stop(scene: Scene): void {
    if (this.#now === undefined) return;
    this.#stage.beat({ scene, request: this.#now.thread.request });
    this.#now.thread.refusedFrom = this.#stage.shown;
    this.#stage.rest(2.4);
    this.#closesAt = this.#stage.now;
  }

  #close(): void {
    if (this.#now) this.#now.thread.until = this.#stage.shown;
    this.#now = undefined;
    this.#closesAt = Infinity;
  }

  #go(place: Place): void {
    const path = this.#now?.thread.path;
    if (path && path.at(-1)?.place !== place) path.push({ from: this.#stage.shown, place });
  }

  #tell(scene: Scene): void {
    if (this.#now === undefined) return;
    const { manner, thread, request } = this.#now;
    const isFilled = scene !== 'filled' || (request.filled?.length ?? 0) > 0;
    const { seconds, isReadable } = isFilled ? restOf(scene, manner) : emptyRest;
    if (isReadable) this.#stage.beat({ scene, request: thread.request });
    this.#stage.rest(seconds);
  }
}
