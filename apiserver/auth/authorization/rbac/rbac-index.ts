// Indexes roles and bindings by subject, so that an RBAC decision costs the same with ten bindings
// as with ten thousand.
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import { authenticatedGroup, type UserInfo } from '../../../apimachinery/user-info.ts';
import { namespaceOf } from '../../../storage/cache/entry.ts';
import type { PolicyRule } from '../authorizer.ts';
import { BindingIndex, roleKey, type Grant, type RoleRef } from './binding-index.ts';
import { RoleRuleCache, type StoredRole } from './role-rule-cache.ts';

/** A grant, with the user or group name that it matched. */
export interface MatchedGrant {
  readonly grant: Grant;
  readonly subjectName: string;
}

interface Binding {
  readonly role: RoleRef;
  /** The subjects' keys in the BindingIndex. */
  readonly subjects: readonly string[];
}

interface SubjectLookup {
  readonly scope: BindingIndex;
  readonly key: string;
  readonly subjectName: string;
}

const userKey = (name: string): string => `User ${name}`;
const groupKey = (name: string): string => `Group ${name}`;

export class RbacIndex {
  readonly #clusterRoles = new RoleRuleCache();
  /**
   * Roles have their own cache and parse queue, so that a user who can write Roles in one namespace
   * cannot evict or delay ClusterRoles.
   */
  readonly #roles = new RoleRuleCache();
  /** Bindings by namespace, with ClusterRoleBindings under ''. */
  readonly #scopes = new Map<string, BindingIndex>();
  /**
   * Parsed bindings by path. They are retained so that removing a binding with 20,000 subjects does
   * not block the event loop to parse it again.
   */
  readonly #bindings = new Map<string, Binding>();
  /** Incremented on every change to a role or binding. */
  changes = 0;

  /**
   * Updates the role at `path`, which is `name` or `namespace/name`. `role` is undefined if it was
   * deleted.
   */
  setRole(path: string, role: StoredRole | undefined): void {
    this.changes++;
    (path.includes('/') ? this.#roles : this.#clusterRoles).set(path, role);
  }

  /** Updates a binding. `binding` is undefined if it was deleted. */
  setBinding(path: string, binding: KubeObject | undefined): void {
    this.changes++;
    const namespace = namespaceOf(path);
    this.#removeBinding(namespace, path);
    if (binding !== undefined) this.#addBinding(namespace, path, binding);
  }

  #addBinding(namespace: string, path: string, binding: KubeObject): void {
    const role = getRoleRef(binding, namespace);
    if (role === undefined) return;
    const scope = this.#scopes.get(namespace) ?? new BindingIndex();
    this.#scopes.set(namespace, scope);
    const grantsByKind = new Map<string, readonly [Grant]>();
    const subjects = subjectsOf(binding, namespace);
    for (const [key, subjectKind] of subjects) {
      const shared = grantsByKind.get(subjectKind) ?? [{ role, binding: path, subjectKind }];
      grantsByKind.set(subjectKind, shared);
      scope.add(key, shared);
    }
    this.#bindings.set(path, { role, subjects: [...subjects.keys()] });
  }

