// Infers undeclared types by unification, such as the item type of `[]` or a signature's type
// parameters. A type variable is a type of kind `parameter`, compared by identity. Bindings go into
// an undo log, so that those of an overload that fails to match are rolled back without copying the
// rest.
import { areAlike, haveOneHead, partsOfType, withParts } from './type-params.js';
import { abstract, isDynamic, isUnknown, types, type Type } from './types.js';

type Variable = Extract<Type, { readonly kind: 'parameter' }>;

/** The step limit per expression, in the tens of milliseconds. Beyond it, all types unify. */
const stepsMax = 500_000;

/** Larger types become `dyn`, because repeated nesting can grow a type exponentially. */
const partsMax = 1000;

/** The simple types that accept null. Object types and opaque library types accept it too. */
const nullable: ReadonlySet<string> = new Set(['null', 'timestamp', 'duration']);
const fitsNull = (type: Type): boolean =>
  type.kind === 'object' ||
  type.kind === 'abstract' ||
  (type.kind === 'simple' && nullable.has(type.name));

/** Returns true for a type variable, `dyn` or `any`. */
const isOpen = (type: Type): boolean => type.kind === 'parameter' || isUnknown(type);

export class Inference {
  readonly #bindings = new Map<Variable, Type>();
  /** The rank of each variable, for union by rank. It keeps chains of variables short. */
  readonly #depths = new Map<Variable, number>();
  readonly #undo: (readonly [Variable, Type | undefined])[] = [];
  /** The node counts of types that contain no variable, once computed. */
  readonly #sizes = new Map<Type, number>([[types.dyn, 1]]);
  #steps = 0;
  #variables = 0;

  /** Returns a fresh type variable. */
  variable(): Variable {
    return this.variables(1)(0);
  }

  /** Reserves numbers for `count` type variables and returns a function that creates each. */
  variables(count: number): (index: number) => Variable {
    const first = this.#variables;
    this.#variables += count;
    return (index) => ({ kind: 'parameter', name: `_var${first + index}` });
  }

  /** Runs `attempt`, and rolls back its bindings if it returns false. */
  try(attempt: () => boolean): boolean {
    const known = this.#undo.length;
    if (attempt()) return true;
    while (this.#undo.length > known) {
      const [variable, before] = this.#undo.pop() ?? [];
      if (variable === undefined) break;
      if (before === undefined) this.#bindings.delete(variable);
      else this.#bindings.set(variable, before);
    }
    return false;
  }

  /** Follows bindings until it reaches a concrete type or an unbound variable. */
  known(type: Type): Type {
    let found: Type | undefined = type;
    while (found.kind === 'parameter') {
      const next = this.#bindings.get(found);
      if (next === undefined) break;
      found = next;
    }
    return found;
  }

  /**
   * A cheap check before `unify`, because most overloads do not match. Returns false if the kinds
   * of the two types rule out a match.
   */
  mayFit(first: Type, second: Type): boolean {
    const [one, other] = [this.known(first), this.known(second)];
    if (isOpen(one) || isOpen(other) || one === other) return true;
    if (one === types.error || other === types.error) return true;
    if (one === types.null || other === types.null) return fitsNull(one) && fitsNull(other);
    return haveOneHead(one, other);
  }

