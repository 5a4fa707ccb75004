// Indexes the role bindings of one namespace by subject. A binding may name 20,000 subjects that
// have no other binding, so those subjects share one grant list. A subject with many grants gets
// its own maps, so that each of its roles is visited once.

export interface RoleRef {
  readonly kind: string;
  readonly name: string;
  /** Undefined for a ClusterRole. */
  readonly namespace: string | undefined;
}

export interface Grant {
  readonly role: RoleRef;
  /** The binding's `name` or `namespace/name`. */
  readonly binding: string;
  /** The subject's kind in the binding: User, Group or ServiceAccount. */
  readonly subjectKind: string;
}

type GrantList = readonly Grant[];
/** Grants by role key and then by binding. */
type GrantsByRole = Map<string, Map<string, Grant>>;

/** A subject with more grants than this is indexed by role. */
const maxListLength = 8;

/** Returns a key that is unique across Roles and ClusterRoles. */
export const roleKey = ({ name, namespace }: RoleRef): string =>
  namespace === undefined ? name : `${namespace}/${name}`;

export class BindingIndex {
  readonly #bySubject = new Map<string, GrantList | GrantsByRole>();

  get isEmpty(): boolean {
    return this.#bySubject.size === 0;
  }

  has(subject: string): boolean {
    return this.#bySubject.has(subject);
  }

  /** @param sharedList A list of one grant, which several subjects may share. */
  add(subject: string, sharedList: readonly [Grant]): void {
    const existing = this.#bySubject.get(subject);
    if (existing instanceof Map) addTo(existing, sharedList[0]);
    else if (existing === undefined) this.#bySubject.set(subject, sharedList);
    else this.#bySubject.set(subject, indexIfLarge([...existing, ...sharedList]));
  }

  remove(subject: string, role: RoleRef, binding: string): void {
    const existing = this.#bySubject.get(subject);
    if (existing === undefined) return;
    if (existing instanceof Map) {
      const bindings = existing.get(roleKey(role));
      bindings?.delete(binding);
      if (bindings?.size === 0) existing.delete(roleKey(role));
      if (existing.size === 0) this.#bySubject.delete(subject);
      return;
    }
    const remaining = existing.filter((grant) => grant.binding !== binding);
    if (remaining.length === 0) this.#bySubject.delete(subject);
    else this.#bySubject.set(subject, remaining);
  }

  hasRole(subject: string, role: RoleRef): boolean {
    const existing = this.#bySubject.get(subject);
    return existing instanceof Map
      ? existing.has(roleKey(role))
      : existing?.some((grant) => isSameRole(grant.role, role)) === true;
  }

  /** Yields one grant for each role that is bound to the subject. */
  *grantsFor(subject: string): Generator<Grant> {
    const existing = this.#bySubject.get(subject);
    if (existing === undefined) return;
    if (existing instanceof Map) {
      for (const bindings of existing.values()) {
        const [first] = bindings.values();
        if (first !== undefined) yield first;
      }
      return;
    }
    for (const [index, grant] of existing.entries())
      if (!existing.slice(0, index).some(({ role }) => isSameRole(role, grant.role))) yield grant;
  }
}

const isSameRole = (a: RoleRef, b: RoleRef): boolean =>
  a.name === b.name && a.namespace === b.namespace;

function indexIfLarge(grants: GrantList): GrantList | GrantsByRole {
  if (grants.length <= maxListLength) return grants;
  const byRole: GrantsByRole = new Map();
  for (const grant of grants) addTo(byRole, grant);
  return byRole;
}

function addTo(byRole: GrantsByRole, grant: Grant): void {
  const key = roleKey(grant.role);
  const bindings = byRole.get(key) ?? new Map<string, Grant>();
  byRole.set(key, bindings.set(grant.binding, grant));
}
