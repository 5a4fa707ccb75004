// Tells an assertion that passed from a condition that found nothing, which both return `undefined`.
// Jest and Vitest count the calls of `expect`. node:assert and Chai leave no such evidence.
import { loadV8 } from '../../runtime/memory/v8-flags.ts';

/** Both Jest and Vitest keep the state of `expect` under this global symbol. */
const matchersSymbol = Symbol.for('$$jest-matchers-object');

interface Matchers {
  readonly state?: { readonly assertionCalls?: number };
}

function countAssertions(): number {
  // Safe because all fields are optional.
  const matchers = Reflect.get(globalThis, matchersSymbol) as Matchers | undefined;
  return matchers?.state?.assertionCalls ?? 0;
}

export interface ObservedCall {
  readonly result: unknown;
  readonly hasAsserted: boolean;
}

/**
 * Calls the function, and reports whether it called `expect`. Concurrent tests and waits share the
 * counter, so it is compared only around the function's own code: the call, and each continuation.
 */
export async function observeAssertions(call: () => unknown): Promise<ObservedCall> {
  // The playground has no node:async_hooks, so this module must load without it.
  const { AsyncLocalStorage } = process.getBuiltinModule('node:async_hooks');
  const isOwnCode = new AsyncLocalStorage<boolean>();
  let hasAsserted = false;
  let countBefore = countAssertions();
  const before = (): void => {
    countBefore = countAssertions();
  };
  const after = (): void => {
    if (isOwnCode.getStore() === true && countAssertions() > countBefore) hasAsserted = true;
  };
  // Safe because the hook is removed by a function without parameters.
  const removeHook = loadV8().promiseHooks.createHook({ before, after }) as () => void;
  try {
    const result = await isOwnCode.run(true, () => {
      const returned = call();
      after();
      return returned;
    });
    return { result, hasAsserted };
  } finally {
    removeHook();
  }
}
