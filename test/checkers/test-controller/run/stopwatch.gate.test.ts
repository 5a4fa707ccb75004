import { Stopwatch } from '../../../../checkers/test-controller/run/stopwatch.ts';

it('Stopwatch gives up on a controller that is never idle, but not on a slow machine', () => {
  let nowMs = 0;
  const settings = { clock: { monotonic: () => nowMs } };
  const run = { settings, idleMs: 0, tracker: {}, controller: { exits: [] } };
  const stopwatch = new Stopwatch(run as never);
  nowMs = 300_000;
  expect(() => stopwatch.throwIfBusyTooLong(70_000)).toThrow('still busy after 300 s');
  run.idleMs = 30_000;
  expect(() => stopwatch.throwIfBusyTooLong(70_000)).not.toThrow();
});
