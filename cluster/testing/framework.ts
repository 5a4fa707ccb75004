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

const concurrentResetWarning =
  'frontdesk: the cluster was reset while another test was running, and its objects were deleted. Tests that run ' +
  'at the same time need testCluster({ resetBetweenTests: false }) and a namespace each: cluster.newNamespace()';

/** Runs `check` after a test, unless another test is still running. */
export function afterLastTest(
  { beforeEach, afterEach }: Framework,
  check: () => Promise<void>,
): void {
  let running = 0;
  beforeEach?.(() => {
    running += 1;
  });
  afterEach?.(async () => {
    // A framework skips the hook above if an earlier hook has failed.
    running = Math.max(running - 1, 0);
    if (running === 0) await check();
  });
}

/**
 * Warns once if tests overlap on a cluster that is reset between tests, because they would
 * otherwise see only a 404. Jest runs no hooks for concurrent tests, so it never resets the cluster
 * for them.
 */
export function warnOnConcurrentTests({ beforeEach, afterEach }: Framework): void {
  if (afterEach === undefined) return;
  let running = 0;
  let hasWarned = false;
  beforeEach?.(() => {
    if (running > 0 && !hasWarned) {
      hasWarned = true;
      console.warn(concurrentResetWarning);
    }
    running += 1;
  });
  afterEach(() => {
    running -= 1;
  });
}
