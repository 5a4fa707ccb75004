// Streams watch events, one `{"type":...,"object":...}` frame per line. Each frame is encoded once
// per format and shared by all watchers. A client that stops reading is disconnected.
import type { Stop, WatchFrameEvent, WatchSink } from '../../storage/cache/watch-cache-types.js';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.js';
import type { RequestContext, Output } from '../request-context.js';
import type { HttpResponse } from '../transport/types.js';
import { waitForDrain } from './util.js';

export interface OutputLimits {
  /** The number of buffered bytes at which a watch pauses until the client catches up. */
  readonly maxWatchQueueBytes: number;
  /** How long buffered data may stay unread before the client is disconnected. */
  readonly maxUnreadMs: number;
}

/**
 * Encodes an event as a complete frame and caches it on the event. Tables send their columns only
 * with the first.
 */
export interface WatchEncoder {
  (event: WatchFrameEvent, isFirst: boolean): Uint8Array;
  /** Encodes a large frame incrementally. Resolves once the frame is cached on the event. */
  readonly prepare?: (event: WatchFrameEvent) => Promise<unknown> | undefined;
}

const encoder = new TextEncoder();
const buildPrefix = (type: string): Uint8Array => encoder.encode(`{"type":"${type}","object":`);
const prefixes: Readonly<Record<WatchFrameEvent['type'], Uint8Array>> = {
  ADDED: buildPrefix('ADDED'),
  MODIFIED: buildPrefix('MODIFIED'),
  DELETED: buildPrefix('DELETED'),
  BOOKMARK: buildPrefix('BOOKMARK'),
  ERROR: buildPrefix('ERROR'),
};
const suffix = encoder.encode('}\n');

/** Wraps a serialized object as `{"type":"ADDED","object":...}` followed by a newline. */
export function jsonWatchFrame(type: WatchFrameEvent['type'], object: Uint8Array): Uint8Array {
  const prefix = prefixes[type];
  const frame = Buffer.allocUnsafe(prefix.length + object.length + suffix.length);
  frame.set(prefix);
  frame.set(object, prefix.length);
  frame.set(suffix, prefix.length + object.length);
  return frame;
}

/**
 * The maximum size of one write. Frames are shared by all watchers, but written bytes are copied
 * per connection (more than once with TLS), so a long frame is written in pieces.
 */
const pieceBytes = 64 * 1024;

/** A streaming response with backpressure. It disconnects a client that stops reading. */
export class WatchOutput implements Output {
  readonly #context: RequestContext;
  readonly #response: HttpResponse;
  readonly #limits: OutputLimits;
  /** Data that is queued until the client has read the previous pieces. */
  #queue: Uint8Array[] = [];
  /** Consecutive small writes, which a microtask sends as one chunk or HTTP/2 frame. */
  #batch: Uint8Array[] = [];
  #batchBytes = 0;
  #isEnding = false;

