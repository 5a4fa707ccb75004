// A size-bounded TTL cache for expensive lookups, such as token authentication and webhook
// responses. The oldest entries are evicted first.
import type { Clock } from './clock.js';

const bytesMax = 8 * 1024 * 1024;
/** Larger entries are not cached, because a client could use them to evict all others. */
const bytesOfOneMax = 256 * 1024;
const bytesBeside = 512;

interface Known<Answer> {
  readonly answer: Answer;
  readonly bytes: number;
  readonly untilMs: number;
}

export class Remembered<Answer> {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #known = new Map<string, Known<Answer>>();
  #bytes = 0;

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  get(question: string): Answer | undefined {
    const known = this.#known.get(question);
    return known !== undefined && known.untilMs > this.#clock.monotonic()
      ? known.answer
      : undefined;
  }

  /**
   * `valueBytes` defaults to an estimate for a value derived from its key, like a token's claims.
   */
  add(question: string, answer: Answer, forMs: number, answerBytes = 2 * question.length): void {
    const bytes = bytesBeside + question.length + answerBytes;
    if (forMs <= 0 || bytes > bytesOfOneMax) return;
    const nowMs = this.#clock.monotonic();
    this.#drop(question);
    this.#known.set(question, { answer, bytes, untilMs: nowMs + forMs });
    this.#bytes += bytes;
    for (const [oldest, { untilMs }] of this.#known) {
      if (untilMs > nowMs && this.#bytes <= bytesMax) return;
      this.#drop(oldest);
    }
  }

  #drop(question: string): void {
    this.#bytes -= this.#known.get(question)?.bytes ?? 0;
    this.#known.delete(question);
  }
}
