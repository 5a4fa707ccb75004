import { FlowController } from '../../../../apiserver/http/flow-control/controller.ts';
import { bootstrapFlowControlObjects } from '../../../../apiserver/kinds/flowcontrol/bootstrap-config.ts';

/** Has a server's default seats and priority levels. `objects` counts what a list would scan. */
export const createDefaultController = (objects) =>
  new FlowController({
    maxReadOnlyInFlight: 400,
    maxMutatingInFlight: 200,
    isApfEnabled: true,
    pendingExternalCalls: () => 0,
    bootstrap: bootstrapFlowControlObjects(''),
    workStats: { objects, watchers: () => 0 },
  });
