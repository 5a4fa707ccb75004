// Writes the Events of reconcilers in the background. Like client-go's recorder, it counts repeats
// in one Event, combines similar Events, and limits the rate per object (EventCorrelator in
// tools/record).
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';

const maxQueuedEvents = 10_000;
const maxTrackedObjects = 4096;
const maxSeriesPerObject = 64;
/** From this many different messages with one reason, the Events of an object are combined. */
const maxSimilarEvents = 10;
/** After this long without an Event of a reason, its messages are no longer combined. */
const combineWindowMs = 600_000;
/** Each object has a token bucket per source and Event type. */
const burst = 25;
const refillMs = 300_000;
/** While reconcilers are busy, Events are written one at a time, so that they delay no rollout. */
const maxConcurrency = 32;

export interface EventSource {
  readonly source: { readonly component: string; readonly host?: string };
}

export interface Event {
  readonly type: 'Normal' | 'Warning';
  readonly object: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: {
      readonly name: string;
      readonly uid: string;
      readonly namespace?: string | undefined;
      readonly resourceVersion?: string | undefined;
    };
  };
  readonly reason: string;
  readonly message: string;
  /** The part of the object that the Event is about, such as `spec.containers{web}`. */
  readonly fieldPath?: string | undefined;
}

export interface EventRecorderDeps<Identity> {
  readonly clientFor: (identity: Identity) => Pick<LocalClient, 'create' | 'patch'>;
  readonly isBusy: () => boolean;
  /** Runs one request, for example with a deadline and retries. If it rejects, the write is dropped. */
  readonly send: (request: (signal?: AbortSignal) => Promise<unknown>) => Promise<unknown>;
  readonly onIdle: () => void;
  readonly signal: AbortSignal;
}

/** One Event object and its repeats. */
interface Series<Identity> {
  readonly identity: Identity;
  readonly name: string;
  readonly involvedObject: Readonly<Record<string, string | undefined>>;
  readonly type: string;
  readonly reason: string;
  readonly firstMs: number;
  /** It includes the repeats that were over the rate limit. */
  count: number;
  /** The last repeat within the rate limit, until it is written. The series is queued meanwhile. */
  unwritten: Repeat | undefined;
  isCreated: boolean;
}

interface Repeat {
  readonly message: string;
  readonly count: number;
  readonly lastTimestamp: string;
}

/** The recent messages with one reason. */
interface SimilarEvents {
  readonly messages: Set<string>;
  lastMs: number;
}

/** The Events of one source, type and object. */
interface History<Identity> {
  tokens: number;
  refilledMs: number;
  readonly similar: Map<string, SimilarEvents>;
  readonly series: Map<string, Series<Identity>>;
}

export class EventRecorder<Identity extends EventSource> {
  readonly #deps: EventRecorderDeps<Identity>;
  readonly #histories = new Map<string, History<Identity>>();
  readonly #queue: Series<Identity>[] = [];
  #writers = 0;
  #lastNanos = 0n;

  constructor(deps: EventRecorderDeps<Identity>) {
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return this.#writers === 0;
  }

  record(identity: Identity, event: Event, nowMs: number): void {
    const history = this.#historyOf(identity, event, nowMs);
    const isCombined = shouldCombine(history, event, nowMs);
    const key = JSON.stringify([event.reason, event.fieldPath, isCombined ? null : event.message]);
    const series = history.series.get(key) ?? this.#begin(identity, event, nowMs);
    setMostRecent(history.series, key, series, maxSeriesPerObject);
    series.count += 1;
    if (this.#queue.length >= maxQueuedEvents || !takeToken(history, nowMs)) return;
    if (series.unwritten === undefined) this.#queue.push(series);
    series.unwritten = {
      message: isCombined ? `(combined from similar events): ${event.message}` : event.message,
      count: series.count,
      lastTimestamp: formatTime(nowMs),
    };
    this.#addWriters();
  }

  #historyOf({ source }: Identity, { object, type }: Event, nowMs: number): History<Identity> {
    const key = `${source.component}/${type}/${object.metadata.uid}`;
    const history = this.#histories.get(key) ?? {
      tokens: burst,
      refilledMs: nowMs,
      similar: new Map(),
      series: new Map(),
    };
    setMostRecent(this.#histories, key, history, maxTrackedObjects);
    return history;
  }

