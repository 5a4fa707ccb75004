import { ControllerProcess } from '../../../../checkers/test-controller/run/controller-process.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { until } from '../../../support/until.ts';

it('logSince returns the later lines, also after the log has dropped its oldest', async () => {
  const controller = new ControllerProcess({
    clock: systemClock,
    command: () => ['seq', '1500'],
    env: process.env,
    prepare: () => Promise.resolve(),
  });
  await controller.start();
  await until(() => controller.exits.length > 0, 60_000);
  expect(controller.logSince(1498)).toEqual([
    '1499',
    '1500',
    '(the controller exited with code 0)',
  ]);
  expect(controller.logSince(100)).toEqual(controller.log);
  expect(controller.logSince(controller.lineCount)).toEqual([]);
});
