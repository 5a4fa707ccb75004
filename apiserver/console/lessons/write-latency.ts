// Measures the latency of the last write, and how much of it was spent committing the Raft log
// entry.
import type { ConsoleEvent, Time } from '../events.js';

export interface WriteLatency {
  readonly ms: number;
  /** The time from appending the entry until it was committed. */
  readonly logMs: number;
  readonly bytes: number;
}

interface Write {
  readonly bytes: number;
  readonly receivedAt: Time;
  entry?: { readonly at: Time; readonly index: number; readonly member: string };
  committedAt?: Time;
}

const maxTrackedWrites = 100;

export class WriteLatencyTracker {
  readonly #receivedAt = new Map<string, Time>();
  readonly #writes = new Map<string, Write>();
  last: WriteLatency | undefined;

  handleEvent(event: ConsoleEvent): void {
    switch (event.type) {
      case 'request':
        setBounded(this.#receivedAt, event.id, event.at);
        return;
      case 'txn': {
        const receivedAt = this.#receivedAt.get(event.id);
        if (receivedAt !== undefined)
          setBounded(this.#writes, event.id, { bytes: event.bytes, receivedAt });
        return;
      }
      case 'entry':
        for (const id of event.ids) {
          const write = this.#writes.get(id);
          if (write) write.entry = event;
        }
        return;
      case 'committed':
        for (const write of this.#writes.values()) {
          const { entry } = write;
          if (entry?.member === event.member && entry.index <= event.index)
            write.committedAt ??= event.at;
        }
        return;
      case 'response':
        this.#onResponse(event.id, event.at);
        return;
      default:
    }
  }

  #onResponse(id: string, at: Time): void {
    const { receivedAt, bytes, entry, committedAt } = this.#writes.get(id) ?? {};
    this.#receivedAt.delete(id);
    this.#writes.delete(id);
    if (receivedAt === undefined || bytes === undefined || !entry || committedAt === undefined)
      return;
    this.last = { ms: at - receivedAt, logMs: committedAt - entry.at, bytes };
  }
}

function setBounded<Value>(map: Map<string, Value>, id: string, value: Value): void {
  map.set(id, value);
  const [oldest = ''] = map.keys();
  if (map.size > maxTrackedWrites) map.delete(oldest);
}
