// Starts the API Priority and Fairness (APF) controllers. They start after a short delay to keep
// them out of server startup, when bootstrap has just written the default configuration.
import { sleep } from '../../runtime/time/clock.ts';
import type { ControllerContext } from '../framework/types.ts';
import { runFlowSchemaStatus } from './schema-status.ts';
import { ensureDefaultFlowControl } from './default-config-ensurer.ts';

const startDelayMs = 500;

const delayed =
  (start: (context: ControllerContext) => unknown) =>
  (context: ControllerContext): void => {
    void sleep(context.clock, startDelayMs, context.signal).then(() =>
      context.signal.aborted ? undefined : start(context),
    );
  };

export const startFlowControl = delayed(ensureDefaultFlowControl);
export const startFlowSchemaStatus = delayed(runFlowSchemaStatus);
