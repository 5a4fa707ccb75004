// Derives the actions that lesson steps wait for from console events. For example, a request and
// its response become one action, and a member's failure is combined with its Raft role.
import type { Fact, Time } from '../events.js';

export type Deed = { readonly at: Time } & (
  | {
      readonly type: 'answered';
      readonly verb: string;
      readonly plural: string;
      /** The path without its query string. */
      readonly path: string;
      readonly code: number;
      readonly ms: number;
    }
  /** A key was written or deleted. `version` is 1 for a new key. */
  | {
      readonly type: 'put' | 'delete';
      readonly plural: string;
      readonly version: number;
      readonly bytes: number;
    }
  /** A watch received an event. */
  | { readonly type: 'told' }
  | {
      readonly type: 'member';
      readonly state: Extract<Fact, { type: 'state' }>['state'];
      readonly led: boolean;
      /** The number of unhealthy members after this change. */
      readonly away: number;
    }
  | { readonly type: 'compacted' }
  | { readonly type: 'copied' }
  | { readonly type: 'restored' }
);

type Asked = Extract<Fact, { type: 'request' }>;

/** The maximum number of open requests to track. The oldest are dropped first. */
const askedMax = 1000;

export class Witness {
  readonly #asked = new Map<string, Asked>();
  readonly #away = new Set<string>();
  #leader = '';
  #compacted: number | undefined;

  hear(fact: Fact): readonly Deed[] {
    const { at } = fact;
    switch (fact.type) {
      case 'request': {
        this.#asked.set(fact.id, fact);
        const [oldest = ''] = this.#asked.keys();
        if (this.#asked.size > askedMax) this.#asked.delete(oldest);
        return [];
      }
      case 'answered':
        return this.#answered(fact);
      case 'ended':
        this.#asked.delete(fact.id);
        return [];
      case 'changed':
        return fact.changes.map(({ type, key, version, bytes }) => {
          const [, , plural = ''] = key.split('/');
          return { type, at, plural, version, bytes };
        });
      case 'told':
        return fact.ids.length > 0 ? [{ type: 'told', at }] : [];
      case 'state':
        return [this.#state(fact)];
      case 'pulse':
        return this.#pulse(fact);
      case 'copied':
      case 'restored':
        return [{ type: fact.type, at }];
      default:
        return [];
    }
  }

  /**
   * The request stays tracked until it ends, because a watch that fails mid-stream gets a second
   * response event.
   */
  #answered({ id, code, at }: Extract<Fact, { type: 'answered' }>): readonly Deed[] {
    const asked = this.#asked.get(id);
    if (asked === undefined) return [];
    const { verb, plural, path } = asked;
    const ms = at - asked.at;
    return [{ type: 'answered', at, verb, plural, path: path.replace(/\?.*/, ''), code, ms }];
  }

  #state({ member, state, at }: Extract<Fact, { type: 'state' }>): Deed {
    if (state === 'runs') this.#away.delete(member);
    else this.#away.add(member);
    return { type: 'member', at, state, led: member === this.#leader, away: this.#away.size };
  }

  /** Detects a compaction once, although every member reports it. */
  #pulse({ leader, compacted = 0, at }: Extract<Fact, { type: 'pulse' }>): readonly Deed[] {
    // Keep the last leader during an election, so that its failure can be attributed to the leader.
    this.#leader = leader ?? this.#leader;
    const before = this.#compacted;
    this.#compacted = Math.max(compacted, before ?? 0);
    return before !== undefined && compacted > before ? [{ type: 'compacted', at }] : [];
  }
}
