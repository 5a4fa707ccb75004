import { systemClock } from '../../../runtime/time/clock.ts';

const after = (delayMs: number): { fired: () => boolean; cancel: () => void } => {
  let hasFired = false;
  const cancel = systemClock.after(delayMs, () => {
    hasFired = true;
  });
  return { fired: () => hasFired, cancel };
};

it('systemClock does not fire early for a delay above the setTimeout limit', async () => {
  const long = [2 ** 31, 3_000_000_000, Infinity].map(after);
  await new Promise<void>((resolve) => {
    systemClock.after(20, resolve);
  });
  expect(long.map(({ fired }) => fired())).toEqual([false, false, false]);
  for (const { cancel } of long) cancel();
});
