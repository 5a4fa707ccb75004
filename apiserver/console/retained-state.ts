// Retains the events that still matter after they are evicted from the event buffer: each member's
// status, and open requests such as watches and paused writes. A viewer that connects later needs
// them to interpret newer events.
import type { Fact } from './events.js';

/** The maximum number of open requests to retain. Long-running requests are rare. */
const requestsMax = 1_000;
/** Limits the events of a request that is retried many times. */
const factsOfRequestMax = 20;

type OfRequest = Extract<Fact, { id: string; type: 'request' | Step }>;
type Step = 'user' | 'passed' | 'asks' | 'held' | 'released' | 'answered';

export class Standing {
  /** The latest status and state event of each member. */
  readonly #members = new Map<string, Fact>();
  /** The events of each open request, in arrival order. */
  readonly #requests = new Map<string, OfRequest[]>();

  /** The retained events in chronological order, which the UI expects. */
  get facts(): readonly Fact[] {
    const all = [...this.#members.values(), ...[...this.#requests.values()].flat()];
    return all.sort((one, other) => one.at - other.at);
  }

  /** Processes evicted events, which must be in order. */
  keep(facts: readonly Fact[]): void {
    for (const fact of facts) this.#keep(fact);
  }

  clear(): void {
    this.#members.clear();
    this.#requests.clear();
  }

  #keep(fact: Fact): void {
    switch (fact.type) {
      case 'pulse':
        this.#members.set(`pulse ${fact.member}`, fact);
        return;
      case 'state':
        this.#members.set(`state ${fact.member}`, fact);
        if (fact.state === 'gone') this.#forgetRequestsOf(fact.member);
        return;
      case 'request':
        if (this.#requests.size < requestsMax) this.#requests.set(fact.id, [fact]);
        return;
      case 'user':
      case 'passed':
      case 'asks':
      case 'held':
      case 'released':
      case 'answered': {
        const known = this.#requests.get(fact.id);
        if (known && known.length < factsOfRequestMax) known.push(fact);
        return;
      }
      case 'ended':
        this.#requests.delete(fact.id);
        return;
      default:
    }
  }

  /** Drops the requests of a dead member, which could not report that they ended. */
  #forgetRequestsOf(member: string): void {
    for (const [id, [request]] of this.#requests)
      if (request?.member === member) this.#requests.delete(id);
  }
}
