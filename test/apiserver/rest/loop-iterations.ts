import { setImmediate as turn } from 'node:timers/promises';

/** Counts event-loop iterations until the promise settles. */
export async function countLoopIterationsUntil(promise: Promise<unknown>): Promise<number> {
  const progress = { isAnswered: false, turns: 0 };
  const settled = promise.finally(() => (progress.isAnswered = true));
  for (; !progress.isAnswered; progress.turns++) await turn();
  await settled;
  return progress.turns;
}
