// Detects a failed test from an afterEach hook, which each framework allows in its own way.
import type { Framework } from './framework.js';

/** The first argument of a hook: `task` in vitest, and the other fields in node:test. */
interface HookArgument {
  readonly task?: { readonly name: string; readonly result?: { readonly state: string } };
  readonly name?: string;
  readonly passed?: boolean;
}

interface MochaContext {
  readonly currentTest?: { readonly title: string; readonly state?: string };
  readonly timeout?: (ms: number) => void;
}

interface JestState {
  readonly currentlyRunningTest?: { readonly name: string; readonly errors: unknown[] } | null;
}

/** Calls `onFailure` with the name of each test that has failed, and allows it `timeoutMs`. */
export function afterFailedTest(
  { afterEach }: Framework,
  timeoutMs: number,
  onFailure: (name: string) => Promise<void>,
): void {
  // A declared parameter would be a `done` callback in jest and mocha, and a fixture in vitest.
  async function hook(this: MochaContext | undefined): Promise<void> {
    // eslint-disable-next-line prefer-rest-params -- See above.
    const argument = arguments[0] as HookArgument | undefined; // Safe because all fields are optional.
    const name = nameOfFailedTest(argument ?? {}, this ?? {});
    if (name === undefined) return;
    if (this?.currentTest) this.timeout?.(timeoutMs);
    await onFailure(name);
  }
  // Safe because the frameworks that take no timeout here ignore it.
  (afterEach as ((run: () => Promise<void>, timeoutMs: number) => unknown) | undefined)?.(
    hook,
    timeoutMs,
  );
}

function nameOfFailedTest(
  { task, name, passed }: HookArgument,
  { currentTest }: MochaContext,
): string | undefined {
  if (task?.result?.state === 'fail') return task.name;
  if (passed === false) return name;
  if (currentTest?.state === 'failed') return currentTest.title;
  // Jest has no public way to get a result in a hook.
  const key = Object.getOwnPropertySymbols(globalThis).find(
    ({ description }) => description === 'JEST_STATE_SYMBOL',
  );
  // Safe because jest-circus stores its state under this symbol.
  const test = key && (Reflect.get(globalThis, key) as JestState).currentlyRunningTest;
  return test && test.errors.length > 0 ? test.name : undefined;
}
