// The stream to one browser (EventSource), at the pace of its reader. One that falls far behind is told nothing until it has read what
// it has, and then begins anew with what is remembered: nobody waits for it, and what waits for it is shared with all others.
import type { ServerResponse } from 'node:http';
import { drained } from '../http/response/wait-for-drain.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import type { Batch, Chronicle } from './event-buffer.js';
import { Sight } from './viewer-permissions.js';

/** More than the chronicle remembers: else a stream would be behind as soon as it begins. */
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
  /** Begins anew; true at first, too. */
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

  /** Until the browser leaves. */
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
        // The rest of these is old by now.
        if (this.#isBehind) break;
      }
      // All that was remembered is told: the page may begin to show.
      if (isBeginning && !this.#isBehind) this.#say('now', '{}');
    }
    // In the same step as the last look: what comes now begins anew.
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
