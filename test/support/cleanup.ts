// Lets a helper release what it started. A helper cannot call afterEach() when it is imported,
// because the test files of a worker share one instance of each module.
const cleanups: (() => unknown)[] = [];

/** Calls `cleanup` when the current test ends. Cleanups run in reverse order. */
export function onTestFinished(cleanup: () => unknown): void {
  cleanups.push(cleanup);
}

/** The test runner registers this as the first afterEach hook of every file. */
export async function runCleanups(): Promise<void> {
  const errors: unknown[] = [];
  for (const cleanup of cleanups.splice(0).reverse()) {
    try {
      await cleanup();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}
