// Pace: which requests are shown one by one: as many as an eye could follow. Of more it tells how many there were.
import type { Marked } from '../../store/index.js';
import type { Fact } from './events.js';

type Rate = Extract<Fact, { type: 'rate' }>;
type Came = Pick<Extract<Marked, { mark: 'received' }>, 'method' | 'search' | 'userAgent' | 'atMs'>;
export type ToldRate = Pick<Rate, 'requests' | 'writes' | 'followed' | 'overMs'>;

const followedPerSecondMax = 50;
/** Facts of others name watches: they are few, unless somebody means harm. */
const watchesPerSecondMax = 100;
const readPerSecondMax = 10;
/** People's own commands are seen whatever else comes. */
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

  /** Whether somebody could read about the last one in detail, while so many come. */
  canBeRead(agent: string): boolean {
    return this.#followed <= readPerSecondMax || isOfPeople(agent);
  }

  /** Counts it, and says whether it is one of the few. */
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