  #removeBinding(namespace: string, path: string): void {
    const existing = this.#bindings.get(path);
    const scope = this.#scopes.get(namespace);
    if (existing === undefined || scope === undefined) return;
    this.#bindings.delete(path);
    for (const key of existing.subjects) scope.remove(key, existing.role, path);
    if (scope.isEmpty) this.#scopes.delete(namespace);
  }

  /**
   * Yields the grants of the user and its groups, cluster-wide ones first. Each role appears once
   * per subject and scope.
   */
  *grantsOf(user: UserInfo, namespace: string): Generator<MatchedGrant> {
    for (const { scope, key, subjectName } of this.#lookups(user, namespace))
      for (const grant of scope.grantsFor(key)) yield { grant, subjectName };
  }

  /**
   * Returns true if the role is bound to the user, without iterating over all of the user's grants.
   */
  isBound(user: UserInfo, namespace: string, role: RoleRef): boolean {
    for (const { scope, key } of this.#lookups(user, namespace))
      if (scope.hasRole(key, role)) return true;
    return false;
  }

  /** Yields the index keys to look up for the user and its groups. */
  *#lookups({ name, groups }: UserInfo, namespace: string): Generator<SubjectLookup> {
    for (const scopeNamespace of namespace === '' ? [''] : ['', namespace]) {
      const scope = this.#scopes.get(scopeNamespace);
      if (scope === undefined) continue;
      yield { scope, key: userKey(name), subjectName: name };
      for (const group of groups) yield { scope, key: groupKey(group), subjectName: group };
    }
  }

  /**
   * Returns true if a binding in any namespace names the user, or one of its groups other than
   * system:authenticated.
   */
  hasBindingFor({ name, groups }: UserInfo): boolean {
    const groupKeys = groups.filter((group) => group !== authenticatedGroup).map(groupKey);
    const keys = [userKey(name), ...groupKeys];
    return [...this.#scopes.values()].some((scope) => keys.some((key) => scope.has(key)));
  }

  /** Must be called before `rulesOf`. See `RoleRuleCache.prepare`. */
  prepare(ref: RoleRef): Promise<void> | undefined {
    return this.#cacheFor(ref).prepare(roleKey(ref));
  }

  /** Returns undefined if the role does not exist. */
  rulesOf(ref: RoleRef): readonly PolicyRule[] | undefined {
    return this.#cacheFor(ref).get(roleKey(ref));
  }

  #cacheFor({ namespace }: RoleRef): RoleRuleCache {
    return namespace === undefined ? this.#clusterRoles : this.#roles;
  }
}

export function getRoleRef(binding: KubeObject, namespace: string): RoleRef | undefined {
  const ref = binding['roleRef'];
  if (!isJsonObject(ref)) return undefined;
  const { kind, name } = ref;
  if (typeof name !== 'string' || (kind !== 'Role' && kind !== 'ClusterRole')) return undefined;
  // A name with a slash would resolve to a Role in an arbitrary namespace.
  if (name.includes('/')) return undefined;
  return { kind, name, namespace: kind === 'Role' ? namespace : undefined };
}

/** Maps each subject's index key to its kind. A ServiceAccount is keyed by its user name. */
function subjectsOf(binding: KubeObject, namespace: string): ReadonlyMap<string, string> {
  const subjects = binding['subjects'];
  const kinds = new Map<string, string>();
  for (const subject of Array.isArray(subjects) ? subjects.filter(isJsonObject) : []) {
    const { kind } = subject;
    const key = subjectKey(subject, namespace);
    if (typeof kind === 'string' && key !== undefined && !kinds.has(key)) kinds.set(key, kind);
  }
  return kinds;
}

function subjectKey(
  { kind, name, namespace }: JsonObject,
  bindingNamespace: string,
): string | undefined {
  if (typeof name !== 'string') return undefined;
  if (kind === 'User') return userKey(name);
  if (kind === 'Group') return groupKey(name);
  if (kind !== 'ServiceAccount') return undefined;
  const scopeNamespace =
    typeof namespace === 'string' && namespace !== '' ? namespace : bindingNamespace;
  return userKey(`${serviceAccountPrefix}${scopeNamespace}:${name}`);
}

const serviceAccountPrefix = 'system:serviceaccount:';

/** Formats a subject for a decision's reason: `User "bob"` or `ServiceAccount "web/default"`. */
export function formatSubject({ grant: { subjectKind }, subjectName }: MatchedGrant): string {
  if (subjectKind !== 'ServiceAccount') return `${subjectKind} ${JSON.stringify(subjectName)}`;
  const [scopeNamespace = '', ...name] = subjectName.slice(serviceAccountPrefix.length).split(':');
  return `${subjectKind} ${JSON.stringify(`${name.join(':')}/${scopeNamespace}`)}`;
}
