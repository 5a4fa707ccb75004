// Decides which keys a console viewer may see: those of the resources that the user may list. A key
// stays hidden while its first authorization decision is pending.
import type { Authorizer } from '../apiserver/auth/authorization/authorizer.ts';
import { mastersGroup, type UserInfo } from '../apiserver/apimachinery/user-info.ts';
import type { ConsoleEvent } from './events.ts';

export type ResourceOfKey = (key: string) =>
  | {
      readonly group: string;
      readonly version: string;
      readonly plural: string;
      readonly kind: string;
      /** Empty for cluster-scoped resources. */
      readonly namespace: string;
    }
  | undefined;

export interface ViewerPermissionsDeps {
  readonly authorizer: Authorizer;
  readonly resourceOf: ResourceOfKey;
}

interface CachedDecision {
  readonly isAllowed: boolean;
  readonly atMs: number;
}

/** Decisions expire, because permissions can be revoked during a session. */
const decisionTtlMs = 10_000;
/** Limits the cache, because a viewer can request keys in arbitrary namespaces. */
const maxCachedDecisions = 10_000;

export class ViewerPermissions {
  readonly #deps: ViewerPermissionsDeps | undefined;
  readonly #now: () => number;
  /** Cached decisions per viewer, which are released with the session. */
  readonly #decisions = new WeakMap<UserInfo, Map<string, CachedDecision>>();

  /** `deps` is undefined if only the owner can log in. */
  constructor(deps: ViewerPermissionsDeps | undefined, now: () => number) {
    this.#deps = deps;
    this.#now = now;
  }

  /**
   * Returns a predicate for the keys that the user may read, or undefined if the user may read all
   * keys.
   */
  keyFilter(user: UserInfo | undefined): ((key: string) => boolean) | undefined {
    if (user === undefined || user.groups.includes(mastersGroup)) return undefined;
    const decisions = this.#decisions.get(user) ?? new Map<string, CachedDecision>();
    this.#decisions.set(user, decisions);
    return (key) => this.#mayRead(user, key, decisions);
  }

  /**
   * Returns the event without what the viewer may not see, or undefined if the whole event is
   * hidden.
   */
  static filterEvent(
    event: ConsoleEvent,
    mayRead: (key: string) => boolean,
  ): ConsoleEvent | undefined {
    switch (event.type) {
      case 'changed': {
        const changes = event.changes.filter(({ key }) => mayRead(key));
        const { type, at, member, revision } = event;
        const more = event.more + event.changes.length - changes.length;
        return { type, at, member, revision, changes, more };
      }
      case 'restored':
        return { ...event, discarded: event.discarded.filter(({ key }) => mayRead(key)) };
      case 'txn':
        return mayRead(event.key) ? event : undefined;
      // These events describe other users and their requests, and may name objects that the viewer
      // cannot read.
      case 'request':
      case 'user':
      case 'written':
      case 'reconciled':
      case 'defaulted':
      case 'response':
        return undefined;
      default:
        return event;
    }
  }

  #mayRead(user: UserInfo, key: string, decisions: Map<string, CachedDecision>): boolean {
    const target = this.#deps?.resourceOf(key);
    if (this.#deps === undefined || target === undefined) return false;
    const id = `${target.plural}.${target.group}/${target.namespace}`;
    const cached = decisions.get(id);
    const atMs = this.#now();
    if (cached !== undefined && atMs - cached.atMs < decisionTtlMs) return cached.isAllowed;
    const cacheDecision = (isAllowed: boolean): boolean => {
      if (decisions.size >= maxCachedDecisions) decisions.clear();
      decisions.set(id, { isAllowed, atMs });
      return isAllowed;
    };
    const resource = { ...target, subresource: '', name: '' };
    const decision = this.#deps.authorizer.authorize({ user, verb: 'list', resource, path: key });
    if (!(decision instanceof Promise)) return cacheDecision(decision.allowed);
    decision.then(
      ({ allowed }) => cacheDecision(allowed),
      () => decisions.delete(id),
    );
    // The previous decision applies until the new one arrives.
    return cacheDecision(cached?.isAllowed === true);
  }
}
