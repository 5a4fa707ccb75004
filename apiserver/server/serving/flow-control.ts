// Priority and fairness over this cluster's objects: what a list would go through, and who watches what is changed.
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
  // Their seats are free for those who wait.
  admission.leaves = () => {
    fairness.dispatch(clock.monotonic());
  };
  return fairness;
}
