// Lane: so many at a time, the others wait in line, and leave it when they are given up. Those for whom they wait take turns: who has
// much to ask is in nobody's way but his own. When nobody leaves for a while, since somebody's calls all take their time, who has nothing
// inside goes beside the lane, where there is room.
import { ApiError, tooManyRequests } from '../apimachinery/api-error.js';

/** Of all that wait: more than ever do for a good reason. */
const waitingBytesMax = 256 * 1024 * 1024;
/** What a call holds that asks nothing. */
const bytesBeside = Math.floor(waitingBytesMax / 10_000);
/** Of calls that have waited too long, and as many again of those who have no other among them. */
const overdueMax = 256;
const retryAfterSeconds = 1;
/** So long nobody has left the lane. While somebody does, turns come soon, and with them a connection that is there. */
const stuckMs = 1_000;

export interface Wait {
  /** That are held meanwhile. */
  readonly bytes?: number;
  /** So long it waits at most, and then it goes in although there is no room. Undefined: until there is some. */
  readonly patienceMs?: number | undefined;
}

interface Waiting {
  readonly bytes: number;
  readonly go: () => void;
  readonly refuse: (why: Error) => void;
}

interface Line {
  readonly waiting: Set<Waiting>;
  bytes: number;
}

/** Nobody was asked, for there was no room to wait. That is no failure of the webhook's, and nothing may pass over it. */
export const isTurnedAway = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.reason === 'TooManyRequests';

/** Calls under way, by whom they are for. */
class Calls {
  readonly #of = new Map<string, number>();
  count = 0;

  has(whom: string): boolean {
    return this.#of.has(whom);
  }

  change(whom: string, by: 1 | -1): void {
    this.count += by;
    const left = (this.#of.get(whom) ?? 0) + by;
    if (left === 0) this.#of.delete(whom);
    else this.#of.set(whom, left);
  }
}

export class Lane {
  readonly #max: number;
  readonly #withBesideMax: number;
  readonly #inside = new Calls();
  /** They take nobody's place in the lane, or beside it. */
  readonly #overdue = new Calls();
  #waitingBytes = 0;
  /** Places in the lane that were given up. */
  #left = 0;
  /** None was for a while. */
  #isStuck = false;
  /** Those for whom it is looked, after a while, whether anybody has left. */
  readonly #watched = new Set<string>();
  /** By whom it is for, in the order in which they came. The first is next. */
  readonly #lines = new Map<string, Line>();

  /** `besideMax`: so many more at a time, one of each. */
  constructor(max: number, besideMax = 0) {
    this.#max = max;
    this.#withBesideMax = max + besideMax;
  }

  get isEmpty(): boolean {
    return this.#inside.count + this.#overdue.count === 0;
  }

  /**
   * Who has entered leaves once, and names the same. Rejects with the signal's reason, or with what isTurnedAway tells when those who
   * wait hold too much, and most of it is for the same.
   */
  async enter(signal: AbortSignal, whom = '', { bytes = 0, patienceMs }: Wait = {}): Promise<void> {
    signal.throwIfAborted();
    if (this.#inside.count < this.#max || (this.#isStuck && this.#hasRoomFor(whom))) {
      this.#inside.change(whom, 1);
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const giveUp = (): void => {
        this.#drop(whom, waiting);
        reject(signal.reason as Error); // as: an AbortSignal of ours has no other
      };
      const waiting: Waiting = {
        bytes: bytes + bytesBeside,
        go: () => {
          signal.removeEventListener('abort', giveUp);
          resolve();
        },
        refuse: (why) => {
          signal.removeEventListener('abort', giveUp);
          reject(why);
        },
      };
      signal.addEventListener('abort', giveUp, { once: true });
      this.#add(whom, waiting);
      if (patienceMs !== undefined) this.#callAfter(patienceMs, whom, waiting);
      while (this.#waitingBytes > waitingBytesMax) this.#refuseOne();
    });
  }

