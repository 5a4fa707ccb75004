import { createRepeatLimiter } from '../../../runtime/concurrency/repeat-limiter.ts';

it.each([60_000, -60_000])(
  'a repeat limiter accepts a key again when the clock has moved by %d ms',
  (stepMs) => {
    let nowMs = 0;
    const isNew = createRepeatLimiter({ now: () => nowMs });
    expect(['a', 'b', 'a'].map(isNew)).toEqual([true, true, false]);
    nowMs += stepMs;
    expect(['a', 'a'].map(isNew)).toEqual([true, false]);
  },
);
