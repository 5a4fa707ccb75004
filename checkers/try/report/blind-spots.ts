// Lists what the checks of `frontdesk try` cannot decide about an installation, for the "Not
// checked" section of its report. Where a check skips a case and could thereby hide a mistake, a
// row of this table gives a line such as `the subPathExpr mounts of Deployment web`. Each row tests
// a `Subject`, which is one installed object together with a way to look up the others.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isPodFinished } from '../../../apiserver/kinds/objects.js';
import { claimNamesOf } from '../../../simulation/kubelet/attachment.js';
import { objectsInSpec } from '../../known-projects.js';
import { customReferencesOf } from '../rules/installation/custom-reference.js';
import { isSingleNodeClaim } from '../rules/installation/volume-multi-attach.js';
import { affinityTermsOf, allContainersOf } from '../snapshot/pods.js';
import { hasFailed, Workloads } from '../snapshot/readiness.js';
import { listObjects, type Entry, type Snapshot } from '../snapshot/snapshot.js';
import { Subject } from '../snapshot/subject.js';

interface BlindSpot {
  /** The start of the line. The names of the objects follow it. */
  readonly phrase: string;
  readonly appliesTo: (subject: Subject) => boolean;
}

const blindSpots: readonly BlindSpot[] = [
  { phrase: 'the admission and scheduling of the future Pods of', appliesTo: hasNoPodsYet },
  {
    phrase: 'taints and Pod affinity for the future Pods of',
    appliesTo: ({ entry }) => entry.type === 'CronJob',
  },
  { phrase: 'the subPathExpr mounts of', appliesTo: hasSubPathExpression },
  { phrase: 'the Pod affinity to other namespaces of', appliesTo: hasAffinityAcrossNamespaces },
  { phrase: 'whether one Node gets all Pods that use', appliesTo: isSharedSingleNodeClaim },
  { phrase: 'the endpoints of', appliesTo: isServiceWithoutSelector },
  {
    phrase: 'which clients and destinations are allowed by',
    appliesTo: ({ entry }) => entry.type === 'NetworkPolicy',
  },
  { phrase: 'the ports that are not given by name in', appliesTo: monitorsUnnamedPort },
  { phrase: 'the references in', appliesTo: isUnfamiliarCustomResource },
];

/** The fields that refer to other objects are known only for some kinds, such as a Certificate. */
function isUnfamiliarCustomResource({ entry }: Subject): boolean {
  return entry.resource?.isCustom === true && customReferencesOf(entry.type).length === 0;
}

/**
 * Whether a workload has created no Pod. A CronJob is left out, because a dry run checks its Pod.
 */
function hasNoPodsYet(subject: Subject): boolean {
  // For a workload, `pod` is built from its template, and has the workload's UID.
  const { entry, pod } = subject;
  if (pod === undefined || entry.type === 'Pod' || entry.type === 'CronJob') return false;
  return !subject.hasPods(pod.metadata.uid);
}

function hasSubPathExpression({ pod }: Subject): boolean {
  const mounts = allContainersOf(pod).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts.some(({ subPathExpr = '' }) => subPathExpr !== '');
}

function hasAffinityAcrossNamespaces({ pod }: Subject): boolean {
  return affinityTermsOf(pod).some(
    ({ namespaces, namespaceSelector }) =>
      namespaces !== undefined || namespaceSelector !== undefined,
  );
}

/**
 * Whether several Pods or workloads use a ReadWriteOnce claim, but were on at most one Node in this
 * run. The rule `volume-multi-attach` then reports nothing, although a real cluster may spread
 * them.
 */
function isSharedSingleNodeClaim(subject: Subject): boolean {
  const { entry, object, snapshot, namespace } = subject;
  if (entry.type !== 'PersistentVolumeClaim' || !isSingleNodeClaim(object, snapshot)) return false;
  const podsWithClaim = subject
    .pods(namespace)
    .filter((pod) => claimNamesOf(pod).includes(object.metadata.name));
  const running = podsWithClaim.filter(
    (pod) => pod.spec.nodeName !== undefined && !isPodFinished(pod),
  );
  const nodes = new Set(running.map(({ spec }) => spec.nodeName));
  const workloads = new Set(podsWithClaim.map((pod) => snapshot.ownerOf(pod)));
  return nodes.size < 2 && (workloads.size > 1 || running.length > 1);
}

function isServiceWithoutSelector(subject: Subject): boolean {
  const service = subject.as('Service');
  if (service === undefined) return false;
  const { type, selector = {} } = service.spec;
  return type === 'ExternalName' || Object.keys(selector).length === 0;
}

/**
 * Whether an endpoint of a ServiceMonitor or a PodMonitor lacks `port`, which holds a port's name.
 */
function monitorsUnnamedPort({ entry, object }: Subject): boolean {
  return customReferencesOf(entry.type)
    .filter(({ usesSelector }) => usesSelector)
    .flatMap(({ path }) => objectsInSpec(object, path))
    .some((endpoint) => getString(endpoint, 'port') === '');
}

/**
 * Finds the workloads that were deleted before they were ready. Those that had failed are left out,
 * because `checkWorkloads` reports them.
 */
function findDeletedBeforeReady(snapshot: Snapshot): Entry[] {
  const workloads = new Workloads(snapshot);
  const remaining = new Set(snapshot.installed);
  return snapshot.entries.filter((entry) => {
    if (!entry.isUserCreated || entry.isHook || remaining.has(entry)) return false;
    const readiness = workloads.readinessOf(entry.object.metadata.uid);
    return readiness?.ready === false && !hasFailed(entry);
  });
}

export function describeBlindSpots(snapshot: Snapshot): string[] {
  const subjects = snapshot.installed.map((entry) => new Subject(snapshot, entry));
  const lines = blindSpots.flatMap(({ phrase, appliesTo }) => {
    const entries = subjects.filter(appliesTo).map(({ entry }) => entry);
    return entries.length === 0 ? [] : `${phrase} ${listObjects(entries)}`;
  });
  const deleted = findDeletedBeforeReady(snapshot);
  if (deleted.length > 0)
    lines.push(`the readiness of what was deleted before it was ready: ${listObjects(deleted)}`);
  return lines;
}