  #begin(identity: Identity, event: Event, nowMs: number): Series<Identity> {
    const { object, type, reason, fieldPath } = event;
    const { apiVersion, kind } = object;
    const { namespace, name, uid, resourceVersion } = object.metadata;
    // The suffix increases strictly, so that the Events of an object are listed in order.
    const nanos = BigInt(Math.floor(nowMs)) * 1_000_000n;
    this.#lastNanos = nanos > this.#lastNanos ? nanos : this.#lastNanos + 1n;
    return {
      identity,
      // With the dot and 16 hexadecimal digits, the name has at most 253 characters.
      name: `${name.slice(0, 236).replace(/[.-]+$/, '')}.${this.#lastNanos.toString(16)}`,
      involvedObject: { kind, namespace, name, uid, apiVersion, resourceVersion, fieldPath },
      type,
      reason,
      firstMs: nowMs,
      count: 0,
      unwritten: undefined,
      isCreated: false,
    };
  }

  get #maxWriters(): number {
    return this.#deps.isBusy() ? 1 : maxConcurrency;
  }

  #addWriters(): void {
    while (this.#queue.length > 0 && this.#writers < this.#maxWriters) void this.#drain();
  }

  async #drain(): Promise<void> {
    const { signal, send, onIdle } = this.#deps;
    this.#writers += 1;
    while (this.#writers <= this.#maxWriters) {
      const series = this.#queue.shift();
      if (series?.unwritten === undefined) break;
      const repeat = series.unwritten;
      await send((deadline) => this.#write(series, repeat, deadline)).catch(() => undefined);
      // Repeats that were recorded during the write need another one.
      if (series.unwritten === repeat) series.unwritten = undefined;
      else this.#queue.push(series);
      if (signal.aborted) this.#queue.length = 0;
      this.#addWriters();
    }
    this.#writers -= 1;
    if (this.isIdle) onIdle();
  }

  async #write(
    series: Series<Identity>,
    repeat: Repeat,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { identity, name, involvedObject, type, reason } = series;
    const { source } = identity;
    const client = this.#deps.clientFor(identity);
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name, namespace: involvedObject['namespace'] ?? 'default' },
      involvedObject,
      reason,
      source,
      firstTimestamp: formatTime(series.firstMs),
      ...repeat,
      type,
      reportingComponent: source.component,
      reportingInstance: source.host,
    };
    const create = (): Promise<unknown> => client.create(event, { signal });
    const patch = (): Promise<unknown> => client.patch(event, repeat, { signal });
    const isNew = !series.isCreated;
    try {
      await (isNew ? create() : patch());
    } catch (error) {
      // The response to an earlier creation was lost, or the Event has expired.
      if (!(error instanceof ApiError && error.code === (isNew ? 409 : 404))) throw error;
      await (isNew ? patch() : create());
    }
    series.isCreated = true;
  }
}

/** Notes the Event's message, and returns whether its reason has too many others. */
function shouldCombine({ similar }: History<unknown>, event: Event, nowMs: number): boolean {
  const key = JSON.stringify([event.reason, event.fieldPath]);
  const recent = similar.get(key) ?? { messages: new Set(), lastMs: nowMs };
  setMostRecent(similar, key, recent, maxSeriesPerObject);
  if (nowMs - recent.lastMs > combineWindowMs) recent.messages.clear();
  recent.lastMs = nowMs;
  if (recent.messages.size < maxSimilarEvents - 1) recent.messages.add(event.message);
  return !recent.messages.has(event.message);
}

function takeToken(history: History<unknown>, nowMs: number): boolean {
  history.tokens = Math.min(burst, history.tokens + (nowMs - history.refilledMs) / refillMs);
  history.refilledMs = nowMs;
  if (history.tokens < 1) return false;
  history.tokens -= 1;
  return true;
}

/** Keeps the map in least recently used order, and within `maxSize`. */
function setMostRecent<T>(map: Map<string, T>, key: string, value: T, maxSize: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size <= maxSize) return;
  const [oldest = ''] = map.keys();
  map.delete(oldest);
}
