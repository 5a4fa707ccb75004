// Shows on a terminal what a long run is doing, in one line that is erased at the end.
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import { fitToLine, screenOf } from './screen.ts';

const delayMs = 1000;
const intervalMs = 100;
const eraseLine = '\r\u001b[K';

export class ProgressLine {
  readonly #stream: NodeJS.WriteStream;
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #timer: NodeJS.Timeout;
  #activity = 'searching';
  #drawnAtMs: number | undefined;

  /** It writes nothing to a file or a pipe. */
  constructor(stream: NodeJS.WriteStream, clock: Clock = systemClock) {
    this.#stream = stream;
    this.#clock = clock;
    this.#startMs = clock.monotonic();
    // The timer covers the waits for other programs, and `update` the work that blocks the event loop.
    this.#timer = setInterval(() => {
      this.#draw();
    }, delayMs).unref();
  }

  readonly update = (activity: string): void => {
    this.#activity = activity;
    this.#draw();
  };

  #draw(): void {
    if (!this.#stream.isTTY || process.env['TERM'] === 'dumb') return;
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#startMs < delayMs || nowMs - (this.#drawnAtMs ?? -Infinity) < intervalMs)
      return;
    this.#drawnAtMs = nowMs;
    const text = `${Math.floor((nowMs - this.#startMs) / 1000)} s: ${this.#activity}`;
    // The last column stays empty, because some terminals wrap as soon as it is written.
    this.#stream.write(eraseLine + fitToLine(text, 1, screenOf(this.#stream)));
  }

  stop(): void {
    clearInterval(this.#timer);
    if (this.#drawnAtMs !== undefined) this.#stream.write(eraseLine);
  }
}
