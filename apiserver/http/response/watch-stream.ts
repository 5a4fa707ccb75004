// Streams watch events, one `{"type":...,"object":...}` frame per line. Each frame is encoded once
// per format and shared by all watchers. A client that stops reading is disconnected.
import type { Stop, WatchFrameEvent, WatchSink } from '../../storage/cache/watch-cache-types.js';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import type { Call, Output } from '../request-context.js';
import type { HttpResponse } from '../transport/types.js';
import { drained } from './wait-for-drain.js';

export interface OutputLimits {
  /** The number of buffered bytes at which a watch pauses until the client catches up. */
  readonly watchQueueBytesMax: number;
  /** How long buffered data may stay unread before the client is disconnected. */
  readonly unreadMaxMs: number;
}

/**
 * Encodes an event as a complete frame and caches it on the event. Tables send their columns only
 * with the first.
 */
export interface WatchForm {
  (event: WatchFrameEvent, isFirst: boolean): Uint8Array;
  /** Encodes a large frame incrementally. Resolves once the frame is cached on the event. */
  readonly prepare?: (event: WatchFrameEvent) => Promise<unknown> | undefined;
}

const encoder = new TextEncoder();
const headOf = (type: string): Uint8Array => encoder.encode(`{"type":"${type}","object":`);
const heads: Readonly<Record<WatchFrameEvent['type'], Uint8Array>> = {
  ADDED: headOf('ADDED'),
  MODIFIED: headOf('MODIFIED'),
  DELETED: headOf('DELETED'),
  BOOKMARK: headOf('BOOKMARK'),
  ERROR: headOf('ERROR'),
};
const tail = encoder.encode('}\n');

/** Wraps a serialized object as `{"type":"ADDED","object":...}` followed by a newline. */
export function frameOf(type: WatchFrameEvent['type'], object: Uint8Array): Uint8Array {
  const head = heads[type];
  const frame = Buffer.allocUnsafe(head.length + object.length + tail.length);
  frame.set(head);
  frame.set(object, head.length);
  frame.set(tail, head.length + object.length);
  return frame;
}

/**
 * The maximum size of one write. Frames are shared by all watchers, but written bytes are copied
 * per connection (more than once with TLS), so a long frame is written in pieces.
 */
const pieceBytes = 64 * 1024;

/** A streaming response with backpressure. It disconnects a client that stops reading. */
export class WatchOutput implements Output {
  readonly #call: Call;
  readonly #response: HttpResponse;
  readonly #limits: OutputLimits;
  /** Data that is queued until the client has read the previous pieces. */
  #rest: Uint8Array[] = [];
  #isEnding = false;

