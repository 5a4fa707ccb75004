// Samples the requests that the console shows individually, up to a rate that a viewer can follow.
// Above that rate, it reports only counts.
import type { Marked } from '../../store/index.js';
import type { Fact } from './events.js';

type Rate = Extract<Fact, { type: 'rate' }>;
type Came = Pick<Extract<Marked, { mark: 'received' }>, 'method' | 'search' | 'userAgent' | 'atMs'>;
export type ToldRate = Pick<Rate, 'requests' | 'writes' | 'followed' | 'overMs'>;

const followedPerSecondMax = 50;
/**
 * Watches have their own limit, because other events refer to them. Only an abusive client reaches
 * it.
 */
const watchesPerSecondMax = 100;
const readPerSecondMax = 10;
/** kubectl requests get a higher limit, so that a user's own commands stay visible under load. */
const isOfPeople = (agent: string): boolean => agent.startsWith('kubectl');

export class Pace {
  readonly #tell: (rate: ToldRate, atMs: number) => void;
  #startedMs = 0;
  #requests = 0;
  #writes = 0;
  #followed = 0;
  #watches = 0;

  constructor(tell: (rate: ToldRate, atMs: number) => void) {
    this.#tell = tell;
  }

  /** Returns true if the rate is low enough to record field-level details of the latest request. */
  canBeRead(agent: string): boolean {
    return this.#followed <= readPerSecondMax || isOfPeople(agent);
  }

  /** Counts the request and returns true if it is sampled. */
  follows({ method, search, userAgent, atMs }: Came): boolean {
    if (atMs - this.#startedMs >= 1000) this.#begin(atMs);
    this.#requests++;
    if (method !== 'GET' && method !== 'HEAD') this.#writes++;
    if (search.includes('watch=')) return this.#watches++ < watchesPerSecondMax;
    const max = isOfPeople(userAgent) ? 2 * followedPerSecondMax : followedPerSecondMax;
    if (this.#followed >= max) return false;
    this.#followed++;
    return true;
  }

  #begin(atMs: number): void {
    const rate = { requests: this.#requests, writes: this.#writes, followed: this.#followed };
    if (rate.requests > rate.followed)
      this.#tell({ ...rate, overMs: atMs - this.#startedMs }, atMs);
    this.#startedMs = atMs;
    this.#requests = 0;
    this.#writes = 0;
    this.#followed = 0;
    this.#watches = 0;
  }
}
