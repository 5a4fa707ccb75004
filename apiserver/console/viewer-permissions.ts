// Sight: what one viewer may see: the keys of resources that the user may list. What is not known yet is not shown yet.
import type { Authorizer } from '../auth/authorization/authorizer.js';
import { mastersGroup, type UserInfo } from '../apimachinery/user-info.js';
import type { Fact } from './events.js';

export type ResourceOfKey = (key: string) =>
  | {
      readonly group: string;
      readonly version: string;
      readonly plural: string;
      /** '' = of the whole cluster. */
      readonly namespace: string;
    }
  | undefined;

export interface SightParts {
  readonly authorizer: Authorizer;
  readonly resourceOf: ResourceOfKey;
}

interface Verdict {
  readonly isAllowed: boolean;
  readonly atMs: number;
}

/** Rights may be taken away while somebody looks. */
const verdictKeptMs = 10_000;
/** Whoever asks for keys that are not there makes up namespaces. */
const verdictsMax = 10_000;

export class Sight {
  readonly #parts: SightParts | undefined;
  readonly #now: () => number;
  /** Of each viewer, as long as there is one. */
  readonly #verdicts = new WeakMap<UserInfo, Map<string, Verdict>>();

  /** `parts` undefined: nobody but who runs the server comes. */
  constructor(parts: SightParts | undefined, now: () => number) {
    this.#parts = parts;
    this.#now = now;
  }

  /** Undefined: everything. */
  of(user: UserInfo | undefined): ((key: string) => boolean) | undefined {
    if (user === undefined || user.groups.includes(mastersGroup)) return undefined;
    const verdicts = this.#verdicts.get(user) ?? new Map<string, Verdict>();
    this.#verdicts.set(user, verdicts);
    return (key) => this.#mayRead(user, key, verdicts);
  }

  /** The fact as this viewer may have it; undefined: not at all. */
  static shown(fact: Fact, mayRead: (key: string) => boolean): Fact | undefined {
    switch (fact.type) {
      case 'changed': {
        const changes = fact.changes.filter(({ key }) => mayRead(key));
        return { ...fact, changes, more: fact.more + fact.changes.length - changes.length };
      }
      case 'asks':
        return mayRead(fact.key) ? fact : undefined;
      // Who else is there, what they ask for, and what they are told, may name what this one may not read.
      case 'request':
      case 'user':
      case 'filled':
      case 'answered':
        return undefined;
      default:
        return fact;
    }
  }

  #mayRead(user: UserInfo, key: string, verdicts: Map<string, Verdict>): boolean {
    const owner = this.#parts?.resourceOf(key);
    if (this.#parts === undefined || owner === undefined) return false;
    const id = `${owner.plural}.${owner.group}/${owner.namespace}`;
    const known = verdicts.get(id);
    const atMs = this.#now();
    if (known !== undefined && atMs - known.atMs < verdictKeptMs) return known.isAllowed;
    const keep = (isAllowed: boolean): boolean => {
      if (verdicts.size >= verdictsMax) verdicts.clear();
      verdicts.set(id, { isAllowed, atMs });
      return isAllowed;
    };
    const resource = { ...owner, subresource: '', name: '' };
    const asked = this.#parts.authorizer.authorize({ user, verb: 'list', resource, path: key });
    if (!(asked instanceof Promise)) return keep(asked.allowed);
    asked.then(
      ({ allowed }) => keep(allowed),
      () => verdicts.delete(id),
    );
    // Until the answer is there it is as it was.
    return keep(known?.isAllowed === true);
  }
}