  constructor(call: Call, limits: OutputLimits) {
    this.#call = call;
    this.#response = call.response;
    this.#limits = limits;
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isOver) return false;
    if (this.#rest.length === 0 && bytes.length <= pieceBytes) this.#response.write(bytes);
    else if (this.#rest.push(bytes) === 1) this.#writeRest();
    return (
      this.#rest.length === 0 && this.#response.writableLength < this.#limits.watchQueueBytesMax
    );
  }

  end(): void {
    if (this.#isOver) return;
    this.#isEnding = true;
    if (this.#rest.length === 0) this.#response.end();
    this.#call.onFinish(this.#cutLater());
  }

  async drained(): Promise<void> {
    if (!this.#isBehind()) return;
    const cancel = this.#cutLater();
    while (this.#isBehind()) await drained(this.#response);
    cancel();
  }

  get #isOver(): boolean {
    return this.#isEnding || this.#response.writableEnded || this.#response.destroyed;
  }

  #isBehind(): boolean {
    if (this.#response.destroyed) return false;
    return this.#rest.length > 0 || this.#response.writableNeedDrain;
  }

  readonly #writeRest = (): void => {
    for (let [line] = this.#rest; line !== undefined; [line] = this.#rest) {
      if (this.#response.writableNeedDrain) {
        this.#response.once('drain', this.#writeRest);
        return;
      }
      this.#response.write(line.subarray(0, pieceBytes));
      if (line.length > pieceBytes) this.#rest[0] = line.subarray(pieceBytes);
      else this.#rest.shift();
    }
    if (this.#isEnding) this.#response.end();
  };

  onClose(task: () => void): void {
    this.#call.onFinish(task);
  }

  #cutLater(): Stop {
    return this.#call.clock.after(this.#limits.unreadMaxMs, () => {
      this.#call.cut();
    });
  }
}

export interface WatchTask {
  readonly timeoutMs: number;
  readonly form: WatchForm;
  readonly feed: (sink: WatchSink) => Stop;
  readonly onEvents: (count: number) => void;
}

/** Runs a watch until it times out, the server ends it or the client disconnects. */
export function runWatch(call: Call, output: Output, task: WatchTask): void {
  new RunningWatch(call, output, task).begin();
}

interface Preparing {
  readonly index: number;
  readonly made: Promise<unknown>;
}

/** Returns the first event that needs asynchronous encoding. */
function firstOf(
  events: readonly WatchFrameEvent[],
  prepare: NonNullable<WatchForm['prepare']>,
): Preparing | undefined {
  for (const [index, event] of events.entries()) {
    const made = prepare(event);
    if (made !== undefined) return { index, made };
  }
  return undefined;
}

class RunningWatch implements WatchSink {
  readonly id: string;
  readonly #output: Output;
  readonly #task: WatchTask;
  readonly #cancelTimeout: Stop;
  #stopFeed: Stop | undefined;
  #isOver = false;
  #isFirst = true;
  #preparing: Promise<void> | undefined;

  constructor(call: Call, output: Output, task: WatchTask) {
    this.id = call.auditId;
    this.#output = output;
    this.#task = task;
    this.#cancelTimeout = call.clock.after(task.timeoutMs, () => {
      this.end();
    });
    output.onClose(() => {
      this.#finish();
    });
  }

  begin(): void {
    const stopFeed = this.#task.feed(this);
    // The feed may have ended the watch before returning its stop function.
    if (this.#isOver) stopFeed();
    else this.#stopFeed = stopFeed;
  }

  send(events: readonly WatchFrameEvent[]): boolean {
    if (this.#isOver) return false;
    this.#task.onEvents(events.length);
    const { prepare } = this.#task.form;
    const first = prepare && firstOf(events, prepare);
    if (first === undefined) return this.#write(events);
    this.#preparing = this.#writeLater(events, first, prepare);
    return false;
  }

  /** Encodes all large frames before writing any, so that nothing else is sent in between. */
  async #writeLater(
    events: readonly WatchFrameEvent[],
    { index, made }: Preparing,
    prepare: WatchForm['prepare'],
  ): Promise<void> {
    await made;
    for (const event of events.slice(index + 1)) await prepare?.(event);
    // Yield, because all watchers of the object have awaited the same promise.
    await laterTurn();
    if (!this.#isOver) this.#write(events);
  }

  #write(events: readonly WatchFrameEvent[]): boolean {
    const lines = events.map((event) => {
      const line = this.#task.form(event, this.#isFirst);
      this.#isFirst = false;
      return line;
    });
    if (lines.length === 1 || lines.some(({ length }) => length > pieceBytes))
      return lines.map((line) => this.#output.write(line)).every(Boolean);
    return this.#output.write(Buffer.concat(lines));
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
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelTimeout();
    this.#stopFeed?.();
  }
}

/** Returns the event's frame, encoding it only once per format. */
export function sharedFrame(
  event: WatchFrameEvent,
  form: string,
  encode: (object: Uint8Array) => Uint8Array,
): Uint8Array {
  let frame = event.frames.get(form);
  if (frame === undefined) {
    // An ERROR event carries a Status, which is sent unconverted.
    const { bytes } = event.object;
    frame = frameOf(event.type, event.type === 'ERROR' ? bytes : encode(bytes));
    event.frames.set(form, frame);
  }
  return frame;
}
