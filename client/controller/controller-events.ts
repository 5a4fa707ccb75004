// The `recordEvent` of a controller: the recorder, with deadlines and retries for a remote server.
import { hostname } from 'node:os';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import type { Client } from '../connect.ts';
import { withJitter } from '../jitter.ts';
import { withDeadline } from '../list-watch/deadline.ts';
import { inContext } from '../list-watch/errors.ts';
import { isOutage } from '../list-watch/list-and-watch.ts';
import { EventRecorder, type EventSource } from './event-recorder.ts';
import { checkEventOptions, type ControllerContext } from './options.ts';

const writeTimeoutSeconds = 30;
/** The limits of client-go's recordToSink. The first delays are shorter here. */
const maxAttempts = 12;
const maxRetryDelayMs = 10_000;
const firstRetryDelayMs = 1000;
/** A controller that stops waits this long for its last Events. */
const flushTimeoutMs = 2000;

interface ControllerEventsDeps {
  readonly client: Client;
  readonly clock: Clock;
  readonly onError: (error: Error) => void;
  /** Drops the Events that are not written yet. */
  readonly signal: AbortSignal;
}

export class ControllerEvents {
  readonly #deps: ControllerEventsDeps;
  readonly #identity: EventSource;
  readonly #recorder: EventRecorder<EventSource>;
  #onIdle = (): void => undefined;

  constructor(component: string, deps: ControllerEventsDeps) {
    this.#deps = deps;
    this.#identity = { source: { component, host: hostname() } };
    this.#recorder = new EventRecorder({
      clientFor: () => deps.client,
      isBusy: () => false,
      send: (request) => this.#send(request),
      onIdle: () => {
        this.#onIdle();
      },
      signal: deps.signal,
    });
  }

  readonly record: ControllerContext['recordEvent'] = (object, event) => {
    checkEventOptions(event);
    if (getString(object, 'metadata', 'uid') === '')
      throw new UsageError('recordEvent needs a stored object, which has metadata.uid');
    const { type = 'Normal', reason, message } = event;
    const nowMs = this.#deps.clock.now();
    this.#recorder.record(this.#identity, { object, type, reason, message }, nowMs);
  };

  async flush(): Promise<void> {
    if (this.#recorder.isIdle) return;
    const flushed = new Promise<void>((resolve) => {
      const cancel = this.#deps.clock.after(flushTimeoutMs, resolve);
      this.#onIdle = () => {
        cancel();
        resolve();
      };
    });
    await keepProcessAlive(flushed);
  }

  /** An Event that the server rejects is not sent again. Its namespace may be terminating. */
  async #send(request: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const { clock, onError, signal } = this.#deps;
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        await withDeadline(writeTimeoutSeconds, this.#deps, request);
        return;
      } catch (error) {
        if (error === signal.reason) return;
        if (attempt === maxAttempts || !isOutage(error)) {
          onError(inContext('cannot record an Event', error));
          return;
        }
      }
      const delayMs = Math.min(firstRetryDelayMs * 2 ** (attempt - 1), maxRetryDelayMs);
      await sleep(clock, withJitter(delayMs), signal);
    }
  }
}
