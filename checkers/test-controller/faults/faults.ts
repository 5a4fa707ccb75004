// Maps the name of each fault to its implementation. An implementation performs its steps of the
// test scenario while it disturbs the controller, and returns as soon as the controller is free to
// recover. `FaultRun` then waits for the result.
//
// Some faults share an implementation, which takes their details from `context.planned`.
import type { ActiveFault, FaultContext } from './fault-context.js';
import type { RunType } from '../model/fault-types.js';
import { drift, restart, restartOntoStaleData, upgrade } from './settled-faults.js';
import {
  downtime,
  endWatches,
  hideSteps,
  lagKind,
  lagWatches,
  stallWatches,
} from './watch-faults.js';
import { conflict, crash, failWrite, overlap, recreate } from './write-faults.js';

export const applyFault: Record<RunType, (context: FaultContext) => Promise<ActiveFault>> = {
  crash,
  'lost-response': (context) => failWrite(context, { type: 'lost-response' }),
  conflict,
  'server-error': (context) => failWrite(context, { type: 'error', code: 500 }),
  overlap,
  recreate,
  'watch-lag': lagWatches,
  'kind-lag': lagKind,
  'watch-close': (context) => endWatches(context, 'watch-close'),
  'watch-expiry': (context) => endWatches(context, 'watch-expiry'),
  'watch-stall': stallWatches,
  downtime,
  'skipped-step': hideSteps,
  'fresh-creation': hideSteps,
  restart,
  'stale-list': restartOntoStaleData,
  'stale-view': restartOntoStaleData,
  drift,
  upgrade,
};
