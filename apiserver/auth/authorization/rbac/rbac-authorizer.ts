// The RBAC authorizer. It keeps an index of roles and bindings up to date with informers, so that a
// decision does not read the store.
import type { Clock } from '../../../../store/index.js';
import type { Catalog } from '../../../kinds/resource-registry.js';
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { mastersGroup, type UserInfo } from '../../../apimachinery/user-info.js';
import type { StoredEntry } from '../../../storage/cache/entry.js';
import type { WatchCaches } from '../../../storage/cache/watch-cache-manager.js';
import { inform, type Told } from '../../../storage/informer.js';
import { fillTurn, nowOrInLaterTurns, type WaitingSteps } from '../../../../runtime/scheduler/yield.js';
import type {
  Attributes,
  Authorizer,
  Decision,
  HeldRules,
  PolicyRule,
  RuleResolver,
} from '../authorizer.js';
import { allows } from './policy-rule.js';
import { wordsOf } from './role-rule-cache.js';
import type { RoleRef } from './binding-index.js';
import { holderText, RoleBook, type Held as HeldGrant } from './rbac-index.js';

export const rbacGroup = 'rbac.authorization.k8s.io';

/**
 * The number of rule tests per event-loop iteration, shared by all requests. Batches of up to
 * `minChargedTests` are not charged.
 */
const testsPerTurn = 5_000;
const fewTests = 500;
/**
 * Limits the size of a user's resolved rules. No real user comes near it, but a user who can write
 * roles could create millions of rules, and every request for them would build its own list.
 */
const heldWordsMax = 500_000;
/** The maximum number of missing roles that an error message lists. */
const missingShownMax = 100;

export interface Held {
  readonly rules: readonly PolicyRule[];
  readonly missing: readonly RoleRef[];
  /** True if the list was truncated at the size limit. */
  readonly hasMore: boolean;
}

export interface Followed {
  readonly catalog: Catalog;
  readonly caches: WatchCaches;
  readonly signal: AbortSignal;
}

