// Sets up API Priority and Fairness (APF), with the object and watcher counts that it uses to
// estimate the cost of a request.
import { bootstrapFlowControlObjects } from '../../../apiserver/kinds/flowcontrol/bootstrap-config.js';
import type { Config } from '../../flags/config.js';
import { FlowController } from '../../../apiserver/http/flow-control/controller.js';
import type { RequestMetrics } from '../../../apiserver/http/filters/request-metrics.js';
import type { ApiDeps } from '../../../apiserver/api-deps.js';

export function createFlowControl(
  { inFlight, isApfEnabled }: Config,
  {
    resources,
    caches,
    admission,
    clock,
  }: Pick<ApiDeps, 'resources' | 'caches' | 'admission' | 'clock'>,
  { longRunning }: RequestMetrics,
  signal: AbortSignal,
): FlowController {
  const flowControl = new FlowController({
    ...inFlight,
    isApfEnabled,
    bootstrap: bootstrapFlowControlObjects(''),
    pendingExternalCalls: () => admission.pendingExternalCalls,
    workStats: {
      objects: ({ group, version, plural, namespace }, max) => {
        const resource = resources.find(group, version, plural);
        if (resource === undefined || resource.virtual) return 0;
        return caches.for(resource).count(namespace === '' ? undefined : namespace, max);
      },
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
