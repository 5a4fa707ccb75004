// The test framework hooks that testCluster uses, and the detection of concurrent tests.

type Hook = (run: () => Promise<void> | void) => unknown;

/**
 * A test framework's hooks, as in `import * as vitest from 'vitest'` or `import * as test from
 * 'node:test'`.
 */
export interface Framework {
  readonly beforeAll?: Hook;
  readonly before?: Hook;
  readonly beforeEach?: Hook;
  readonly afterEach?: Hook;
  readonly afterAll?: Hook;
  readonly after?: Hook;
}

/** Registers a hook with its own timeout. */
export function addHook(hook: Hook, timeoutMs: number, run: () => Promise<void>): void {
  // Safe because the frameworks that take no timeout here ignore it.
  (hook as (run: () => Promise<void>, timeoutMs: number) => unknown)(function (
    this: { readonly timeout?: unknown } | undefined,
  ) {
    // Mocha sets the timeout through the hook's context.
    if (typeof this?.timeout === 'function') Reflect.apply(this.timeout, this, [timeoutMs]);
    return run();
  }, timeoutMs);
}

/** The first argument of a hook: `task` in vitest, `signal` in node:test, and none in jest. */
type TestContext =
  | {
      readonly task?: { readonly result?: { readonly state: string } };
      readonly signal?: AbortSignal;
    }
  | undefined;

const hasEnded = ({ task, signal }: TestContext = {}): boolean =>
  (task?.result?.state ?? 'run') !== 'run' || signal?.aborted === true;

/**
 * Runs `beforeFirstTest` before a test and `afterLastTest` after it, unless another test is running,
 * such as a concurrent one or the parent of a subtest. Jest runs no hooks for concurrent tests.
 */
export function trackTests(
  { beforeEach, afterEach }: Framework,
  beforeFirstTest: () => Promise<void>,
  afterLastTest: () => Promise<void>,
): void {
  if (afterEach === undefined) {
    beforeEach?.(beforeFirstTest);
    return;
  }
  let running: TestContext[] = [];
  let preparing: Promise<void> | undefined;
  beforeEach?.(function () {
    // oxlint-disable-next-line prefer-rest-params -- A declared parameter changes how the hook is run.
    const test = arguments[0] as TestContext; // Safe because all fields are optional.
    // A framework skips the hook below if another afterEach hook has failed. A retry has the same context.
    running = running.filter(
      (other) => other === undefined || (other !== test && !hasEnded(other)),
    );
    if (running.length === 0) preparing = beforeFirstTest();
    running.push(test);
    return preparing;
  });
  afterEach(async function () {
    // oxlint-disable-next-line prefer-rest-params -- See above.
    const index = running.indexOf(arguments[0] as TestContext); // Safe as above.
    // If a framework gives each hook a context of its own, the index -1 removes the latest test.
    running.splice(index, 1);
    if (running.every(hasEnded)) await afterLastTest();
  });
}
