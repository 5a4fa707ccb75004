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

type Few = readonly Grant[];
/** Grants by role key and then by binding. */
type Many = Map<string, Map<string, Grant>>;

const fewMax = 8;

/** Returns a key that is unique across Roles and ClusterRoles. */
export const roleKey = ({ name, namespace }: RoleRef): string =>
  namespace === undefined ? name : `${namespace}/${name}`;

export class Grants {
  readonly #bySubject = new Map<string, Few | Many>();

  get isEmpty(): boolean {
    return this.#bySubject.size === 0;
  }

  has(subject: string): boolean {
    return this.#bySubject.has(subject);
  }

  /** @param sharedList A list of one grant, which several subjects may share. */
  add(subject: string, given: readonly [Grant]): void {
    const held = this.#bySubject.get(subject);
    if (held instanceof Map) addTo(held, given[0]);
    else if (held === undefined) this.#bySubject.set(subject, given);
    else this.#bySubject.set(subject, grown([...held, ...given]));
  }

  remove(subject: string, role: RoleRef, binding: string): void {
    const held = this.#bySubject.get(subject);
    if (held === undefined) return;
    if (held instanceof Map) {
      const bindings = held.get(roleKey(role));
      bindings?.delete(binding);
      if (bindings?.size === 0) held.delete(roleKey(role));
      if (held.size === 0) this.#bySubject.delete(subject);
      return;
    }
    const rest = held.filter((grant) => grant.binding !== binding);
    if (rest.length === 0) this.#bySubject.delete(subject);
    else this.#bySubject.set(subject, rest);
  }

  gives(subject: string, role: RoleRef): boolean {
    const held = this.#bySubject.get(subject);
    return held instanceof Map
      ? held.has(roleKey(role))
      : held?.some((grant) => isSame(grant.role, role)) === true;
  }

  /** Yields one grant for each role that is bound to the subject. */
  *of(subject: string): Generator<Grant> {
    const held = this.#bySubject.get(subject);
    if (held === undefined) return;
    if (held instanceof Map) {
      for (const bindings of held.values()) {
        const [first] = bindings.values();
        if (first !== undefined) yield first;
      }
      return;
    }
    for (const [index, grant] of held.entries())
      if (!held.slice(0, index).some(({ role }) => isSame(role, grant.role))) yield grant;
  }
}

const isSame = (a: RoleRef, b: RoleRef): boolean =>
  a.name === b.name && a.namespace === b.namespace;

function grown(grants: Few): Few | Many {
  if (grants.length <= fewMax) return grants;
  const many: Many = new Map();
  for (const grant of grants) addTo(many, grant);
  return many;
}

function addTo(many: Many, grant: Grant): void {
  const key = roleKey(grant.role);
  const bindings = many.get(key) ?? new Map<string, Grant>();
  many.set(key, bindings.set(grant.binding, grant));
}
