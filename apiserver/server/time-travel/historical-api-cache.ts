// Past: the API at old revisions. Each is made when it is first asked for, out of the same parts as the API of now but over a
// store that stands still; a few are kept while somebody uses them. Objects are read from the store each time: what a moment keeps
// in memory is its definitions and the documents made of them.
import { badRequest, gone, tooManyRequests, type ApiError } from '../../apimachinery/api-error.js';
import { isMaster } from '../../apimachinery/user-info.js';
import { guarded } from '../../storage/store-errors.js';
import type { Call, Handler, Reply } from '../../http/request-context.js';
import { StoreError, type Clock, type KeyValueStore } from '../../../store/index.js';
import { PinnedStore } from './fixed-revision-store.js';

const keptMax = 3;
/** With those that had to make room while somebody was still being answered. */
const inMemoryMax = 6;
/** Being opened at a time. */
const openingMax = 2;
const keptUnusedMs = 5 * 60_000;
/** Times as long as an opening took, none begins: with a hundred definitions one takes half a second, and anybody may ask for another. */
const restTimes = 4;

export interface PastParts {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** Of the cluster. */
  readonly lifetime: { readonly signal: AbortSignal };
  /** The API over this store, until `signal` aborts. */
  readonly open: (store: KeyValueStore, signal: AbortSignal) => Promise<Handler>;
}

interface Moment {
  readonly revision: number;
  readonly handler: Promise<Handler>;
  readonly stop: AbortController;
  /** Requests under way, watches among them. */
  calls: number;
  /** Of its end for want of use. */
  cancelEnd: () => void;
}

export class Past {
  readonly #parts: PastParts;
  /** By revision; the one that was used last stands last. */
  readonly #kept = new Map<number, Moment>();
  readonly #inMemory = new Set<Moment>();
  #opening = 0;
  /** For all but administrators. */
  #restsUntilMs = -Infinity;

  constructor(parts: PastParts) {
    this.#parts = parts;
  }

  async handle(call: Call, revision: number): Promise<Reply> {
    await this.#find(revision);
    const moment = this.#at(revision, call);
    this.#enter(moment, call);
    const handler = await moment.handler;
    return handler(call);
  }

  /** Throws for a revision that is not there, in words that help. */
  async #find(revision: number): Promise<void> {
    const { store } = this.#parts;
    try {
      await store.range({ key: Uint8Array.of(0), countOnly: true, revision });
    } catch (error) {
      this.#forget(revision);
      const code = error instanceof StoreError ? error.code : undefined;
      if (code !== 'compacted' && code !== 'future-revision') throw error;
      const status = await guarded(store.status());
      throw code === 'compacted'
        ? gone(
            `revision ${revision} is compacted away: the oldest there is is ${status.compactRevision}`,
          )
        : badRequest(`revision ${revision} is yet to come: the newest is ${status.revision}`);
    }
  }

  #at(revision: number, call: Call): Moment {
    const moment = this.#kept.get(revision) ?? this.#open(revision, call);
    this.#kept.delete(revision);
    this.#kept.set(revision, moment);
    return moment;
  }

  #enter(moment: Moment, call: Call): void {
    moment.calls++;
    moment.cancelEnd();
    call.onFinish(() => {
      moment.calls--;
      if (moment.calls > 0) return;
      if (this.#kept.get(moment.revision) !== moment) this.#inMemory.delete(moment);
      else
        moment.cancelEnd = this.#parts.clock.after(keptUnusedMs, () => {
          this.#forget(moment.revision);
        });
    });
  }

  #open(revision: number, { user }: Call): Moment {
    const { store, clock, lifetime, open } = this.#parts;
    const beganMs = clock.monotonic();
    const mayBegin = beganMs >= this.#restsUntilMs || isMaster(user);
    if (this.#opening >= openingMax || !mayBegin) throw tooMany();
    this.#makeRoom();
    const stop = new AbortController();
    const signal = AbortSignal.any([lifetime.signal, stop.signal]);
    this.#opening++;
    const handler = open(new PinnedStore(store, revision), signal).finally(() => {
      this.#opening--;
      const nowMs = clock.monotonic();
      this.#restsUntilMs = nowMs + restTimes * (nowMs - beganMs);
    });
    // Whoever asked is told; the next one tries again.
    handler.catch(() => {
      this.#forget(revision);
    });
    const moment = { revision, handler, stop, calls: 0, cancelEnd: () => undefined };
    this.#inMemory.add(moment);
    return moment;
  }

  /** The one that was used least lately goes, if there is one that nobody uses now. */
  #makeRoom(): void {
    if (this.#kept.size >= keptMax) {
      const moments = [...this.#kept.values()];
      const [oldest] = moments;
      const leaving = moments.find(({ calls }) => calls === 0) ?? oldest;
      if (leaving) this.#forget(leaving.revision);
    }
    if (this.#inMemory.size >= inMemoryMax) throw tooMany();
  }

  /** Its watches end. */
  #forget(revision: number): void {
    const moment = this.#kept.get(revision);
    if (moment === undefined) return;
    this.#kept.delete(revision);
    if (moment.calls === 0) this.#inMemory.delete(moment);
    moment.cancelEnd();
    moment.stop.abort();
  }
}

const tooMany = (): ApiError =>
  tooManyRequests('too many moments of the past are being opened, please try again later', 1);
