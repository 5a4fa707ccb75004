import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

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

/** Polls state that is eventually consistent. After the timeout, it fails with the last value. */
export async function untilEqual(read: () => unknown, expected: unknown): Promise<void> {
  const deadlineMs = performance.now() + 60_000;
  let actual = await read();
  while (!isDeepStrictEqual(actual, expected) && performance.now() < deadlineMs) {
    await delay(50);
    actual = await read();
  }
  expect(actual).toEqual(expected);
}
