// Measures the latency of writes for the chart in the lesson on latency.
import type { ConsoleEvent, Time } from '../events.ts';

/** One write, or consecutive writes whose names differ only in a numeric suffix. */
export interface WriteLatency {
  readonly name: string;
  readonly count: number;
  /** The arrival of the first request. */
  readonly from: Time;
  /** The time until the last response. */
  readonly ms: number;
}

const maxOpenRequests = 100;
const maxRows = 8;

export class WriteLatencyTracker {
  readonly #creates = new Map<string, { readonly at: Time; name?: string }>();
  rows: readonly WriteLatency[] = [];

  handleEvent(event: ConsoleEvent): void {
    if (event.type === 'request' && event.verb === 'create') {
      this.#creates.set(event.id, { at: event.at });
      const [oldest = ''] = this.#creates.keys();
      if (this.#creates.size > maxOpenRequests) this.#creates.delete(oldest);
    }
    if (event.type !== 'txn' && event.type !== 'response') return;
    const create = this.#creates.get(event.id);
    if (create === undefined) return;
    // The name is the last segment of the key, without a numeric suffix.
    if (event.type === 'txn') create.name = event.key.replace(/^.*\/|-\d+$/g, '');
    else if (create.name !== undefined && event.code < 400)
      this.#add(create.name, create.at, event.at);
  }

  #add(name: string, receivedAt: Time, respondedAt: Time): void {
    const last = this.rows.at(-1);
    const group = last?.name === name ? last : undefined;
    const from = Math.min(receivedAt, group?.from ?? Infinity);
    const row = { name, count: (group?.count ?? 0) + 1, from, ms: respondedAt - from };
    this.rows = [...this.rows.filter((each) => each !== group), row].slice(-maxRows);
  }
}
