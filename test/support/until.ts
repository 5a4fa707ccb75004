import { setTimeout as delay } from 'node:timers/promises';

/** Polls until the condition holds. The error after the timeout quotes the condition. */
export async function until(
  condition: () => boolean | Promise<boolean>,
  timeoutMs = 20_000,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (performance.now() > deadlineMs)
      throw new Error(`timed out waiting for ${String(condition)}`);
    await delay(5);
  }
}