  /** Returns true if the two types are compatible, and binds type variables to make them so. */
  fits(first: Type, second: Type): boolean {
    const [one, other] = [this.#lastVariable(first), this.#lastVariable(second)];
    if (one === other || ++this.#steps > stepsMax) return true;
    if (one.kind === 'parameter')
      return other.kind === 'parameter' && this.#depthOf(other) < this.#depthOf(one)
        ? this.#meets(other, one)
        : this.#meets(one, other);
    if (other.kind === 'parameter') return this.#meets(other, one);
    if (isDynamic(one) || isDynamic(other)) return true;
    if (one === types.null || other === types.null) return fitsNull(one) && fitsNull(other);
    if (one.kind === 'type') return other.kind === 'type';
    const parts = partsOfType(other);
    return (
      areAlike(one, other) &&
      partsOfType(one).every((part, index) => this.fits(part, parts[index] ?? types.dyn))
    );
  }

  /**
   * Returns true if every value of type `second` also has type `first`. A variable counts as fully
   * general, even if it is bound.
   */
  isAsGeneral(first: Type, second: Type): boolean {
    if (first === second || ++this.#steps > stepsMax) return true;
    if (isOpen(first) || isOpen(second)) return isOpen(first);
    if (first.kind === 'type') return second.kind === 'type';
    const parts = partsOfType(second);
    return (
      areAlike(first, second) &&
      partsOfType(first).every((part, index) => this.isAsGeneral(part, parts[index] ?? types.dyn))
    );
  }

  /** Substitutes all bound variables. Unbound variables remain. */
  settled(type: Type): Type {
    if (type.kind === 'simple' || this.#sizes.has(type)) return type;
    return this.#resolver((variable) => variable)(type);
  }

  /** Returns a memoizing function that substitutes bound variables and makes unbound ones `dyn`. */
  closer(): (type: Type) => Type {
    return this.#resolver(() => types.dyn);
  }

  #resolver(free: (variable: Variable) => Type): (type: Type) => Type {
    const resolved = this.#rebuilder((variable) => {
      const known = this.known(variable);
      return known.kind === 'parameter' ? free(known) : resolved(known);
    });
    return resolved;
  }

  /** Replaces each variable by its name, ignoring bindings. Used for error messages. */
  named(type: Type): Type {
    return this.#rebuilder(({ name }) => abstract(name))(type);
  }

  /** Returns a function that maps the variables in a type. Shared subtypes are rebuilt once. */
  #rebuilder(ofVariable: (variable: Variable) => Type): (type: Type) => Type {
    const done = new Map<Type, Type>();
    const rebuilt = (type: Type): Type => {
      if (this.#sizes.has(type)) return type;
      const before = done.get(type);
      if (before !== undefined) return before;
      const made =
        type.kind === 'parameter' ? ofVariable(type) : this.#limited(withParts(type, rebuilt));
      done.set(type, made);
      return made;
    };
    return rebuilt;
  }

  /** Replaces an oversized type by `dyn`. A type is measured only once it has no variables. */
  #limited(type: Type): Type {
    let size = 1;
    for (const part of partsOfType(type)) size += this.#sizes.get(part) ?? NaN;
    if (size > partsMax) return types.dyn;
    if (!Number.isNaN(size)) this.#sizes.set(type, size);
    return type;
  }

  /** Returns the representative of a set of variables that are bound to each other. */
  #lastVariable(type: Type): Type {
    let last = type;
    while (last.kind === 'parameter') {
      const next = this.#bindings.get(last);
      if (next?.kind !== 'parameter') break;
      last = next;
    }
    return last;
  }

  #meets(variable: Variable, type: Type): boolean {
    const before = this.#bindings.get(variable);
    if (before !== undefined) {
      if (!this.fits(before, type)) return false;
      if (!this.isAsGeneral(type, before)) return true;
    }
    if (this.#holds(type, variable)) return this.#steps > stepsMax;
    this.#undo.push([variable, before]);
    this.#bindings.set(variable, type);
    if (type.kind === 'parameter')
      this.#depths.set(type, Math.max(this.#depthOf(type), this.#depthOf(variable) + 1));
    return true;
  }

  #depthOf(variable: Variable): number {
    return this.#depths.get(variable) ?? 0;
  }

  #holds(type: Type, variable: Variable): boolean {
    if (this.#sizes.has(type)) return false;
    const known = this.#lastVariable(type);
    if (known === variable || ++this.#steps > stepsMax) return true;
    const bound = known.kind === 'parameter' ? this.#bindings.get(known) : undefined;
    if (bound !== undefined) return this.#holds(bound, variable);
    return partsOfType(known).some((part) => this.#holds(part, variable));
  }
}
