// The server-sent event stream to one browser, with backpressure. If the browser falls too far
// behind, its queue is dropped, and the stream restarts from the event buffer once the socket has
// drained. A slow browser never blocks others, and queued batches are shared between streams.
import type { ServerResponse } from 'node:http';
import { drained } from '../http/response/wait-for-drain.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import type { Batch, Chronicle } from './event-buffer.js';
import { Sight } from './viewer-permissions.js';

/** Must exceed the size of the event buffer, or a new stream would overflow immediately. */
const waitingCharactersMax = 8 * 1024 * 1024;
const stepCharacters = 256 * 1024;

export class EventStream {
  readonly #response: ServerResponse;
  readonly #chronicle: Chronicle;
  readonly #hello: () => Promise<object>;
  readonly #mayRead: ((key: string) => boolean) | undefined;
  readonly #isWelcome: () => Promise<boolean>;
  #waiting: Batch[] = [];
  #waitingCharacters = 0;
  /** True if the stream must start over from the event buffer, as it must initially. */
  #isBehind = true;
  #isWriting = false;

  constructor(
    response: ServerResponse,
    chronicle: Chronicle,
    hello: () => Promise<object>,
    mayRead: ((key: string) => boolean) | undefined,
    isWelcome: () => Promise<boolean>,
  ) {
    this.#response = response;
    this.#chronicle = chronicle;
    this.#hello = hello;
    this.#mayRead = mayRead;
    this.#isWelcome = isWelcome;
  }

  /** Streams events until the browser disconnects. */
  run(): void {
    const response = this.#response;
    response.writeHead(200, {
      'Content-Type': 'text/event-stream',
      'Cache-Control': 'no-store',
      'X-Accel-Buffering': 'no',
    });
    response.on('error', () => undefined);
    const stop = this.#chronicle.read({
      hear: (batch) => {
        this.#add(batch);
        this.#write();
      },
      beginAnew: () => {
        this.#fallBehind();
        this.#write();
      },
    });
    response.on('close', stop);
    this.#write();
  }

  #add(batch: Batch): void {
    if (this.#isBehind) return;
    this.#waiting.push(batch);
    this.#waitingCharacters += batch.text.length;
    if (this.#waitingCharacters > waitingCharactersMax) this.#fallBehind();
  }

  #fallBehind(): void {
    this.#isBehind = true;
    this.#waiting = [];
  }

  #write(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#writeAll().catch(() => this.#response.destroy());
  }

  async #writeAll(): Promise<void> {
    let sinceTurn = 0;
    while (!this.#response.destroyed && (this.#isBehind || this.#waiting.length > 0)) {
      if (!(await this.#isWelcome())) {
        this.#response.end();
        return;
      }
      const isBeginning = this.#isBehind;
      if (isBeginning) await this.#begin();
      const batches = this.#waiting;
      this.#waiting = [];
      this.#waitingCharacters = 0;
      for (const batch of batches) {
        if (!this.#say('facts', this.#seen(batch))) await drained(this.#response);
        sinceTurn += batch.text.length;
        if (sinceTurn > stepCharacters) {
          sinceTurn = 0;
          await laterTurn();
        }
        // The remaining batches are stale.
        if (this.#isBehind) break;
      }
      // The replay is complete, so the UI can start rendering.
      if (isBeginning && !this.#isBehind) this.#say('now', '{}');
    }
    // Cleared synchronously after the last check of the queue, so that the next batch starts a new
    // loop.
    this.#isWriting = false;
  }

  async #begin(): Promise<void> {
    this.#say('hello', JSON.stringify(await this.#hello()));
    this.#isBehind = false;
    this.#waiting = [...this.#chronicle.remembered];
  }

  #say(event: string, text: string): boolean {
    return this.#response.write(`event: ${event}\ndata: ${text}\n\n`);
  }

  #seen({ text, facts }: Batch): string {
    const mayRead = this.#mayRead;
    if (mayRead === undefined) return text;
    return JSON.stringify(facts.flatMap((fact) => Sight.shown(fact, mayRead) ?? []));
  }
}
