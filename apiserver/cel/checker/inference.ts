// Infers undeclared types by unification, such as the item type of `[]` or a signature's type
// parameters. A type variable is a type of kind `parameter`, compared by identity. Bindings go into
// an undo log, so that those of an overload that fails to match are rolled back without copying the
// rest.
import { haveSameShape, haveSameConstructor, getTypeParams, mapTypeParams } from './type-params.ts';
import { abstractType, isDynOrError, isDynOrAny, types, type Type } from './types.ts';

type TypeVariable = Extract<Type, { readonly kind: 'parameter' }>;

/** The step limit per expression, in the tens of milliseconds. Beyond it, all types unify. */
const maxSteps = 500_000;

/** Larger types become `dyn`, because repeated nesting can grow a type exponentially. */
const maxTypeNodes = 1000;

/** The simple types that accept null. Object types and opaque library types accept it too. */
const nullable: ReadonlySet<string> = new Set(['null', 'timestamp', 'duration']);
const acceptsNull = (type: Type): boolean =>
  type.kind === 'object' ||
  type.kind === 'abstract' ||
  (type.kind === 'simple' && nullable.has(type.name));

/** Returns true for a type variable, `dyn` or `any`. */
const isOpen = (type: Type): boolean => type.kind === 'parameter' || isDynOrAny(type);

export class Inference {
  readonly #bindings = new Map<TypeVariable, Type>();
  /** The rank of each variable, for union by rank. It keeps chains of variables short. */
  readonly #ranks = new Map<TypeVariable, number>();
  readonly #undo: (readonly [TypeVariable, Type | undefined])[] = [];
  /**
   * The node counts of types that contain no variable. A type that is listed here therefore needs
   * no substitution and no occurs check.
   */
  readonly #sizes = new Map<Type, number>([[types.dyn, 1]]);
  #steps = 0;
  #variables = 0;

  variable(): TypeVariable {
    return this.variables(1)(0);
  }

  /** Reserves numbers for `count` type variables and returns a function that creates each. */
  variables(count: number): (index: number) => TypeVariable {
    const first = this.#variables;
    this.#variables += count;
    return (index) => ({ kind: 'parameter', name: `_var${first + index}` });
  }

  /** Runs `attempt`, and rolls back its bindings if it returns false. */
  try(attempt: () => boolean): boolean {
    const mark = this.#undo.length;
    if (attempt()) return true;
    while (this.#undo.length > mark) {
      const [variable, before] = this.#undo.pop() ?? [];
      if (variable === undefined) break;
      if (before === undefined) this.#bindings.delete(variable);
      else this.#bindings.set(variable, before);
    }
    return false;
  }

