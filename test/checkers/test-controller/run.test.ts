import { expect, it, jest } from '@jest/globals';
import { Stopwatch } from '../../../checkers/test-controller/run.js';

it('Stopwatch gives up on a controller that is never idle, but not on a slow machine', () => {
  const now = jest.spyOn(performance, 'now').mockReturnValue(0);
  const run = { idleMs: 0, controller: { exits: [] } };
  const stopwatch = new Stopwatch(run as never);
  now.mockReturnValue(300_000);
  expect(() => stopwatch.checkProgress(70_000)).toThrow('still busy after 300 s');
  run.idleMs = 30_000;
  expect(() => stopwatch.checkProgress(70_000)).not.toThrow();
});
