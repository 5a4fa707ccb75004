// Collects the events of one open watch in order. `next` waits for one event, and `until` reads up
// to a condition. Both reject if the stream ends first.
import type { IncomingMessage } from 'node:http';
import type { Json } from './api-client.ts';

export interface ReceivedEvent {
  readonly type: string;
  readonly object: Json;
}

export class WatchStream {
  /** All events received so far. */
  readonly events: ReceivedEvent[] = [];
  /** Resolves when the server ends the stream or the connection fails. */
  readonly ended: Promise<void>;
  private readonly response: IncomingMessage;
  private rest = '';
  private taken = 0;
  private isOver = false;
  private wake: () => void = () => undefined;

  constructor(response: IncomingMessage) {
    this.response = response;
    response.setEncoding('utf8');
    response.on('data', (text: string) => {
      this.take(text);
    });
    this.ended = new Promise((resolve) => {
      const end = (): void => {
        this.isOver = true;
        this.wake();
        resolve();
      };
      response.once('end', end);
      response.once('error', end);
      response.once('close', end);
    });
  }

  async next(): Promise<ReceivedEvent> {
    for (;;) {
      const event = this.events[this.taken];
      if (event !== undefined) {
        this.taken += 1;
        return event;
      }
      if (this.isOver) throw new Error(`the watch ended after ${String(this.taken)} events`);
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }

  /** Returns the events up to and including the first that matches. */
  async until(isLast: (event: ReceivedEvent) => boolean): Promise<ReceivedEvent[]> {
    const seen: ReceivedEvent[] = [];
    for (;;) {
      const event = await this.next();
      seen.push(event);
      if (isLast(event)) return seen;
    }
  }

  close(): void {
    this.response.destroy();
  }

  private take(text: string): void {
    const lines = (this.rest + text).split('\n');
    this.rest = lines.pop() ?? '';
    // Safe because each line of a watch is one event.
    for (const line of lines) this.events.push(JSON.parse(line) as ReceivedEvent);
    if (lines.length > 0) this.wake();
  }
}
