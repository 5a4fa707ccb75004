import {
  addTick,
  nextTickMs,
  noIdleTime,
  restartQuietPeriod,
} from '../../../../checkers/test-controller/run/idle-time.ts';

const idleTick = { elapsedMs: 25, hadSpareTime: true };
const starting = { idleMs: 1000, quietForMs: 100, silentForMs: 50, idleTicks: 2 };
const steady = { ...starting, idleTicks: 9 };

it.each([
  [{}, 25],
  [{ idleTicks: 8 }, 25],
  [{ idleTicks: 9 }, 100],
  [{ silentForMs: 3000 }, 25],
  [{ silentForMs: 4000 }, 200],
  [{ silentForMs: 60_000 }, 1000],
])('nextTickMs after %j is %i', (time, expected) => {
  expect(nextTickMs({ ...noIdleTime, ...time })).toBe(expected);
});

it.each([
  ['an idle tick', starting, {}, [1025, 125, 75, 3]],
  ['a late tick', starting, { elapsedMs: 500 }, [1030, 130, 80, 3]],
  ['a late tick of a steady run', steady, { elapsedMs: 500 }, [1200, 300, 250, 10]],
  ['a tick without spare time', starting, { hadSpareTime: false }, [1000, 100, 50, 2]],
  [
    'a tick of a steady run without spare time',
    steady,
    { elapsedMs: 500, hadSpareTime: false },
    [1100, 200, 150, 10],
  ],
  ['a busy tick', steady, { isBusy: true }, [1000, 100, 50, 0]],
  ['a change', steady, { hadActivity: true }, [1025, 0, 0, 0]],
  ['a repeated poll', steady, { isBusy: true, hadRequest: true }, [1000, 100, 0, 0]],
])('addTick counts %s', (_, time, tick, [idleMs, quietForMs, silentForMs, idleTicks]) => {
  expect(addTick(time, { ...idleTick, ...tick })).toEqual({
    idleMs,
    quietForMs,
    silentForMs,
    idleTicks,
  });
});

it('a controller that is busy for an hour is never quiet', () => {
  let time = noIdleTime;
  for (let second = 0; second < 3600; second++)
    time = addTick(time, { ...idleTick, elapsedMs: 1000, isBusy: true });
  expect(time).toEqual(noIdleTime);
});

it('restartQuietPeriod keeps only the total', () => {
  expect(restartQuietPeriod(steady)).toEqual({ ...noIdleTime, idleMs: 1000 });
});
