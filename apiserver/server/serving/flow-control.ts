// Sets up API Priority and Fairness (APF), with the object and watcher counts that it uses to
// estimate the cost of a request.
import { defaultFlowControl } from '../../kinds/flowcontrol/bootstrap-config.js';
import type { Config } from '../../flags/config.js';
import { Fairness } from '../../http/flow-control/controller.js';
import type { RequestMetrics } from '../../http/filters/request-metrics.js';
import type { RestDeps } from '../../rest/rest-deps.js';

export function openFairness(
  { inFlight, isFair }: Config,
  { catalog, caches, admission, clock }: RestDeps,
  { longRunning }: RequestMetrics,
  signal: AbortSignal,
): Fairness {
  const fairness = new Fairness({
    ...inFlight,
    isFair,
    standing: defaultFlowControl(''),
    away: () => admission.away,
    known: {
      objects: ({ group, version, plural, namespace }, max) => {
        const resource = catalog.find(group, version, plural);
        if (resource === undefined || resource.virtual) return 0;
        return caches.for(resource).count(namespace === '' ? undefined : namespace, max);
      },
      watchers: ({ group, version, plural }) =>
        longRunning.size === 0 ? 0 : (longRunning.get(`${group}/${version}/${plural}`) ?? 0),
    },
  });
  fairness.follow({ catalog, caches, signal });
  // Requests that wait for a webhook release their seats, so queued requests can be dispatched.
  admission.leaves = () => {
    fairness.dispatch(clock.monotonic());
  };
  return fairness;
}