export class Rbac implements Authorizer, RuleResolver {
  readonly #book: RoleBook;
  /** Pending until all roles and bindings have synced, and undefined afterwards. */
  #starting: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#book = new RoleBook(clock);
  }

  /** Starts the informers. Decisions wait until they have synced. */
  follow(followed: Followed): void {
    const role = ({ path, after }: Told): void => {
      this.#book.setRole(path, after);
    };
    const binding = ({ path, after }: Told): void => {
      this.#book.setBinding(path, objectOf(after));
    };
    const kinds = {
      clusterroles: role,
      roles: role,
      clusterrolebindings: binding,
      rolebindings: binding,
    };
    const starting = Object.entries(kinds).map(([plural, tell]) => {
      const { catalog, caches, signal } = followed;
      const cache = () => {
        const row = catalog.find(rbacGroup, 'v1', plural);
        return row && caches.for(row);
      };
      return inform({ cache, clock: caches.clock, signal, tell }).synced;
    });
    this.#starting = Promise.all(starting).then(() => {
      this.#starting = undefined;
    });
  }

  authorize(attributes: Attributes): Decision | Promise<Decision> {
    return this.#starting?.then(() => this.#decide(attributes)) ?? this.#decide(attributes);
  }

  async rulesOf(user: UserInfo, namespace: string): Promise<HeldRules> {
    const { rules, missing, hasMore } = await this.held(user, namespace);
    return { rules, missing: notFound(missing, kindOf), hasMore };
  }

  /**
   * Returns the user's rules in a namespace ('' for cluster scope), and the bound roles that do not
   * exist.
   */
  async held(user: UserInfo, namespace: string): Promise<Held> {
    await this.#starting;
    const rules: PolicyRule[] = [];
    const missing: RoleRef[] = [];
    let words = 0;
    for (const { grant } of this.#book.grantsOf(user, namespace)) {
      const { role } = grant;
      await this.#book.turnFor(role);
      const found = this.#book.rulesOf(role);
      if (found === undefined) missing.push(role);
      else {
        words += wordsOf(found);
        if (words > heldWordsMax) return { rules, missing, hasMore: true };
        for (const rule of found) rules.push(rule);
      }
    }
    return { rules, missing, hasMore: false };
  }

  /** Returns the users who have no permissions beyond those of system:authenticated. */
  async powerless(users: readonly UserInfo[]): Promise<readonly UserInfo[]> {
    await this.#starting;
    return users.filter((user) => !user.groups.includes(mastersGroup) && !this.#book.names(user));
  }

  /** Returns undefined if the role does not exist. */
  async rulesOfRole(role: RoleRef): Promise<readonly PolicyRule[] | undefined> {
    await this.#starting;
    await this.#book.turnFor(role);
    return this.#book.rulesOf(role);
  }

  #decide(attributes: Attributes): Decision | Promise<Decision> {
    const { changes } = this.#book;
    const decision = this.#lookOnce(attributes);
    if (!(decision instanceof Promise)) return decision;
    // Roles or bindings changed while the evaluation was paused. The permission may have moved to a
    // binding that was already visited, so evaluate once more.
    return decision.then((found) =>
      found.allowed || this.#book.changes === changes ? found : this.#lookOnce(attributes),
    );
  }

  #lookOnce(attributes: Attributes): Decision | Promise<Decision> {
    return nowOrInLaterTurns(this.#look(attributes), attributes.waiter);
  }

  /**
   * Evaluates the user's roles, nearly always in one step. It can yield, because a user who can
   * write roles could bind thousands of rules to all users.
   */
  *#look(attributes: Attributes): WaitingSteps<Decision> {
    const missing: RoleRef[] = [];
    const { user, resource } = attributes;
    const namespace = resource?.namespace ?? '';
    const { changes } = this.#book;
    let asked = 0;
    for (const held of this.#book.grantsOf(user, namespace)) {
      const { role } = held.grant;
      const turn = this.#book.turnFor(role);
      if (turn !== undefined) yield turn;
      const rules = this.#book.rulesOf(role);
      asked += 1 + (rules?.length ?? 0);
      if (asked > fewTests) {
        if (fillTurn(asked / testsPerTurn)) yield;
        asked = 0;
      }
      const isAllowed = (rule: PolicyRule): boolean => allows(rule, attributes);
      if (rules === undefined) missing.push(role);
      else if (rules.some(isAllowed)) {
        // The binding may have been removed, or the role changed, while the evaluation was paused.
        const isStillSo = (): boolean =>
          this.#book.gives(user, namespace, role) &&
          this.#book.rulesOf(role)?.some(isAllowed) === true;
        if (this.#book.changes === changes || isStillSo()) return allowedBy(held);
      }
    }
    return {
      allowed: false,
      reason: missing.length === 0 ? '' : `RBAC: ${notFound(missing, kindOf)}`,
    };
  }
}

const kindOf = ({ kind }: RoleRef): string => kind.toLowerCase();

const objectOf = (entry: StoredEntry | undefined): KubeObject | undefined => entry?.read();

function allowedBy(held: HeldGrant): Decision {
  const { role, binding } = held.grant;
  const [namespace = '', name] = binding.split('/');
  const [kind, path] =
    name === undefined ? ['ClusterRoleBinding', binding] : ['RoleBinding', `${name}/${namespace}`];
  const of = `${role.kind} ${JSON.stringify(role.name)}`;
  return {
    allowed: true,
    reason: `RBAC: allowed by ${kind} ${JSON.stringify(path)} of ${of} to ${holderText(held)}`,
  };
}

/**
 * Formats not-found errors like a Go aggregate error: without duplicates, and in brackets if there
 * are several.
 */
export function notFound(roles: readonly RoleRef[], what: (role: RoleRef) => string): string {
  const texts = [
    ...new Set(
      roles
        .slice(0, missingShownMax)
        .map((role) => `${what(role)}.${rbacGroup} ${JSON.stringify(role.name)} not found`),
    ),
  ];
  return texts.length <= 1 ? texts.join() : `[${texts.join(', ')}]`;
}
