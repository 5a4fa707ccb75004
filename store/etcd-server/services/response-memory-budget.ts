// LongAnswers: counts the bytes of long answers while they are built and until their clients have read them. When there is no room left
// a call waits for it in line, with nothing of its answer in memory, and begins anew.
import { StoreError } from '../../errors.js';
import type { KeyValue, TxnResult } from '../../kv.js';
import { CallError, statusCode, type Call } from '../handler-types.js';

/** Shorter answers are not counted. */
export const longBytes = 64 * 1024;
/** Of a key-value: its numbers. */
export const overheadBytes = 32;
const waitingMax = 10_000;
/** etcd's limit of what it sends, which is that of gRPC in Go. */
const answerBytesMax = 2 ** 31 - 1;

/** Answers at a time that are not to be built anew (beginOnce): each may go beyond the room. */
const onceMax = 4;

/** Ends the building of an answer that has to wait. */
class NoRoom extends Error {}

export class LongAnswers {
  readonly #bytesMax: number;
  #bytes = 0;
  /** The oldest first. */
  readonly #building = new Set<AnswerSize>();
  /** Of these, those that are not to be built anew. */
  readonly #once = new Set<AnswerSize>();
  readonly #waiting = new Map<AnswerSize, () => void>();

  /** One answer may go beyond `bytesMax`: nobody knows how long it gets. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** `build` says what it keeps, and may be called twice, but see beginOnce(). Errors: 'too-many-requests', CallError, its own. */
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

  /** Throws NoRoom, for all but the oldest of those being built, and those that are made once: they always get done. */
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

  /** Throws NoRoom. */
  beginOnce(size: AnswerSize): void {
    if (this.#building.has(size)) return;
    if (this.#waiting.size > 0 || !this.#hasRoomFor(size)) throw new NoRoom();
    this.#begin(size);
  }

  giveBack(bytes: number): void {
    this.#bytes -= bytes;
    this.#next();
  }

  /** Half of the room is taken. */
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

/** How much is kept of one answer. */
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

  /** Throws CallError: nobody waits for the answer any more. */
  check(): void {
    if (this.#call.isOver) throw cancelled();
  }

  /**
   * Before something is done that must not be done twice: from here on the building does not begin anew. `isLong`: as far as one can
   * know; a short one waits for nobody.
   */
  beginOnce(isLong: boolean): void {
    this.isOnce = true;
    if (isLong) this.#all.beginOnce(this);
  }

  /** Throws what ends the building: no room, too large, or nobody waits for it any more. */
  add(kvs: readonly KeyValue[]): void {
    let bytes = 0;
    for (const { key, value } of kvs) bytes += key.length + value.length + overheadBytes;
    this.addBytes(bytes);
  }

  /** As add(). */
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
