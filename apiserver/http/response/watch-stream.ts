// Connects a watch to an HTTP response: it starts the watch, encodes its events and writes them to
// the response, until the watch times out, the server ends it or the client disconnects.
//
// The REST layer returns a watch that sends nothing yet, and render.ts wraps it in a 'stream' Reply.
// write-response.ts sends the headers and calls that Reply's `writeBody`, which calls `streamWatch`.
import type { WatchReply } from '../../rest/rest-request.ts';
import type { Stop, WatchFrameEvent, WatchSink } from '../../storage/cache/watch-cache-types.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import type { OpenWatch, WatchBudget } from '../../../runtime/memory/watch-budget.ts';
import { createErrorEvent } from '../../storage/cache/cache-watcher.ts';
import { tooManyWatches } from '../filters/watch-limit.ts';
import type { RequestContext, Output } from '../request-context.ts';
import type { WatchEncoder } from './watch-frames.ts';

export interface WatchStreamOptions {
  readonly watch: WatchReply;
  readonly encoder: WatchEncoder;
  readonly onEvents: (count: number) => void;
}

export function streamWatch(
  context: RequestContext,
  output: Output,
  options: WatchStreamOptions,
): void {
  const sink = new ResponseSink(context, output, options);
  const stopWatch = options.watch.start(sink);
  sink.stopWatchOnceClosed(stopWatch);
}

interface PendingFrame {
  readonly index: number;
  readonly ready: Promise<unknown>;
}

/** Returns the first event that needs asynchronous encoding. */
function findPendingFrame(
  events: readonly WatchFrameEvent[],
  prepare: NonNullable<WatchEncoder['prepare']>,
): PendingFrame | undefined {
  for (const [index, event] of events.entries()) {
    const ready = prepare(event);
    if (ready !== undefined) return { index, ready };
  }
  return undefined;
}

class ResponseSink implements WatchSink, OpenWatch {
  /** The heap that a watch holds with its request and its HTTP/2 stream. */
  readonly sizeBytes = 9 * 1024;
  readonly hasHttp2Stream: boolean;
  readonly id: string;
  readonly connection: object;
  readonly #budget: WatchBudget;
  readonly #context: RequestContext;
  readonly #output: Output;
  readonly #options: WatchStreamOptions;
  readonly #cancelTimeout: Stop;
  #stopWatch: Stop | undefined;
  #isClosed = false;
  #isFirst = true;
  /** Set while large events are being encoded, which `drained` waits for. */
  #preparing: Promise<void> | undefined;

  constructor(context: RequestContext, output: Output, options: WatchStreamOptions) {
    this.id = context.auditId;
    // Node.js builds a UUID from 20 strings, which V8 keeps apart until a character is read.
    this.id.charCodeAt(0);
    const { socket } = context.request;
    this.connection = socket;
    this.hasHttp2Stream = 'alpnProtocol' in socket && socket.alpnProtocol === 'h2';
    this.#budget = context.memory.watches;
    this.#context = context;
    this.#output = output;
    this.#options = options;
    this.#cancelTimeout = context.clock.after(options.watch.timeoutMs, () => {
      this.end();
    });
    this.#budget.add(this);
    output.onClose(() => {
      this.#finish();
    });
  }

  /** Calls `stopWatch` at once if the sink is closed, because a watch can end while it starts. */
  stopWatchOnceClosed(stopWatch: Stop): void {
    if (this.#isClosed) stopWatch();
    else this.#stopWatch = stopWatch;
  }

  send(events: readonly WatchFrameEvent[]): boolean {
    if (this.#isClosed) return false;
    this.#options.onEvents(events.length);
    const { prepare } = this.#options.encoder;
    const first = prepare && findPendingFrame(events, prepare);
    if (first === undefined) return this.#write(events);
    this.#preparing = this.#writeLater(events, first, prepare);
    return false;
  }

  /** Encodes all large frames before writing any, so that nothing else is sent in between. */
  async #writeLater(
    events: readonly WatchFrameEvent[],
    { index, ready }: PendingFrame,
    prepare: WatchEncoder['prepare'],
  ): Promise<void> {
    await ready;
    for (const event of events.slice(index + 1)) await prepare?.(event);
    // Yield, because all watchers of the object have awaited the same promise.
    await yieldToEventLoop();
    if (!this.#isClosed) this.#write(events);
  }

  #write(events: readonly WatchFrameEvent[]): boolean {
    let hasCapacity = true;
    for (const event of events) {
      hasCapacity = this.#output.write(this.#options.encoder(event, this.#isFirst));
      this.#isFirst = false;
    }
    return hasCapacity;
  }

  reserve(bytes: number): Promise<void> | undefined {
    // The wait fails only if the response has ended, which stops the watch.
    return this.#context.hold.reserveForStream(bytes)?.catch(() => undefined);
  }

  endReservation(): void {
    this.#context.hold.endReservation();
  }

  async drained(): Promise<void> {
    await this.#preparing;
    this.#preparing = undefined;
    await this.#output.drained();
  }

  end(): void {
    this.#finish();
    this.#output.end();
  }

  shed(): void {
    // The client resumes from its last event, so events that are still being encoded are not lost.
    this.#write([createErrorEvent(tooManyWatches('memory').toStatus())]);
    this.end();
  }

  #finish(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#budget.delete(this);
    this.#cancelTimeout();
    this.#stopWatch?.();
  }
}
