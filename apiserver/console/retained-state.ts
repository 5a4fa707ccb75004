// Standing: of facts that are too old to be remembered, those that still hold: how each member is, and which requests are open:
// watches, and writes that somebody holds. Who comes late needs them to understand the rest.
import type { Fact } from './events.js';

/** Requests that are open for long are few; this many are remembered. */
const requestsMax = 1_000;
/** One that is tried again and again says nothing new. */
const factsOfRequestMax = 20;

type OfRequest = Extract<Fact, { id: string; type: 'request' | Step }>;
type Step = 'user' | 'passed' | 'asks' | 'held' | 'released' | 'answered';

export class Standing {
  /** Newest last. */
  readonly #members = new Map<string, Fact>();
  /** In the order in which they came. */
  readonly #requests = new Map<string, OfRequest[]>();

  /** As they happened: the page reads them so. */
  get facts(): readonly Fact[] {
    const all = [...this.#members.values(), ...[...this.#requests.values()].flat()];
    return all.sort((one, other) => one.at - other.at);
  }

  /** In their order. */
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

  /** It could not say that they ended. */
  #forgetRequestsOf(member: string): void {
    for (const [id, [request]] of this.#requests)
      if (request?.member === member) this.#requests.delete(id);
  }
}