  constructor(context: RequestContext, limits: OutputLimits) {
    this.#context = context;
    this.#response = context.response;
    this.#limits = limits;
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isClosed) return false;
    if (this.#batchBytes + bytes.length > pieceBytes) this.#flushBatch();
    if (bytes.length > pieceBytes) this.#send(bytes);
    else {
      if (this.#batch.push(bytes) === 1) void Promise.resolve().then(this.#flushBatch);
      this.#batchBytes += bytes.length;
    }
    return (
      this.#queue.length === 0 && this.#response.writableLength < this.#limits.maxWatchQueueBytes
    );
  }

  readonly #flushBatch = (): void => {
    const [first] = this.#batch;
    if (first === undefined) return;
    const bytes = this.#batch.length === 1 ? first : Buffer.concat(this.#batch);
    this.#batch = [];
    this.#batchBytes = 0;
    if (!this.#isClosed) this.#send(bytes);
  };

  #send(bytes: Uint8Array): void {
    if (this.#queue.length === 0 && bytes.length <= pieceBytes) this.#response.write(bytes);
    else if (this.#queue.push(bytes) === 1) this.#flushQueue();
  }

  end(): void {
    if (this.#isClosed) return;
    this.#flushBatch();
    this.#isEnding = true;
    if (this.#queue.length === 0) this.#response.end();
    this.#context.onFinish(this.#startStallTimer());
  }

  async drained(): Promise<void> {
    if (!this.#isBehind()) return;
    const cancel = this.#startStallTimer();
    while (this.#isBehind()) await waitForDrain(this.#response);
    cancel();
  }

  get #isClosed(): boolean {
    return this.#isEnding || this.#response.writableEnded || this.#response.destroyed;
  }

  #isBehind(): boolean {
    if (this.#response.destroyed) return false;
    return this.#queue.length > 0 || this.#response.writableNeedDrain;
  }

  readonly #flushQueue = (): void => {
    for (let [line] = this.#queue; line !== undefined; [line] = this.#queue) {
      if (this.#response.writableNeedDrain) {
        this.#response.once('drain', this.#flushQueue);
        return;
      }
      this.#response.write(line.subarray(0, pieceBytes));
      if (line.length > pieceBytes) this.#queue[0] = line.subarray(pieceBytes);
      else this.#queue.shift();
    }
    if (this.#isEnding) this.#response.end();
  };

  onClose(task: () => void): void {
    this.#context.onFinish(task);
  }

  #startStallTimer(): Stop {
    return this.#context.clock.after(this.#limits.maxUnreadMs, () => {
      this.#context.disconnect();
    });
  }
}

export interface WatchTask {
  readonly timeoutMs: number;
  readonly encoder: WatchEncoder;
  readonly feed: (sink: WatchSink) => Stop;
  readonly onEvents: (count: number) => void;
}

/** Runs a watch until it times out, the server ends it or the client disconnects. */
export function runWatch(context: RequestContext, output: Output, task: WatchTask): void {
  new RunningWatch(context, output, task).begin();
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

class RunningWatch implements WatchSink {
  readonly id: string;
  readonly #output: Output;
  readonly #task: WatchTask;
  readonly #cancelTimeout: Stop;
  #stopFeed: Stop | undefined;
  #isClosed = false;
  #isFirst = true;
  #preparing: Promise<void> | undefined;

  constructor(context: RequestContext, output: Output, task: WatchTask) {
    this.id = context.auditId;
    this.#output = output;
    this.#task = task;
    this.#cancelTimeout = context.clock.after(task.timeoutMs, () => {
      this.end();
    });
    output.onClose(() => {
      this.#finish();
    });
  }

  begin(): void {
    const stopFeed = this.#task.feed(this);
    // The feed may have ended the watch before returning its stop function.
    if (this.#isClosed) stopFeed();
    else this.#stopFeed = stopFeed;
  }

  send(events: readonly WatchFrameEvent[]): boolean {
    if (this.#isClosed) return false;
    this.#task.onEvents(events.length);
    const { prepare } = this.#task.encoder;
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
      hasCapacity = this.#output.write(this.#task.encoder(event, this.#isFirst));
      this.#isFirst = false;
    }
    return hasCapacity;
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

  #finish(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelTimeout();
    this.#stopFeed?.();
  }
}

/** Returns the event's frame, encoding it only once per format. */
export function sharedFrame(
  event: WatchFrameEvent,
  cacheKey: string,
  encode: (object: Uint8Array) => Uint8Array,
): Uint8Array {
  let frame = event.frames.get(cacheKey);
  if (frame === undefined) {
    // An ERROR event carries a Status, which is sent unconverted.
    const { bytes } = event.object;
    frame = jsonWatchFrame(event.type, event.type === 'ERROR' ? bytes : encode(bytes));
    event.frames.set(cacheKey, frame);
  }
  return frame;
}
