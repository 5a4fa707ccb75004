// The workload of a chaos run: clients that read and write a few keys through any member, and one
// watcher per member that must see every revision exactly once and in order, across reconnects.
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KeyValueStore, RangeResult } from '../../store/index.ts';
import type { Random } from '../store-simulation/random.ts';
import type { Reply, History, Request } from './history.ts';

const encode = (text: string): Uint8Array => Buffer.from(text);
const decode = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

const prefix = 'chaos/';
const allKeys = { key: Uint8Array.of(0), end: Uint8Array.of(0) };
const keyCount = 24;

export interface Progress {
  /** The performance.now() time of the last acknowledged write. */
  lastWriteMs: number;
  onWrite: () => void;
}

/** Sends requests one at a time until `stopped` aborts. */
export async function runClient(
  name: string,
  deps: {
    readonly stores: readonly KeyValueStore[];
    readonly history: History;
    readonly random: Random;
    readonly progress: Progress;
    readonly stopped: AbortSignal;
    readonly pauseMs: number;
  },
): Promise<void> {
  const { stores, history, random, progress, stopped, pauseMs } = deps;
  for (let count = 0; !stopped.aborted; count++) {
    const store = stores[random.integer(stores.length)];
    if (store === undefined) return;
    const key = `${prefix}${random.integer(keyCount)}`;
    const request = await nextRequest(store, key, `${name}-${count}`, random);
    const answered = await history.record(key, request, () => execute(store, key, request));
    if (answered && request.type !== 'get') {
      progress.lastWriteMs = performance.now();
      progress.onWrite();
    }
    if (pauseMs > 0) await sleep(pauseMs);
  }
}

async function nextRequest(
  store: KeyValueStore,
  key: string,
  value: string,
  random: Random,
): Promise<Request> {
  const dice = random.integer(10);
  if (dice < 4) return { type: 'put', value };
  if (dice < 7) return { type: 'get' };
  if (dice < 8) return { type: 'delete' };
  try {
    // This read may be stale. The compare-and-swap response shows whether it was.
    const seen = await store.range({ key: encode(key), linearizable: false });
    return { type: 'swap', expected: valueOf(seen), value };
  } catch {
    return { type: 'put', value };
  }
}

async function execute(store: KeyValueStore, name: string, request: Request): Promise<Reply> {
  const key = encode(name);
  switch (request.type) {
    case 'get': {
      const result = await store.range({ key });
      const revision = result.kvs[0]?.modRevision ?? 0;
      return { revision, value: valueOf(result), succeeded: true };
    }
    case 'put': {
      const put = { type: 'put', key, value: encode(request.value) } as const;
      const { revision } = await store.txn({ compare: [], success: [put], failure: [] });
      return { revision, value: request.value, succeeded: true };
    }
    case 'delete': {
      const success = [{ type: 'delete', key }] as const;
      const { revision, responses } = await store.txn({ compare: [], success, failure: [] });
      const [first] = responses;
      return { revision, value: '', succeeded: first?.type === 'delete' && first.deleted > 0 };
    }
    case 'swap': {
      const { revision, succeeded } = await store.txn({
        compare: [
          request.expected === ''
            ? { target: 'version', result: 'equal', key, number: 0 }
            : { target: 'value', result: 'equal', key, value: encode(request.expected) },
        ],
        success: [{ type: 'put', key, value: encode(request.value) }],
        failure: [],
      });
      return { revision, value: request.value, succeeded };
    }
  }
}

const valueOf = ({ kvs }: RangeResult): string => (kvs[0] ? decode(kvs[0].value) : '');

/**
 * Records every event of one member from the first revision. Violations are collected, not thrown.
 */
export class Watcher {
  /** The formatted events of each revision. */
  readonly seen = new Map<number, string>();
  readonly faults: string[] = [];
  resumes = 0;
  #last = 0;
  readonly #store: KeyValueStore;
  readonly #name: string;
  readonly #stopped: AbortSignal;

  constructor(name: string, store: KeyValueStore, stopped: AbortSignal) {
    this.#name = name;
    this.#store = store;
    this.#stopped = stopped;
  }

  get last(): number {
    return this.#last;
  }

  async run(): Promise<void> {
    while (!this.#stopped.aborted) {
      try {
        const query = { ...allKeys, startRevision: Math.max(1, this.#last + 1) };
        for await (const { revision, events } of this.#store.watch(query, this.#stopped)) {
          if (events.length > 0) this.#record(revision, events.map(eventText).join('\n'));
        }
      } catch {
        // The member disconnected. Resume after the last complete revision.
        this.resumes++;
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }
  }

  /** Checks that the member stores exactly what the recorded events lead to. */
  async compareWithStore(): Promise<void> {
    const expected = new Map<string, string>();
    for (const event of [...this.seen.values()].flatMap((text) => text.split('\n'))) {
      const [type, key] = event.split(' ');
      if (type === 'put') expected.set(key, event);
      else expected.delete(key);
    }
    const { kvs } = await this.#store.range({ ...allKeys, revision: this.#last });
    const missing = new Set(expected.values());
    for (const kv of kvs) {
      const event = eventText({ type: 'put', kv });
      if (!missing.delete(event)) this.faults.push(`${this.#name} has the unexpected ${event}`);
    }
    for (const event of missing) this.faults.push(`${this.#name} lost the ${event}`);
  }

  #record(revision: number, text: string): void {
    if (revision <= this.#last) {
      this.faults.push(`${this.#name}: revision ${revision} came after ${this.#last}`);
    }
    this.#last = Math.max(this.#last, revision);
    this.seen.set(revision, text);
  }
}

const eventText = (event: {
  type: string;
  kv: { key: Uint8Array; value: Uint8Array; modRevision: number };
}): string => {
  const { key, value } = event.kv;
  // Kubernetes objects are too large to keep.
  const text = decode(key).startsWith(prefix)
    ? decode(value)
    : createHash('sha1').update(value).digest('hex');
  return `${event.type} ${decode(key)} ${text}`;
};
