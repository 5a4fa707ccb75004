// Decides which keys a console viewer may see: those of the resources that the user may list. A key
// stays hidden while its first authorization decision is pending.
import type { Authorizer } from '../auth/authorization/authorizer.js';
import { mastersGroup, type UserInfo } from '../apimachinery/user-info.js';
import type { Fact } from './events.js';

export type ResourceOfKey = (key: string) =>
  | {
      readonly group: string;
      readonly version: string;
      readonly plural: string;
      /** Empty for cluster-scoped resources. */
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

/** Decisions expire, because permissions can be revoked during a session. */
const verdictKeptMs = 10_000;
/** Limits the cache, because a viewer can request keys in arbitrary namespaces. */
const verdictsMax = 10_000;

export class Sight {
  readonly #parts: SightParts | undefined;
  readonly #now: () => number;
  /** Cached decisions per viewer, which are released with the session. */
  readonly #verdicts = new WeakMap<UserInfo, Map<string, Verdict>>();

  /** `deps` is undefined if only the owner can log in. */
  constructor(parts: SightParts | undefined, now: () => number) {
    this.#parts = parts;
    this.#now = now;
  }

  /**
   * Returns a predicate for the keys that the user may read, or undefined if the user may read all
   * keys.
   */
  of(user: UserInfo | undefined): ((key: string) => boolean) | undefined {
    if (user === undefined || user.groups.includes(mastersGroup)) return undefined;
    const verdicts = this.#verdicts.get(user) ?? new Map<string, Verdict>();
    this.#verdicts.set(user, verdicts);
    return (key) => this.#mayRead(user, key, verdicts);
  }

  /**
   * Returns the event without what the viewer may not see, or undefined if the whole event is
   * hidden.
   */
  static shown(fact: Fact, mayRead: (key: string) => boolean): Fact | undefined {
    switch (fact.type) {
      case 'changed': {
        const changes = fact.changes.filter(({ key }) => mayRead(key));
        return { ...fact, changes, more: fact.more + fact.changes.length - changes.length };
      }
      case 'asks':
        return mayRead(fact.key) ? fact : undefined;
      // These events describe other users and their requests, and may name objects that the viewer
      // cannot read.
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
    // The previous decision applies until the new one arrives.
    return keep(known?.isAllowed === true);
  }
}
