// What keeps flow schemas and priority levels in order. It begins a moment after the server: a start has other things to do, and they
// are in order then.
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
