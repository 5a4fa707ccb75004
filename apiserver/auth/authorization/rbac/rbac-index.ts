// Indexes roles and bindings by subject, so that an RBAC decision costs the same with ten bindings
// as with ten thousand.
import type { Clock } from '../../../../store/index.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../../../apimachinery/kube-object.js';
import { authenticatedGroup, type UserInfo } from '../../../apimachinery/user-info.js';
import { namespaceOf } from '../../../storage/cache/entry.js';
import type { PolicyRule } from '../authorizer.js';
import { Grants, roleKey, type Grant, type RoleRef } from './binding-index.js';
import { ReadRoles, type Readable } from './role-rule-cache.js';

/** A grant, with the user or group name that it matched. */
export interface Held {
  readonly grant: Grant;
  readonly holder: string;
}

interface Binding {
  readonly role: RoleRef;
  /** The subjects' keys in the BindingIndex. */
  readonly subjects: readonly string[];
}

interface Place {
  readonly scope: Grants;
  readonly key: string;
  readonly holder: string;
}

const userKey = (name: string): string => `User ${name}`;
const groupKey = (name: string): string => `Group ${name}`;

export class RoleBook {
  readonly #clusterRoles: ReadRoles;
  /**
   * Roles have their own cache and parse queue, so that a user who can write Roles in one namespace
   * cannot evict or delay ClusterRoles.
   */
  readonly #roles: ReadRoles;
  /** Bindings by namespace, with ClusterRoleBindings under ''. */
  readonly #scopes = new Map<string, Grants>();
  /**
   * Parsed bindings by path. They are retained so that removing a binding with 20,000 subjects does
   * not block the event loop to parse it again.
   */
  readonly #bindings = new Map<string, Binding>();
  /** Incremented on every change to a role or binding. */
  changes = 0;

  constructor(clock: Clock) {
    this.#clusterRoles = new ReadRoles(clock);
    this.#roles = new ReadRoles(clock);
  }

  /**
   * Updates the role at `path`, which is `name` or `namespace/name`. `role` is undefined if it was
   * deleted.
   */
  setRole(path: string, role: Readable | undefined): void {
    this.changes++;
    (path.includes('/') ? this.#roles : this.#clusterRoles).set(path, role);
  }

  /** Updates a binding. `binding` is undefined if it was deleted. */
  setBinding(path: string, binding: KubeObject | undefined): void {
    this.changes++;
    const namespace = namespaceOf(path);
    this.#forget(namespace, path);
    if (binding !== undefined) this.#learn(namespace, path, binding);
  }

  #learn(namespace: string, path: string, binding: KubeObject): void {
    const role = roleOf(binding, namespace);
    if (role === undefined) return;
    const scope = this.#scopes.get(namespace) ?? new Grants();
    this.#scopes.set(namespace, scope);
    const given = new Map<string, readonly [Grant]>();
    const subjects = subjectsOf(binding, namespace);
    for (const [key, subjectKind] of subjects) {
      const shared = given.get(subjectKind) ?? [{ role, binding: path, subjectKind }];
      given.set(subjectKind, shared);
      scope.add(key, shared);
    }
    this.#bindings.set(path, { role, subjects: [...subjects.keys()] });
  }

  #forget(namespace: string, path: string): void {
    const known = this.#bindings.get(path);
    const scope = this.#scopes.get(namespace);
    if (known === undefined || scope === undefined) return;
    this.#bindings.delete(path);
    for (const key of known.subjects) scope.remove(key, known.role, path);
    if (scope.isEmpty) this.#scopes.delete(namespace);
  }

  /**
   * Yields the grants of the user and its groups, cluster-wide ones first. Each role appears once
   * per subject and scope.
   */
  *grantsOf(user: UserInfo, namespace: string): Generator<Held> {
    for (const { scope, key, holder } of this.#placesOf(user, namespace))
      for (const grant of scope.of(key)) yield { grant, holder };
  }

  /**
   * Returns true if the role is bound to the user, without iterating over all of the user's grants.
   */
  gives(user: UserInfo, namespace: string, role: RoleRef): boolean {
    for (const { scope, key } of this.#placesOf(user, namespace))
      if (scope.gives(key, role)) return true;
    return false;
  }

  /** Yields the index keys to look up for the user and its groups. */
  *#placesOf({ name, groups }: UserInfo, namespace: string): Generator<Place> {
    for (const place of namespace === '' ? [''] : ['', namespace]) {
      const scope = this.#scopes.get(place);
      if (scope === undefined) continue;
      yield { scope, key: userKey(name), holder: name };
      for (const group of groups) yield { scope, key: groupKey(group), holder: group };
    }
  }

  /**
   * Returns true if a binding in any namespace names the user, or one of its groups other than
   * system:authenticated.
   */
  names({ name, groups }: UserInfo): boolean {
    const own = groups.filter((group) => group !== authenticatedGroup).map(groupKey);
    const keys = [userKey(name), ...own];
    return [...this.#scopes.values()].some((scope) => keys.some((key) => scope.has(key)));
  }

  /** Must be called before `rulesOf`. See `RoleRuleCache.prepare`. */
  turnFor(ref: RoleRef): Promise<void> | undefined {
    return this.#like(ref).turnFor(roleKey(ref));
  }

  /** Returns undefined if the role does not exist. */
  rulesOf(ref: RoleRef): readonly PolicyRule[] | undefined {
    return this.#like(ref).get(roleKey(ref));
  }

  #like({ namespace }: RoleRef): ReadRoles {
    return namespace === undefined ? this.#clusterRoles : this.#roles;
  }
}

export function roleOf(binding: KubeObject, namespace: string): RoleRef | undefined {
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
    const key = keyOf(subject, namespace);
    if (typeof kind === 'string' && key !== undefined && !kinds.has(key)) kinds.set(key, kind);
  }
  return kinds;
}

function keyOf({ kind, name, namespace }: JsonObject, own: string): string | undefined {
  if (typeof name !== 'string') return undefined;
  if (kind === 'User') return userKey(name);
  if (kind === 'Group') return groupKey(name);
  if (kind !== 'ServiceAccount') return undefined;
  const place = typeof namespace === 'string' && namespace !== '' ? namespace : own;
  return userKey(`${accountPrefix}${place}:${name}`);
}

const accountPrefix = 'system:serviceaccount:';

/** Formats a subject for a decision's reason: `User "bob"` or `ServiceAccount "default/web"`. */
export function holderText({ grant: { subjectKind }, holder }: Held): string {
  if (subjectKind !== 'ServiceAccount') return `${subjectKind} ${JSON.stringify(holder)}`;
  const [place = '', ...name] = holder.slice(accountPrefix.length).split(':');
  return `${subjectKind} ${JSON.stringify(`${name.join(':')}/${place}`)}`;
}
