// The RBAC authorizer. It keeps an index of roles and bindings up to date with informers, so that a
// decision does not read the store.
import { formatAggregate } from '../../../apimachinery/api-error.ts';
import type { ResourceRegistry } from '../../../kinds/resource-registry.ts';
import { mastersGroup, type UserInfo } from '../../../apimachinery/user-info.ts';
import type { WatchCacheManager } from '../../../storage/cache/watch-cache-manager.ts';
import { startInformer, type InformerEvent } from '../../../storage/informer.ts';
import { chargeIteration, runNowOrIncrementally } from '../../../../runtime/scheduler/yield.ts';
import type {
  Attributes,
  Authorizer,
  Decision,
  ResolvedRules,
  PolicyRule,
  RuleResolver,
} from '../authorizer.ts';
import { ruleAllows } from './policy-rule.ts';
import { estimateRulesSize } from './role-rule-cache.ts';
import type { RoleRef } from './binding-index.ts';
import { formatSubject, RbacIndex, type MatchedGrant } from './rbac-index.ts';
import type { Incremental } from '../../../../runtime/scheduler/incremental.ts';

export const rbacGroup = 'rbac.authorization.k8s.io';

/**
 * The number of rule tests per event-loop iteration, shared by all requests. Batches of up to
 * `minChargedTests` are not charged.
 */
const testsPerIteration = 5_000;
const minChargedTests = 500;
/**
 * Limits the size of a user's resolved rules. No real user comes near it, but a user who can write
 * roles could create millions of rules, and every request for them would build its own list.
 */
const maxResolvedRulesSize = 500_000;
/** The maximum number of missing roles that an error message lists. */
const maxMissingRolesListed = 100;

export interface EffectiveRules {
  readonly rules: readonly PolicyRule[];
  readonly missing: readonly RoleRef[];
  /** True if the list was truncated at the size limit. */
  readonly hasMore: boolean;
}

export interface AuthorizerInformerDeps {
  readonly resources: ResourceRegistry;
  readonly caches: WatchCacheManager;
  readonly signal: AbortSignal;
}

/** Starts an informer for a v1 resource, and resolves when it has synced. */
export function watchResource(
  { resources, caches, signal }: AuthorizerInformerDeps,
  group: string,
  plural: string,
  onChange: (event: InformerEvent) => void,
): Promise<void> {
  const cache = () => {
    const resource = resources.find(group, 'v1', plural);
    return resource && caches.for(resource);
  };
  return startInformer({ cache, clock: caches.clock, signal, onChange }).synced;
}

export class RbacAuthorizer implements Authorizer, RuleResolver {
  readonly #index = new RbacIndex();
  /** Pending until all roles and bindings have synced, and undefined afterwards. */
  #syncing: Promise<void> | undefined;

