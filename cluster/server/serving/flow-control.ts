// Sets up API Priority and Fairness (APF), with the object and watcher counts that it uses to
// estimate the cost of a request.
import { countCandidates } from '../../../apiserver/http/flow-control/count-candidates.ts';
import { bootstrapFlowControlObjects } from '../../../apiserver/kinds/flowcontrol/bootstrap-config.ts';
import type { Config } from '../../flags/config.ts';
import { FlowController } from '../../../apiserver/http/flow-control/controller.ts';
import type { RequestMetrics } from '../../../apiserver/http/filters/request-metrics.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';

export function createFlowControl(
  { inFlight, isApfEnabled }: Config,
  deps: Pick<ApiDeps, 'resources' | 'caches' | 'admission' | 'clock' | 'release'>,
  { longRunning }: RequestMetrics,
  signal: AbortSignal,
): FlowController {
  const { resources, caches, admission, clock } = deps;
  const flowControl = new FlowController({
    ...inFlight,
    isApfEnabled,
    bootstrap: bootstrapFlowControlObjects(''),
    pendingExternalCalls: () => admission.pendingExternalCalls,
    workStats: {
      objects: (info, max, query) => countCandidates(deps, info, max, query),
      watchers: ({ group, version, plural }) =>
        longRunning.size === 0 ? 0 : (longRunning.get(`${group}/${version}/${plural}`) ?? 0),
    },
  });
  flowControl.watchConfig({ resources, caches, signal });
  // Requests that wait for a webhook release their seats, so queued requests can be dispatched.
  admission.onExternalCall = () => {
    flowControl.dispatch(clock.monotonic());
  };
  return flowControl;
}