  leave(whom = ''): void {
    // Whichever has ended: the others of his keep their places.
    if (this.#overdue.has(whom)) {
      this.#overdue.change(whom, -1);
      return;
    }
    this.#inside.change(whom, -1);
    if (this.#inside.count < this.#max) {
      this.#left++;
      this.#isStuck = false;
    }
    for (const next of this.#lines.keys())
      if (this.#hasRoomFor(next)) {
        this.#call(next);
        break;
      }
    this.#callSoon(whom);
  }

  #hasRoomFor(whom: string): boolean {
    const { count } = this.#inside;
    return count < this.#max || (count < this.#withBesideMax && !this.#inside.has(whom));
  }

  /** Where he waits and has nothing inside. */
  #callSoon(whom: string): void {
    if (this.#withBesideMax === this.#max || this.#watched.has(whom)) return;
    if (this.#inside.has(whom) || !this.#lines.has(whom)) return;
    this.#watched.add(whom);
    const before = this.#left;
    const look = (): void => {
      this.#watched.delete(whom);
      this.#isStuck = this.#left === before;
      if (this.#isStuck && this.#hasRoomFor(whom)) this.#call(whom);
      else this.#callSoon(whom);
    };
    AbortSignal.timeout(stuckMs).addEventListener('abort', look, { once: true });
  }

  /** The first one of a line, if there is any. */
  #call(whom: string): void {
    const line = this.#lines.get(whom);
    const [first] = line?.waiting ?? [];
    if (line === undefined || first === undefined) return;
    this.#let(whom, first, this.#inside);
    // Now it is the others' turn.
    if (this.#lines.delete(whom)) this.#lines.set(whom, line);
  }

  #let(whom: string, waiting: Waiting, into: Calls): void {
    this.#drop(whom, waiting);
    into.change(whom, 1);
    waiting.go();
  }

  /**
   * Whoever still waits then, and sooner where nothing moves: those inside may be waiting for him, as they do when a webhook writes what
   * it is asked about itself.
   */
  #callAfter(patienceMs: number, whom: string, waiting: Waiting): void {
    const before = this.#left;
    const lookAfter = (ms: number, isLast: boolean): void => {
      const look = (): void => {
        if (this.#lines.get(whom)?.waiting.has(waiting) !== true) return;
        const max = this.#overdue.has(whom) ? overdueMax : 2 * overdueMax;
        const hasRoom = this.#overdue.count < max;
        if (hasRoom && (isLast || this.#left === before)) this.#let(whom, waiting, this.#overdue);
        else if (isLast) this.#refuse(whom, waiting);
        else lookAfter(patienceMs - ms, true);
      };
      AbortSignal.timeout(ms).addEventListener('abort', look, { once: true });
    };
    lookAfter(Math.min(stuckMs, patienceMs), patienceMs <= stuckMs);
  }

  #add(whom: string, waiting: Waiting): void {
    const line = this.#lines.get(whom) ?? { waiting: new Set(), bytes: 0 };
    this.#lines.set(whom, line);
    line.waiting.add(waiting);
    line.bytes += waiting.bytes;
    this.#waitingBytes += waiting.bytes;
    if (line.waiting.size === 1) this.#callSoon(whom);
  }

  #drop(whom: string, waiting: Waiting): void {
    const line = this.#lines.get(whom);
    if (line?.waiting.delete(waiting) !== true) return;
    line.bytes -= waiting.bytes;
    this.#waitingBytes -= waiting.bytes;
    if (line.waiting.size === 0) this.#lines.delete(whom);
  }

  /** The last one of the line that holds most. */
  #refuseOne(): void {
    const [whom, { waiting }] = [...this.#lines].reduce((most, one) =>
      one[1].bytes > most[1].bytes ? one : most,
    );
    const last = [...waiting].at(-1);
    if (last !== undefined) this.#refuse(whom, last);
  }

  #refuse(whom: string, waiting: Waiting): void {
    this.#drop(whom, waiting);
    waiting.refuse(tooManyRequests('too many calls wait for a webhook', retryAfterSeconds));
  }
}
