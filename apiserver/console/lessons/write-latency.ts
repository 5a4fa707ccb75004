// Measures the latency of the last write, and how much of it was spent committing the Raft log
// entry.
import type { Fact, Time } from '../events.js';

export interface Measured {
  readonly ms: number;
  /** The time from appending the entry until it was committed. */
  readonly logMs: number;
  readonly bytes: number;
}

interface Write {
  readonly bytes: number;
  readonly askedAt: Time;
  entry?: { readonly at: Time; readonly index: number; readonly member: string };
  committedAt?: Time;
}

const writesMax = 100;

export class Speed {
  readonly #asked = new Map<string, Time>();
  readonly #writes = new Map<string, Write>();
  last: Measured | undefined;

  hear(fact: Fact): void {
    switch (fact.type) {
      case 'request':
        remember(this.#asked, fact.id, fact.at);
        return;
      case 'asks': {
        const askedAt = this.#asked.get(fact.id);
        if (askedAt !== undefined) remember(this.#writes, fact.id, { bytes: fact.bytes, askedAt });
        return;
      }
      case 'entry':
        for (const id of fact.ids) {
          const write = this.#writes.get(id);
          if (write) write.entry = fact;
        }
        return;
      case 'committed':
        for (const write of this.#writes.values()) {
          const { entry } = write;
          if (entry?.member === fact.member && entry.index <= fact.index)
            write.committedAt ??= fact.at;
        }
        return;
      case 'answered':
        this.#answered(fact.id, fact.at);
        return;
      default:
    }
  }

  #answered(id: string, at: Time): void {
    const { askedAt, bytes, entry, committedAt } = this.#writes.get(id) ?? {};
    this.#asked.delete(id);
    this.#writes.delete(id);
    if (askedAt === undefined || bytes === undefined || !entry || committedAt === undefined) return;
    this.last = { ms: at - askedAt, logMs: committedAt - entry.at, bytes };
  }
}

function remember<Value>(map: Map<string, Value>, id: string, value: Value): void {
  map.set(id, value);
  const [oldest = ''] = map.keys();
  if (map.size > writesMax) map.delete(oldest);
}
