// Finds what a command such as `helm install --wait` may be waiting for, such as a Deployment that
// is not ready or a claim that is not bound. `frontdesk try` uses this to decide whether skipping
// simulated time can help the command, and to explain why it has failed.
import {
  getObject,
  getObjects,
  getOptionalInt,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isTerminating } from '../../../apiserver/kinds/objects.ts';
import type { AwaitedObject } from '../types.ts';
import { conditionsOf, describeReadiness, hasSucceeded, Workloads } from './readiness.ts';
import { nameOf, type Entry, type Snapshot } from './snapshot.ts';

const noOperatorSuffix = 'and no operator runs here to write it';

/**
 * Follows kstatus, by which Helm 4 and Flux decide whether a custom resource is ready:
 * https://github.com/kubernetes-sigs/cli-utils/blob/master/pkg/kstatus/README.md
 */
function explainUnreadyCustomResource({ object }: Entry): string | undefined {
  const { generation } = object.metadata;
  const observed = getOptionalInt(object, 'status', 'observedGeneration') ?? generation;
  if (observed !== generation)
    return `status.observedGeneration is ${observed ?? 0} instead of ${generation ?? 0}, ${noOperatorSuffix}`;
  const condition = conditionsOf(object).find(showsNotReady);
  if (condition === undefined) return undefined;
  return `its status has ${getString(condition, 'type')}=${getString(condition, 'status')}, ${noOperatorSuffix}`;
}

function showsNotReady({ type, status }: JsonObject): boolean {
  if (type === 'Ready') return status !== 'True';
  return (type === 'Reconciling' || type === 'Stalled') && status === 'True';
}

/** Returns undefined if nothing would wait for the object. */
function findReasonToWait(entry: Entry, workloads: Workloads): string | undefined {
  const { type, object, isGone, resource } = entry;
  const { uid, finalizers = [] } = object.metadata;
  if (!isGone && isTerminating(object) && finalizers.length > 0)
    return `its deletion waits for a controller to remove the finalizer ${finalizers.join(', ')}`;
  // A workload that is gone counts, because Helm removes a failed hook or release before it exits.
  const readiness = workloads.readinessOf(uid);
  if (readiness?.ready === false) return describeReadiness(readiness);
  if (resource?.isCustom === true) return explainUnreadyCustomResource(entry);
  if (type === 'PersistentVolumeClaim' && getString(object, 'status', 'phase') === 'Pending')
    return 'the claim is not bound';
  const needsAddress = type === 'Service' && getString(object, 'spec', 'type') === 'LoadBalancer';
  if (needsAddress && getObjects(object, 'status', 'loadBalancer', 'ingress').length === 0)
    return 'no load balancer has given it an address';
  return undefined;
}

export function findAwaitedObjects(snapshot: Snapshot): AwaitedObject[] {
  const workloads = new Workloads(snapshot);
  const userEntries = snapshot.entries.filter(({ isUserCreated }) => isUserCreated);
  const awaited = userEntries.flatMap((entry) => {
    const reason = findReasonToWait(entry, workloads);
    return reason === undefined ? [] : [{ ...nameOf(entry), reason }];
  });
  if (awaited.length > 0) return awaited;
  // Nothing is visibly unready, but `kubectl wait` can wait for any field. The best guess is then a
  // custom resource that should have a status, and has none.
  return userEntries
    .filter(
      ({ resource, isGone }) =>
        resource?.isCustom === true && !isGone && 'status' in resource.subresources,
    )
    .filter(({ object }) => getObject(object, 'status') === undefined)
    .map((entry) => ({ ...nameOf(entry), reason: `it has no status, ${noOperatorSuffix}` }));
}

/** Returns the hooks that Helm waits for, and that have not succeeded. */
export function findUnfinishedHooks(snapshot: Snapshot): { entry: Entry; reason: string }[] {
  const workloads = new Workloads(snapshot);
  return [...snapshot.list('Job'), ...snapshot.list('Pod')].flatMap((entry) => {
    if (!entry.isHook) return [];
    const readiness = workloads.readinessOf(entry.object.metadata.uid);
    if (readiness === undefined || hasSucceeded(entry)) return [];
    // A hook that is ready, but has not succeeded, is still running.
    const reason = readiness.ready ? 'it never ends' : describeReadiness(readiness);
    return { entry, reason };
  });
}

/** Whether a workload is starting or a deletion is under way, so that time could change something. */
export function hasPendingObjects(snapshot: Snapshot): boolean {
  const workloads = new Workloads(snapshot);
  const isPending = ({ type, object, isUserCreated, isGone }: Entry): boolean => {
    const { uid, finalizers = [] } = object.metadata;
    if (isGone) return false;
    if (isTerminating(object)) return type === 'Pod' || finalizers.length > 0;
    return isUserCreated && workloads.readinessOf(uid)?.ready === false;
  };
  return (
    snapshot.entries.some(isPending) || findUnfinishedHooks(snapshot).some((it) => !it.entry.isGone)
  );
}
