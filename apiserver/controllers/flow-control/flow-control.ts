// Starts the API Priority and Fairness (APF) controllers. They start after a short delay to keep
// them out of server startup, when bootstrap has just written the default configuration.
import { pause } from '../../../store/index.js';
import type { ControllerContext } from '../framework/types.js';
import { tellOfLevels } from './schema-status.js';
import { keepStandingFlowControl } from './default-config-ensurer.js';

const afterMs = 500;

const later =
  (start: (context: ControllerContext) => unknown) =>
  (context: ControllerContext): void => {
    void pause(context.clock, afterMs, context.signal).then(() =>
      context.signal.aborted ? undefined : start(context),
    );
  };

export const startFlowControl = later(keepStandingFlowControl);
export const startSchemaStatus = later(tellOfLevels);
