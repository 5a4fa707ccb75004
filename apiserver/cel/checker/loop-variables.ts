// Tracks the comprehension variables in scope, each with an associated value such as its type.
import { withoutDot } from './names.js';

export class LoopVariables<T> {
  /** A stack of values per name, with the innermost last. */
  readonly #known = new Map<string, T[]>();

  /** Runs `work` with the variables in scope. */
  within<R>(variables: readonly (readonly [string, T])[], work: () => R): R {
    for (const [name, value] of variables) {
      const others = this.#known.get(name);
      if (others === undefined) this.#known.set(name, [value]);
      else others.push(value);
    }
    const result = work();
    for (const [name] of variables) this.#known.get(name)?.pop();
    return result;
  }

  /** Returns the innermost binding, or the outermost one if the name has a leading dot. */
  get(name: string): T | undefined {
    const plain = withoutDot(name);
    return this.#known.get(plain)?.at(plain === name ? -1 : 0);
  }
}
