// Samples the requests that the console shows individually, up to a rate that a viewer can follow.
// Above that rate, it reports only counts.
import type { TraceMark } from '../store/index.ts';
import type { EventOfType } from './events.ts';

type Rate = EventOfType<'rate'>;
type ReceivedRequest = Pick<
  Extract<TraceMark, { mark: 'received' }>,
  'method' | 'search' | 'userAgent' | 'atMs'
>;
export type RequestRate = Pick<Rate, 'requests' | 'writes' | 'sampled' | 'overMs'>;

const maxSampledPerSecond = 50;
/**
 * Watches have their own limit, because other events refer to them. Only an abusive client reaches
 * it.
 */
const maxWatchesPerSecond = 100;
const maxDetailedPerSecond = 10;
const maxWindowMs = 3_000;
/** kubectl requests get a higher limit, so that a user's own commands stay visible under load. */
const isKubectl = (agent: string): boolean => agent.startsWith('kubectl');

export class RequestSampler {
  readonly #onRate: (rate: RequestRate, atMs: number) => void;
  #startedMs = 0;
  #requests = 0;
  #writes = 0;
  #sampled = 0;
  #watches = 0;

  constructor(onRate: (rate: RequestRate, atMs: number) => void) {
    this.#onRate = onRate;
  }

  /** Returns true if the rate is low enough to record field-level details of the latest request. */
  shouldRecordDetails(agent: string): boolean {
    return this.#sampled <= maxDetailedPerSecond || isKubectl(agent);
  }

  /** Counts the request and returns true if it is sampled. */
  sample({ method, search, userAgent, atMs }: ReceivedRequest): boolean {
    if (atMs - this.#startedMs >= 1000) this.#startWindow(atMs);
    this.#requests++;
    if (method !== 'GET' && method !== 'HEAD') this.#writes++;
    if (search.includes('watch=')) return this.#watches++ < maxWatchesPerSecond;
    const max = isKubectl(userAgent) ? 2 * maxSampledPerSecond : maxSampledPerSecond;
    if (this.#sampled >= max) return false;
    this.#sampled++;
    return true;
  }

  #startWindow(atMs: number): void {
    const rate = { requests: this.#requests, writes: this.#writes, sampled: this.#sampled };
    const overMs = atMs - this.#startedMs;
    const recordedWatches = Math.min(this.#watches, maxWatchesPerSecond);
    // The next request ends the window. After a pause, the burst is over and its rate is stale.
    if (rate.requests > rate.sampled + recordedWatches && overMs < maxWindowMs)
      this.#onRate({ ...rate, overMs }, atMs);
    this.#startedMs = atMs;
    this.#requests = 0;
    this.#writes = 0;
    this.#sampled = 0;
    this.#watches = 0;
  }
}
