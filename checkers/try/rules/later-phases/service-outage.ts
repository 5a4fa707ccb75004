// A Service loses all its ready endpoints while Pods are replaced, as with the strategy Recreate. A
// snapshot has each write to each object, so even a short gap in the Endpoints shows.
// https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#strategy
import {
  getObjects,
  getOptionalString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import { pluralize } from '../../../../runtime/text/pluralize.ts';
import { isLive, labelOf, nameOf, type AnyObject, type Entry } from '../../snapshot/snapshot.ts';
import type { Rollout, RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { formatLabels } from '../shared/labels.ts';

interface Facts {
  /** Whether each workload of the Service had only one ready Pod before the outage. */
  readonly hasSingleReplicas: boolean;
  readonly hasNewSelector: boolean;
  /** Whether `try` has restarted several workloads of the Service at once, as the user may not. */
  readonly isJointRestart: boolean;
}

export const serviceOutageRule: Rule<Facts> = {
  name: 'service-outage',
  severity: 'warning',
  summary: 'A Service has no ready endpoint while Pods are replaced.',
  example: 'A Service selects the version, so it has no endpoints until new Pods are ready.',
  fix: 'Select labels that stay the same.',
  checks: { rollout: checkOutages },
  assumptions: [
    {
      name: 'restarted-separately',
      summary: 'You do not restart all workloads of a Service at once.',
      explain: ({ isJointRestart }) => isJointRestart && 'you restart its workloads one at a time',
    },
    {
      name: 'outage-by-design',
      summary: 'A Service whose workloads have one Pod each may be down while those are replaced.',
      explain: ({ hasSingleReplicas, hasNewSelector }) =>
        hasSingleReplicas && !hasNewSelector && 'a single replica may be down while it is replaced',
    },
  ],
};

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

function* checkOutages(
  { before, after: { snapshot: after }, during }: Rollout,
  { sinceMs }: RunContext,
): Iterable<Problem<Facts>> {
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
      object: nameOf(service),
      message: `it falls from ${pluralize(podUids.length, 'ready endpoint')} to none while Pods are replaced`,
      advice: hasNewSelector
        ? `; its selector changes from ${oldSelector} to ${newSelector}: select only labels that stay the same`
        : `; the rollout of ${workloadNames} must keep a Pod ready: use RollingUpdate with a lower maxUnavailable`,
      // The report groups the Services that lose their endpoints because of the same workloads.
      group: hasNewSelector ? undefined : `${workloadNames} in ${namespace ?? ''} has no ready Pod`,
      hasSingleReplicas: podUids.length === Math.max(workloads.size, 1),
      hasNewSelector,
      isJointRestart: during === 'restart' && workloads.size > 1,
    };
  }
}