  /** Starts the informers. Decisions wait until they have synced. */
  start(deps: AuthorizerInformerDeps): void {
    const onRoleChange = ({ path, after }: InformerEvent): void => {
      this.#index.setRole(path, after);
    };
    const onBindingChange = ({ path, after }: InformerEvent): void => {
      this.#index.setBinding(path, after?.read());
    };
    const kinds = {
      clusterroles: onRoleChange,
      roles: onRoleChange,
      clusterrolebindings: onBindingChange,
      rolebindings: onBindingChange,
    };
    const syncs = Object.entries(kinds).map(([plural, onChange]) =>
      watchResource(deps, rbacGroup, plural, onChange),
    );
    this.#syncing = Promise.all(syncs).then(() => {
      this.#syncing = undefined;
    });
  }

  authorize(attributes: Attributes): Decision | Promise<Decision> {
    return this.#syncing?.then(() => this.#decide(attributes)) ?? this.#decide(attributes);
  }

  async rulesOf(user: UserInfo, namespace: string): Promise<ResolvedRules> {
    const { rules, missing, hasMore } = await this.effectiveRules(user, namespace);
    return { rules, missing: formatMissingRoles(missing, kindOf), hasMore };
  }

  /**
   * Returns the user's rules in a namespace ('' for cluster scope), and the bound roles that do not
   * exist.
   */
  async effectiveRules(user: UserInfo, namespace: string): Promise<EffectiveRules> {
    await this.#syncing;
    const rules: PolicyRule[] = [];
    const missing: RoleRef[] = [];
    let size = 0;
    for (const { grant } of this.#index.grantsOf(user, namespace)) {
      const { role } = grant;
      await this.#index.prepare(role);
      const found = this.#index.rulesOf(role);
      if (found === undefined) missing.push(role);
      else {
        size += estimateRulesSize(found);
        if (size > maxResolvedRulesSize) return { rules, missing, hasMore: true };
        for (const rule of found) rules.push(rule);
      }
    }
    return { rules, missing, hasMore: false };
  }

  /** Returns the users who have no permissions beyond those of system:authenticated. */
  async filterUnprivileged(users: readonly UserInfo[]): Promise<readonly UserInfo[]> {
    await this.#syncing;
    return users.filter(
      (user) => !user.groups.includes(mastersGroup) && !this.#index.hasBindingFor(user),
    );
  }

  /** Returns undefined if the role does not exist. */
  async rulesOfRole(role: RoleRef): Promise<readonly PolicyRule[] | undefined> {
    await this.#syncing;
    await this.#index.prepare(role);
    return this.#index.rulesOf(role);
  }

  #decide(attributes: Attributes): Decision | Promise<Decision> {
    const { changes } = this.#index;
    const decision = this.#evaluateOnce(attributes);
    if (!(decision instanceof Promise)) return decision;
    // Roles or bindings changed while the evaluation was paused. The permission may have moved to a
    // binding that was already visited, so evaluate once more.
    return decision.then((found) =>
      found.allowed || this.#index.changes === changes ? found : this.#evaluateOnce(attributes),
    );
  }

  #evaluateOnce(attributes: Attributes): Decision | Promise<Decision> {
    return runNowOrIncrementally(this.#evaluate(attributes), attributes.waiter);
  }

  /**
   * Evaluates the user's roles, nearly always in one step. It can yield, because a user who can
   * write roles could bind thousands of rules to all users.
   */
  *#evaluate(attributes: Attributes): Incremental<Decision, Promise<void>> {
    const missing: RoleRef[] = [];
    const { user, resource } = attributes;
    const namespace = resource?.namespace ?? '';
    const { changes } = this.#index;
    let testCount = 0;
    for (const matched of this.#index.grantsOf(user, namespace)) {
      const { role } = matched.grant;
      const loading = this.#index.prepare(role);
      if (loading !== undefined) yield loading;
      const rules = this.#index.rulesOf(role);
      testCount += 1 + (rules?.length ?? 0);
      if (testCount > minChargedTests) {
        if (chargeIteration(testCount / testsPerIteration)) yield;
        testCount = 0;
      }
      const isAllowed = (rule: PolicyRule): boolean => ruleAllows(rule, attributes);
      if (rules === undefined) missing.push(role);
      else if (rules.some(isAllowed)) {
        // The binding may have been removed, or the role changed, while the evaluation was paused.
        const isStillAllowed = (): boolean =>
          this.#index.isBound(user, namespace, role) &&
          this.#index.rulesOf(role)?.some(isAllowed) === true;
        if (this.#index.changes === changes || isStillAllowed()) return allowedBy(matched);
      }
    }
    return {
      allowed: false,
      reason: missing.length === 0 ? '' : `RBAC: ${formatMissingRoles(missing, kindOf)}`,
    };
  }
}

const kindOf = ({ kind }: RoleRef): string => kind.toLowerCase();

function allowedBy(matched: MatchedGrant): Decision {
  const { role, binding } = matched.grant;
  const [namespace = '', name] = binding.split('/');
  const [kind, path] =
    name === undefined ? ['ClusterRoleBinding', binding] : ['RoleBinding', `${name}/${namespace}`];
  const roleText = `${role.kind} ${JSON.stringify(role.name)}`;
  return {
    allowed: true,
    reason: `RBAC: allowed by ${kind} ${JSON.stringify(path)} of ${roleText} to ${formatSubject(matched)}`,
  };
}

/**
 * Formats not-found errors like a Go aggregate error: without duplicates, and in brackets if there
 * are several.
 */
export function formatMissingRoles(
  roles: readonly RoleRef[],
  formatKind: (role: RoleRef) => string,
): string {
  const messages = roles
    .slice(0, maxMissingRolesListed)
    .map((role) => `${formatKind(role)}.${rbacGroup} ${JSON.stringify(role.name)} not found`);
  return formatAggregate([...new Set(messages)]);
}
