// The server-sent event stream to one browser, with backpressure. If the browser falls too far
// behind, its queue is dropped, and the stream restarts from the event buffer once the socket has
// drained. A slow browser never blocks others, and queued batches are shared between streams.
import type { Writable } from 'node:stream';
import { waitForDrain } from '../apiserver/http/response/util.ts';
import { yieldToEventLoop } from '../runtime/scheduler/yield.ts';
import type { EventBatch, EventBuffer } from './event-buffer.ts';
import { ViewerPermissions } from './viewer-permissions.ts';
import type { Viewer } from './session-auth.ts';

/** Must exceed the size of the event buffer, or a new stream would overflow immediately. */
const maxQueuedCharacters = 8 * 1024 * 1024;
const charactersPerYield = 256 * 1024;

export interface EventStreamResponse extends Writable {
  writeHead(code: number, headers: Record<string, string>): unknown;
}

interface EventStreamDeps extends Pick<Viewer, 'isStillValid'> {
  readonly eventBuffer: EventBuffer;
  readonly hello: () => Promise<object>;
  readonly mayRead: ((key: string) => boolean) | undefined;
}

export class EventStream {
  readonly #response: EventStreamResponse;
  readonly #deps: EventStreamDeps;
  #queue: EventBatch[] = [];
  #queuedCharacters = 0;
  /** True if the stream must start over from the event buffer, as it must initially. */
  #needsRestart = true;
  #isWriting = false;

  constructor(response: EventStreamResponse, deps: EventStreamDeps) {
    this.#response = response;
    this.#deps = deps;
  }

  /** Streams events until the browser disconnects. */
  run(): void {
    const response = this.#response;
    // The browser may have left while its session was checked, and 'close' would not come again.
    if (response.destroyed) return;
    response.writeHead(200, {
      'Content-Type': 'text/event-stream',
      'Cache-Control': 'no-store',
      'X-Accel-Buffering': 'no',
    });
    response.on('error', () => undefined);
    const stop = this.#deps.eventBuffer.subscribe({
      onBatch: (batch) => {
        this.#add(batch);
        this.#write();
      },
      onReset: () => {
        this.#dropQueue();
        this.#write();
      },
    });
    response.on('close', stop);
    this.#write();
  }

  #add(batch: EventBatch): void {
    if (this.#needsRestart) return;
    this.#queue.push(batch);
    this.#queuedCharacters += batch.text.length;
    if (this.#queuedCharacters > maxQueuedCharacters) this.#dropQueue();
  }

  #dropQueue(): void {
    this.#needsRestart = true;
    this.#queue = [];
  }

  #write(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#writeAll().catch(() => this.#response.destroy());
  }

  async #writeAll(): Promise<void> {
    let sinceYield = 0;
    while (!this.#response.destroyed && (this.#needsRestart || this.#queue.length > 0)) {
      if (!(await this.#deps.isStillValid())) {
        this.#response.end();
        return;
      }
      const isRestart = this.#needsRestart;
      if (isRestart) await this.#restart();
      const batches = this.#queue;
      this.#queue = [];
      this.#queuedCharacters = 0;
      for (const batch of batches) {
        if (!this.#send('events', this.#serializeForViewer(batch)))
          await waitForDrain(this.#response);
        sinceYield += batch.text.length;
        if (sinceYield > charactersPerYield) {
          sinceYield = 0;
          await yieldToEventLoop();
        }
        // The remaining batches are stale.
        if (this.#needsRestart) break;
      }
      // The replay is complete, so the UI can start rendering.
      if (isRestart && !this.#needsRestart) this.#send('now', '{}');
    }
    // Cleared synchronously after the last check of the queue, so that the next batch starts a new
    // loop.
    this.#isWriting = false;
  }

  async #restart(): Promise<void> {
    this.#send('hello', JSON.stringify(await this.#deps.hello()));
    this.#needsRestart = false;
    this.#queue = [...this.#deps.eventBuffer.buffered];
  }

  #send(event: string, text: string): boolean {
    return this.#response.write(`event: ${event}\ndata: ${text}\n\n`);
  }

  #serializeForViewer({ text, events }: EventBatch): string {
    const { mayRead } = this.#deps;
    if (mayRead === undefined) return text;
    return JSON.stringify(
      events.flatMap((event) => ViewerPermissions.filterEvent(event, mayRead) ?? []),
    );
  }
}
