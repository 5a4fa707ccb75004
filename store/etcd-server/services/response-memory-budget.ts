// Bounds the memory of large responses, from the time that they are built until the client has read
// them. When the budget is exhausted, a call discards its partial response, waits in a queue and
// starts again.
import { StoreError } from '../../errors.js';
import type { KeyValue, TxnResult } from '../../kv.js';
import { CallError, statusCode, type Call } from '../handler-types.js';

/** Smaller responses are not counted. */
export const longBytes = 64 * 1024;
/** The size of a key-value's numeric fields. */
export const overheadBytes = 32;
const waitingMax = 10_000;
/** etcd's maximum response size, which is the limit of grpc-go. */
const answerBytesMax = 2 ** 31 - 1;

/**
 * The number of concurrent non-restartable responses (see beginOnce). Each may exceed the budget.
 */
const onceMax = 4;

/** Aborts the building of a response that must wait for memory. */
class NoRoom extends Error {}

export class LongAnswers {
  readonly #bytesMax: number;
  #bytes = 0;
  /** The responses being built, oldest first. */
  readonly #building = new Set<AnswerSize>();
  /** The subset of `#building` that cannot be restarted. */
  readonly #once = new Set<AnswerSize>();
  readonly #waiting = new Map<AnswerSize, () => void>();

  /** One response may exceed `maxBytes`, because its size is not known in advance. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Runs `build`, which records its memory use in the reservation. It may run twice unless it calls
   * beginOnce.
   * @throws StoreError `too-many-requests`, a CallError, or the error of `build`.
   */
  async give<T>(call: Call, build: (size: AnswerSize) => Promise<T>): Promise<T> {
    const first = new AnswerSize(this, call);
    try {
      return await this.#build(first, build);
    } catch (error) {
      if (!(error instanceof NoRoom)) throw error;
    }
    const size = new AnswerSize(this, call, first.isOnce);
    await this.#turn(size, call.signal);
    return this.#build(size, build);
  }

  async #build<T>(size: AnswerSize, build: (size: AnswerSize) => Promise<T>): Promise<T> {
    try {
      const answer = await build(size);
      this.#end(size);
      return answer;
    } catch (error) {
      size.release();
      this.#end(size);
      throw error;
    }
  }

  /**
   * Reserves bytes or throws BudgetExhausted. The oldest response and non-restartable responses
   * always succeed, which guarantees progress.
   */
  take(size: AnswerSize, bytes: number): void {
    if (!size.isOnce) this.#checkRoom(size);
    this.#bytes += bytes;
  }

  #checkRoom(size: AnswerSize): void {
    if (!this.#building.has(size)) {
      if (this.#isFull || this.#waiting.size > 0) throw new NoRoom();
      this.#building.add(size);
    }
    const [oldest] = this.#building;
    if (this.#isFull && size !== oldest) throw new NoRoom();
  }

  /** Admits a non-restartable response or throws BudgetExhausted. */
  beginOnce(size: AnswerSize): void {
    if (this.#building.has(size)) return;
    if (this.#waiting.size > 0 || !this.#hasRoomFor(size)) throw new NoRoom();
    this.#begin(size);
  }

  giveBack(bytes: number): void {
    this.#bytes -= bytes;
    this.#next();
  }

  /** True if at least half of the budget is in use. */
  get isCrowded(): boolean {
    return this.#bytes * 2 >= this.#bytesMax;
  }

  get #isFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  #end(size: AnswerSize): void {
    this.#once.delete(size);
    if (this.#building.delete(size)) this.#next();
  }

  async #turn(size: AnswerSize, signal: AbortSignal): Promise<void> {
    if (this.#waiting.size >= waitingMax) throw new StoreError('too-many-requests');
    if (signal.aborted) throw cancelled();
    await new Promise<void>((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(size);
        reject(cancelled());
      };
      signal.addEventListener('abort', leave, { once: true });
      this.#waiting.set(size, () => {
        signal.removeEventListener('abort', leave);
        resolve();
      });
      this.#next();
    });
  }

  #next(): void {
    for (const [size, begin] of this.#waiting) {
      if (!this.#hasRoomFor(size)) return;
      this.#waiting.delete(size);
      this.#begin(size);
      begin();
    }
  }

  #hasRoomFor({ isOnce }: AnswerSize): boolean {
    return !this.#isFull && (isOnce ? this.#once.size < onceMax : this.#building.size === 0);
  }

  #begin(size: AnswerSize): void {
    this.#building.add(size);
    if (size.isOnce) this.#once.add(size);
  }
}

/** The memory that one response holds. */
export class AnswerSize {
  readonly #all: LongAnswers;
  readonly #call: Call;
  #bytes = 0;
  #isCounted = false;
  isOnce: boolean;

  constructor(all: LongAnswers, call: Call, isOnce = false) {
    this.#all = all;
    this.#call = call;
    this.isOnce = isOnce;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Throws a CallError if the call has been canceled. */
  check(): void {
    if (this.#call.isOver) throw cancelled();
  }

  /**
   * Marks the response as non-restartable. Call it before a side effect. `isLarge` is an estimate,
   * and a small response never waits.
   */
  beginOnce(isLong: boolean): void {
    this.isOnce = true;
    if (isLong) this.#all.beginOnce(this);
  }

  /** Throws if the budget is exhausted, the response is too large or the call has been canceled. */
  add(kvs: readonly KeyValue[]): void {
    let bytes = 0;
    for (const { key, value } of kvs) bytes += key.length + value.length + overheadBytes;
    this.addBytes(bytes);
  }

  /** Throws under the same conditions as `add`. */
  addBytes(bytes: number): void {
    const before = this.#bytes;
    if (before + bytes < longBytes) {
      this.#bytes += bytes;
      return;
    }
    this.check();
    if (before + bytes > answerBytesMax)
      throw tooLarge({ bytes: before + bytes, bytesMax: answerBytesMax });
    this.#all.take(this, this.#isCounted ? bytes : before + bytes);
    this.#bytes += bytes;
    if (this.#isCounted) return;
    this.#isCounted = true;
    this.#call.signal.addEventListener('abort', this.release, { once: true });
  }

  readonly release = (): void => {
    if (!this.#isCounted) return;
    this.#isCounted = false;
    this.#all.giveBack(this.#bytes);
    this.#bytes = 0;
  };
}

const cancelled = (): CallError => new CallError(statusCode.cancelled, 'context canceled');

export function tooLarge({ bytes, bytesMax }: Required<TxnResult>['tooLong']): CallError {
  const what = `grpc: trying to send message larger than max (${bytes} vs. ${bytesMax})`;
  return new CallError(statusCode.resourceExhausted, what);
}
