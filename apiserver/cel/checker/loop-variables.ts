// Tracks the comprehension variables in scope, each with an associated value such as its type.
import { stripLeadingDot } from './names.ts';

export class LoopVariables<T> {
  /** A stack of values per name, with the innermost last. */
  readonly #bindings = new Map<string, T[]>();

  within<R>(variables: readonly (readonly [string, T])[], work: () => R): R {
    for (const [name, value] of variables) {
      const stack = this.#bindings.get(name);
      if (stack === undefined) this.#bindings.set(name, [value]);
      else stack.push(value);
    }
    const result = work();
    for (const [name] of variables) this.#bindings.get(name)?.pop();
    return result;
  }

  /** Returns the innermost binding, or the outermost one if the name has a leading dot. */
  get(name: string): T | undefined {
    const plain = stripLeadingDot(name);
    return this.#bindings.get(plain)?.at(plain === name ? -1 : 0);
  }
}