  /** Follows bindings until it reaches a concrete type or an unbound variable. */
  resolve(type: Type): Type {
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
  mayUnify(first: Type, second: Type): boolean {
    const [one, other] = [this.resolve(first), this.resolve(second)];
    if (isOpen(one) || isOpen(other) || one === other) return true;
    if (one === types.error || other === types.error) return true;
    if (one === types.null || other === types.null) return acceptsNull(one) && acceptsNull(other);
    return haveSameConstructor(one, other);
  }

  /** Returns true if the two types are compatible, and binds type variables to make them so. */
  unify(first: Type, second: Type): boolean {
    const [one, other] = [this.#representative(first), this.#representative(second)];
    if (one === other || ++this.#steps > maxSteps) return true;
    if (one.kind === 'parameter')
      return other.kind === 'parameter' && this.#rankOf(other) < this.#rankOf(one)
        ? this.#bind(other, one)
        : this.#bind(one, other);
    if (other.kind === 'parameter') return this.#bind(other, one);
    if (isDynOrError(one) || isDynOrError(other)) return true;
    if (one === types.null || other === types.null) return acceptsNull(one) && acceptsNull(other);
    if (one.kind === 'type') return other.kind === 'type';
    const params = getTypeParams(other);
    return (
      haveSameShape(one, other) &&
      getTypeParams(one).every((param, index) => this.unify(param, params[index] ?? types.dyn))
    );
  }

  /**
   * Returns true if every value of type `second` also has type `first`. A variable counts as fully
   * general, even if it is bound.
   */
  isAsGeneral(first: Type, second: Type): boolean {
    if (first === second || ++this.#steps > maxSteps) return true;
    if (isOpen(first) || isOpen(second)) return isOpen(first);
    if (first.kind === 'type') return second.kind === 'type';
    const params = getTypeParams(second);
    return (
      haveSameShape(first, second) &&
      getTypeParams(first).every((param, index) =>
        this.isAsGeneral(param, params[index] ?? types.dyn),
      )
    );
  }

  /** Substitutes all bound variables. Unbound variables remain. */
  substitute(type: Type): Type {
    if (type.kind === 'simple' || this.#sizes.has(type)) return type;
    return this.#createResolver((variable) => variable)(type);
  }

  /** Returns a memoizing function that substitutes bound variables and makes unbound ones `dyn`. */
  createFinalizer(): (type: Type) => Type {
    return this.#createResolver(() => types.dyn);
  }

  #createResolver(mapUnbound: (variable: TypeVariable) => Type): (type: Type) => Type {
    const substitute = this.#createRebuilder((variable) => {
      const target = this.resolve(variable);
      return target.kind === 'parameter' ? mapUnbound(target) : substitute(target);
    });
    return substitute;
  }

  /** Replaces each variable by its name, ignoring bindings. Used for error messages. */
  withVariableNames(type: Type): Type {
    return this.#createRebuilder(({ name }) => abstractType(name))(type);
  }

  /** Returns a function that maps the variables in a type. Shared subtypes are rebuilt once. */
  #createRebuilder(mapVariable: (variable: TypeVariable) => Type): (type: Type) => Type {
    const cache = new Map<Type, Type>();
    const rebuild = (type: Type): Type => {
      if (this.#sizes.has(type)) return type;
      const before = cache.get(type);
      if (before !== undefined) return before;
      const result =
        type.kind === 'parameter'
          ? mapVariable(type)
          : this.#limitSize(mapTypeParams(type, rebuild));
      cache.set(type, result);
      return result;
    };
    return rebuild;
  }

  /** Replaces an oversized type by `dyn`. A type is measured only once it has no variables. */
  #limitSize(type: Type): Type {
    let size = 1;
    // An unmeasured parameter makes the sum NaN, which is neither too large nor recorded.
    for (const param of getTypeParams(type)) size += this.#sizes.get(param) ?? NaN;
    if (size > maxTypeNodes) return types.dyn;
    if (!Number.isNaN(size)) this.#sizes.set(type, size);
    return type;
  }

  /** Returns the representative of a set of variables that are bound to each other. */
  #representative(type: Type): Type {
    let last = type;
    while (last.kind === 'parameter') {
      const next = this.#bindings.get(last);
      if (next?.kind !== 'parameter') break;
      last = next;
    }
    return last;
  }

  /** Returns false on a conflict. A variable that is already bound keeps the more general type. */
  #bind(variable: TypeVariable, type: Type): boolean {
    const before = this.#bindings.get(variable);
    if (before !== undefined) {
      if (!this.unify(before, type)) return false;
      if (!this.isAsGeneral(type, before)) return true;
    }
    // Past the step limit `#contains` is always true, and the types unify without a binding.
    if (this.#contains(type, variable)) return this.#steps > maxSteps;
    this.#undo.push([variable, before]);
    this.#bindings.set(variable, type);
    if (type.kind === 'parameter')
      this.#ranks.set(type, Math.max(this.#rankOf(type), this.#rankOf(variable) + 1));
    return true;
  }

  #rankOf(variable: TypeVariable): number {
    return this.#ranks.get(variable) ?? 0;
  }

  /** The occurs check: a variable must not be bound to a type that contains it. */
  #contains(type: Type, variable: TypeVariable): boolean {
    if (this.#sizes.has(type)) return false;
    const root = this.#representative(type);
    if (root === variable || ++this.#steps > maxSteps) return true;
    const bound = root.kind === 'parameter' ? this.#bindings.get(root) : undefined;
    if (bound !== undefined) return this.#contains(bound, variable);
    return getTypeParams(root).some((param) => this.#contains(param, variable));
  }
}
