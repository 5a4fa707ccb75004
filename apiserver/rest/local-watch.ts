// Exposes a watch as an async iterator. A bounded number of events is buffered, and the rest stay
// in the watch cache's history until the consumer catches up.
import { setMaxListeners } from 'node:events';
import { systemTimer } from '../../runtime/time/timer.ts';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import { errorFromStatus, type ApiError, type Status } from '../apimachinery/api-error.ts';
import { parseTrustedJson } from '../apimachinery/json/json.ts';
import type { Stored, WatchEvent } from '../apimachinery/local-client-types.ts';
import type { Stop, WatchFrameEvent, WatchSink } from '../storage/index.ts';

/** Parses a serialized object into a copy that the caller owns. */
export const parseStoredObject = <T>({ bytes }: { readonly bytes: Uint8Array }): Stored<T> =>
  // Safe because the bytes are a serialized object.
  parseTrustedJson(decodeUtf8(bytes)) as unknown as Stored<T>;

/**
 * Ends normally when the signal aborts, the time is up or the server closes the watch.
 * @throws ApiError if the watch cannot continue.
 */
export async function* iterateWatch<T>(
  start: (sink: WatchSink) => Stop,
  signal: AbortSignal | undefined,
  timeoutMs?: number,
): AsyncGenerator<WatchEvent<T>> {
  const queue = new EventQueue();
  const end = (): void => {
    queue.end();
  };
  if (signal?.aborted === true) return;
  // Many watches may share one signal.
  if (signal) setMaxListeners(0, signal);
  signal?.addEventListener('abort', end, { once: true });
  const stop = start(queue);
  // The caller measures this time too, so it does not follow a test's clock.
  const cancelTimeout = timeoutMs === undefined ? undefined : systemTimer.after(timeoutMs, end);
  try {
    for (;;) {
      const event = await queue.next();
      if (event === undefined) return;
      if (event.type === 'ERROR') throw toWatchError(event);
      yield { type: event.type, object: parseStoredObject(event.object) };
    }
  } finally {
    signal?.removeEventListener('abort', end);
    cancelTimeout?.();
    stop();
  }
}

function toWatchError({ object: { bytes } }: WatchFrameEvent): ApiError {
  // Safe because an ERROR event carries a Status.
  return errorFromStatus(JSON.parse(decodeUtf8(bytes)) as Status);
}

/** The queue applies backpressure at these limits. */
const maxQueuedEvents = 1_000;
const maxQueuedBytes = 1024 * 1024;

class EventQueue implements WatchSink {
  #waiting: WatchFrameEvent[] = [];
  #waitingBytes = 0;
  #nextIndex = 0;
  #isOver = false;
  #wakeConsumer = (): void => undefined;
  #resumeSender = (): void => undefined;

  send(events: readonly WatchFrameEvent[]): boolean {
    for (const event of events) {
      this.#waiting.push(event);
      this.#waitingBytes += event.object.bytes.length;
    }
    this.#wakeConsumer();
    return (
      this.#waiting.length - this.#nextIndex < maxQueuedEvents &&
      this.#waitingBytes < maxQueuedBytes
    );
  }

  drained(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isOver || this.#nextIndex >= this.#waiting.length) resolve();
      else this.#resumeSender = resolve;
    });
  }

  end(): void {
    this.#isOver = true;
    this.#wakeConsumer();
    this.#resumeSender();
  }

  /** Returns undefined once the watch has ended. */
  async next(): Promise<WatchFrameEvent | undefined> {
    for (;;) {
      const event = this.#waiting[this.#nextIndex];
      if (event !== undefined) {
        this.#nextIndex += 1;
        this.#waitingBytes -= event.object.bytes.length;
        // A consumer that always lags never drains the queue, so compact it when half is consumed.
        if (this.#nextIndex > maxQueuedEvents && this.#nextIndex * 2 > this.#waiting.length)
          this.#dropConsumed();
        return event;
      }
      this.#dropConsumed();
      if (this.#isOver) return undefined;
      await new Promise<void>((resolve) => {
        this.#wakeConsumer = resolve;
        this.#resumeSender();
      });
    }
  }

  #dropConsumed(): void {
    this.#waiting = this.#waiting.slice(this.#nextIndex);
    this.#nextIndex = 0;
  }
}
