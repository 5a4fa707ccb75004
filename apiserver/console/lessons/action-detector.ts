// Witness: hears the story's facts and says what was done, in the terms in which lessons ask for it: a request and its answer are one
// deed, and so are a member's end and the part that it played. Read next: lesson.ts (who asks).
import type { Fact, Time } from '../events.js';

export type Deed = { readonly at: Time } & (
  | {
      readonly type: 'answered';
      readonly verb: string;
      readonly plural: string;
      /** Without its query. */
      readonly path: string;
      readonly code: number;
      readonly ms: number;
    }
  /** A key was written or removed. `version` 1: it is new. */
  | {
      readonly type: 'put' | 'delete';
      readonly plural: string;
      readonly version: number;
      readonly bytes: number;
    }
  /** A client that watches was told of a change. */
  | { readonly type: 'told' }
  | {
      readonly type: 'member';
      readonly state: Extract<Fact, { type: 'state' }>['state'];
      readonly led: boolean;
      /** How many do not run as they should, this one included. */
      readonly away: number;
    }
  | { readonly type: 'compacted' }
  | { readonly type: 'copied' }
  | { readonly type: 'restored' }
);

type Asked = Extract<Fact, { type: 'request' }>;

/** Requests without an answer yet; of more the oldest are forgotten. */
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

  /** A watch is answered twice when its stream ends with a refusal: it is kept until it has ended. */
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

  /** Every member tells of a compaction. */
  #pulse({ leader, compacted = 0, at }: Extract<Fact, { type: 'pulse' }>): readonly Deed[] {
    // While nobody leads, who led last is who has ended.
    this.#leader = leader ?? this.#leader;
    const before = this.#compacted;
    this.#compacted = Math.max(compacted, before ?? 0);
    return before !== undefined && compacted > before ? [{ type: 'compacted', at }] : [];
  }
}
