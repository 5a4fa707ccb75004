// A watch as a loop: some of the events are kept until the loop asks for them, the rest waits in the history.
import { setMaxListeners } from 'node:events';
import { ApiError, type Status } from '../apimachinery/api-error.js';
import { parseOwnJson } from '../apimachinery/json/json.js';
import type { Stored, WatchEvent } from '../apimachinery/local-client-types.js';
import type { Stop, WatchFrameEvent, WatchSink } from '../storage/cache/watch-cache-types.js';

const decoder = new TextDecoder();

/** The caller's own copy of finished bytes. */
export const objectOf = <T>({ bytes }: { readonly bytes: Uint8Array }): Stored<T> =>
  parseOwnJson(decoder.decode(bytes)) as unknown as Stored<T>; // as: finished bytes are an object's

/** Ends with the signal, quietly, or when the server ends the watch. Throws ApiError when it cannot go on. */
export async function* follow<T>(
  start: (sink: WatchSink) => Stop,
  signal: AbortSignal | undefined,
): AsyncGenerator<WatchEvent<T>> {
  const queue = new EventQueue();
  const end = (): void => {
    queue.end();
  };
  if (signal?.aborted === true) return;
  // All watches of a program may end with one signal.
  if (signal) setMaxListeners(0, signal);
  signal?.addEventListener('abort', end, { once: true });
  const stop = start(queue);
  try {
    for (;;) {
      const event = await queue.next();
      if (event === undefined) return;
      if (event.type === 'ERROR') throw failureOf(event);
      yield { type: event.type, object: objectOf(event.object) };
    }
  } finally {
    signal?.removeEventListener('abort', end);
    stop();
  }
}

function failureOf({ object: { bytes } }: WatchFrameEvent): ApiError {
  const status = JSON.parse(decoder.decode(bytes)) as Status; // as: what an ERROR carries
  const { code = 500, reason = '', message = '', details } = status;
  return new ApiError(code, reason, message, details === undefined ? {} : { details });
}

/** While this waits no more is taken. */
const waitingMax = 1_000;
const waitingBytesMax = 1024 * 1024;

class EventQueue implements WatchSink {
  #waiting: WatchFrameEvent[] = [];
  #waitingBytes = 0;
  #at = 0;
  #isOver = false;
  #wake = (): void => undefined;
  #ready = (): void => undefined;

  send(events: readonly WatchFrameEvent[]): boolean {
    for (const event of events) {
      this.#waiting.push(event);
      this.#waitingBytes += event.object.bytes.length;
    }
    this.#wake();
    return this.#waiting.length - this.#at < waitingMax && this.#waitingBytes < waitingBytesMax;
  }

  drained(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isOver || this.#at >= this.#waiting.length) resolve();
      else this.#ready = resolve;
    });
  }

  end(): void {
    this.#isOver = true;
    this.#wake();
    this.#ready();
  }

  /** Undefined: no more will come. */
  async next(): Promise<WatchFrameEvent | undefined> {
    for (;;) {
      const event = this.#waiting[this.#at];
      if (event !== undefined) {
        this.#at += 1;
        this.#waitingBytes -= event.object.bytes.length;
        // Who is always a little behind never comes to the end; a copy at each half costs little.
        if (this.#at > waitingMax && this.#at * 2 > this.#waiting.length) this.#forgetRead();
        return event;
      }
      this.#forgetRead();
      if (this.#isOver) return undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#ready();
      });
    }
  }

  #forgetRead(): void {
    this.#waiting = this.#waiting.slice(this.#at);
    this.#at = 0;
  }
}
