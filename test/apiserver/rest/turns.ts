import { setImmediate as turn } from 'node:timers/promises';

/** Counts event-loop iterations until the promise settles. */
export async function turnsUntil(asked: Promise<unknown>): Promise<number> {
  const progress = { isAnswered: false, turns: 0 };
  const answer = asked.finally(() => (progress.isAnswered = true));
  for (; !progress.isAnswered; progress.turns++) await turn();
  await answer;
  return progress.turns;
}
