// Detects a failed test from an afterEach hook, which each framework allows in its own way.
import { inspect } from 'node:util';
import type { TestFailure } from '../index.ts';
import type { Framework } from './framework.ts';

/** The first argument of a hook: `task` in vitest, and the other fields in node:test. */
interface HookArgument {
  readonly task?: {
    readonly name: string;
    readonly result?: { readonly state: string; readonly errors?: unknown[] };
  };
  readonly name?: string;
  readonly passed?: boolean;
  readonly error?: { readonly cause?: unknown } | null;
}

interface MochaContext {
  readonly currentTest?: {
    readonly title: string;
    readonly state?: string;
    readonly err?: unknown;
  };
  readonly timeout?: (ms: number) => void;
}

interface JestState {
  readonly currentlyRunningTest?: { readonly name: string; readonly errors: unknown[] } | null;
}

interface TestResult {
  readonly title: string;
  readonly hasFailed: boolean;
  readonly errors: readonly unknown[];
}

/**
 * Returns hooks whose afterEach also calls `onFailure`, if the test or the hook itself has failed.
 * One hook does both, because frameworks differ in the order of hooks and in what they skip.
 */
export function withFailureHook(
  { beforeEach, afterEach }: Framework,
  timeoutMs: number,
  onFailure: (failure: TestFailure) => Promise<void>,
): Framework {
  const register = (run: () => Promise<void> | void): void => {
    // A declared parameter would be a `done` callback in jest and mocha, and a fixture in vitest.
    async function hook(this: MochaContext | undefined): Promise<void> {
      // oxlint-disable-next-line prefer-rest-params -- See above.
      const argument = arguments[0] as HookArgument | undefined; // Safe because all fields are optional.
      const { title, hasFailed, errors } = readResult(argument ?? {}, this ?? {});
      if (this?.currentTest) this.timeout?.(timeoutMs);
      const report = (all: readonly unknown[]): Promise<void> =>
        onFailure({ title, error: all.map(describeError).join('\n\n') });
      try {
        await Reflect.apply(run, this, [argument]);
      } catch (error) {
        await report([...errors, error]);
        throw error;
      }
      if (hasFailed) await report(errors);
    }
    // Safe because the frameworks that take no timeout here ignore it.
    (afterEach as ((run: () => Promise<void>, timeoutMs: number) => unknown) | undefined)?.(
      hook,
      timeoutMs,
    );
  };
  return { ...(beforeEach && { beforeEach }), afterEach: register };
}

function readResult(
  { task, name, passed, error }: HookArgument,
  { currentTest }: MochaContext,
): TestResult {
  if (task) {
    const { state, errors = [] } = task.result ?? {};
    return { title: task.name, hasFailed: state === 'fail', errors };
  }
  if (name !== undefined)
    return {
      title: name,
      hasFailed: passed === false,
      errors: error ? [error.cause ?? error] : [],
    };
  if (currentTest) {
    const { title, state, err } = currentTest;
    return { title, hasFailed: state === 'failed', errors: err === undefined ? [] : [err] };
  }
  // Jest has no public way to get a result in a hook.
  const key = Object.getOwnPropertySymbols(globalThis).find(
    ({ description }) => description === 'JEST_STATE_SYMBOL',
  );
  // Safe because jest-circus stores its state under this symbol.
  const test = key && (Reflect.get(globalThis, key) as JestState).currentlyRunningTest;
  // Jest pairs each error with one that has the stack of the test's declaration.
  const errors = test?.errors.map((each): unknown => (Array.isArray(each) ? each[0] : each)) ?? [];
  return { title: test?.name ?? 'a test', hasFailed: errors.length > 0, errors };
}

/** Errors come from other realms or as plain objects, so `instanceof` does not recognize them. */
function describeError(error: unknown): string {
  if (typeof error === 'string') return error;
  // Safe because all fields are optional, and are checked below.
  const { message, stack, diff } = (error ?? {}) as Record<string, unknown>;
  if (typeof message !== 'string') return inspect(error);
  const frames = typeof stack === 'string' ? (stack.match(/^ +at .*/gm) ?? []) : [];
  const ownFrames = frames.filter((frame) => !/node_modules|node:|<anonymous>\)/.test(frame));
  return [message, ...(typeof diff === 'string' ? [diff] : []), ...ownFrames].join('\n');
}
