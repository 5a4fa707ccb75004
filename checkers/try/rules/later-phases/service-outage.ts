// The rule `service-outage` of `frontdesk try`: a Service loses all its ready endpoints while Pods
// are replaced, as with the strategy Recreate. A `Snapshot` is a snapshot of the cluster that also
// has each write to each object, so even a short gap in the Endpoints shows. A problem's `cause`
// holds the facts from which ../assumptions.ts may reduce it to a note.
// https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#strategy
import {
  getObjects,
  getOptionalString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import { pluralize } from '../../../report.js';
import {
  isLive,
  labelOf,
  nameOf,
  type AnyObject,
  type Entry,
  type Snapshot,
} from '../../snapshot/snapshot.js';
import type { RuleProblem } from '../rule.js';
import { formatLabels } from '../shared/labels.js';

/** Returns the UIDs of the Pods that are ready endpoints. */
function readyPodsOf(endpoints: AnyObject): string[] {
  const uids = getObjects(endpoints, 'subsets')
    .flatMap((subset) => getObjects(subset, 'addresses'))
    .flatMap((address) => getOptionalString(address, 'targetRef', 'uid') ?? []);
  return [...new Set(uids)];
}

/** Whether any write since `sinceMs` has left the Endpoints without a ready Pod. */
const wasEmptySince = (endpoints: Entry | undefined, sinceMs: number): boolean =>
  (endpoints?.writes ?? []).some(
    ({ request, object }) => request.endedAtMs > sinceMs && readyPodsOf(object).length === 0,
  );

const formatSelector = (service: Entry | undefined): string =>
  formatLabels(getStringMap(service?.object, 'spec', 'selector'));

/** Compares the cluster before an upgrade or a restart, which began at `sinceMs`, with that after. */
export function* checkOutages(
  before: Snapshot,
  after: Snapshot,
  sinceMs: number,
  during: 'upgrade' | 'restart',
): Iterable<RuleProblem> {
  for (const { object: endpoints } of before.list('Endpoints').filter(isLive)) {
    const { namespace, name, uid } = endpoints.metadata;
    const podUids = readyPodsOf(endpoints);
    if (podUids.length === 0 || !wasEmptySince(after.get(uid), sinceMs)) continue;
    const service = after.latest('Service', namespace, name);
    // The report lists a Service that the upgrade has deleted.
    if (!isLive(service)) continue;

    const oldSelector = formatSelector(before.latest('Service', namespace, name));
    const newSelector = formatSelector(service);
    const hasNewSelector = oldSelector !== newSelector;
    // `rootOf` follows a Pod's owners up to the user's object, such as its Deployment.
    const workloads = new Set(podUids.flatMap((podUid) => after.rootOf(after.get(podUid)) ?? []));
    const workloadNames = [...workloads].map(({ object }) => labelOf(object)).join(' and ');
    yield {
      rule: 'service-outage',
      object: nameOf(service),
      message: `it falls from ${pluralize(podUids.length, 'ready endpoint')} to none while Pods are replaced`,
      advice: hasNewSelector
        ? `; its selector changes from ${oldSelector} to ${newSelector}: select only labels that stay the same`
        : `; the rollout of ${workloadNames} must keep a Pod ready: use RollingUpdate with a lower maxUnavailable`,
      // The report groups the Services that lose their endpoints because of the same workloads.
      group: hasNewSelector ? undefined : `${workloadNames} in ${namespace ?? ''} has no ready Pod`,
      cause: {
        type: 'outage',
        podCount: podUids.length,
        hasNewSelector,
        // `try` restarts all workloads at once, whereas the user may restart them one at a time.
        isJointRestart: during === 'restart' && workloads.size > 1,
      },
    };
  }
}
