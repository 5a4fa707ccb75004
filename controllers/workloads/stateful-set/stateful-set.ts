// The StatefulSet controller, which keeps one Pod for each ordinal and replaces them in order.
import { keyFor, keyOf } from '../../../apiserver/apimachinery/object-key.ts';
import type { ClusterView, Index } from '../../framework/reconcile/object-cache.ts';
import {
  isPodFinished,
  isPodReady,
  isTerminating,
  type Observed,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import {
  watch,
  watchChanges,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../../framework/reconcile/reconciler.ts';
import { updateStatus, type Write } from '../../framework/reconcile/writes.ts';
import { findDependents, watchOrphans } from '../ownership.ts';
import { availabilityOf, isPodActive, maxPodWritesPerPass, resolveCount } from '../pods.ts';
import { pruneHistory, readHistory, revisionLabel, type Revision } from '../revisions.ts';
import {
  claimPrefixes,
  createMember,
  deleteMember,
  parseOrdinal,
  repairMember,
  type StatefulSet,
} from './members.ts';

interface State {
  readonly cluster: ClusterView;
  readonly set: StatefulSet;
  /** The Pods by ordinal, in ascending order. */
  readonly pods: ReadonlyMap<number, Pod>;
  /** The wanted ordinals are those from `start` up to, but not including, `end`. */
  readonly start: number;
  readonly end: number;
  /** Pods from this ordinal on get the revision `latest`, and those below it keep `current`. */
  readonly firstUpdated: number;
  readonly current: Revision;
  readonly latest: Revision;
  readonly isAvailable: (pod: Pod) => boolean;
}

const prefixOf = ({ metadata }: Observed): string => parseOrdinal(metadata.name)?.prefix ?? '';

const byClaimPrefix: Index<StatefulSet> = (set) =>
  claimPrefixes(set).map((prefix) => keyFor(set.metadata.namespace, prefix));

export const statefulSetController: Reconciler<'StatefulSet'> = {
  kind: 'StatefulSet',
  identity: 'statefulset-controller',
  owns: ['Pod', 'ControllerRevision'],
  watches: [
    watchOrphans('Pod', 'StatefulSet'),
    watchOrphans('ControllerRevision', 'StatefulSet'),
    // A Pod of another owner, such as a deleted StatefulSet, may have blocked a name.
    watchChanges('Pod', (pod, after, cluster) => {
      if (pod === undefined || after !== undefined) return [];
      const set = cluster.get('StatefulSet', pod.metadata.namespace, prefixOf(pod));
      return set === undefined ? [] : [keyOf(set)];
    }),
    watch('PersistentVolumeClaim', (claim, cluster) =>
      cluster
        .byIndex('StatefulSet', byClaimPrefix, keyFor(claim.metadata.namespace, prefixOf(claim)))
        .map(keyOf),
    ),
  ],
  reconcile,
};

const revisionOf = (pod: Pod): string | undefined => pod.metadata.labels?.[revisionLabel];

function reconcile(set: StatefulSet, { cluster, nowMs }: ReconcileContext): Result {
  const isMember = (pod: Pod): boolean => prefixOf(pod) === set.metadata.name;
  const { owned, transfers } = findDependents(cluster, set, 'Pod', isMember);
  if (transfers.length > 0) return { writes: transfers };
  const history = readHistory(cluster, set, 'controller.kubernetes.io/hash');
  if ('writes' in history) return history;
  const { latest, older } = history;
  const { replicas = 1, ordinals, updateStrategy } = set.spec;
  const start = ordinals?.start ?? 0;
  const { isAvailable, nextChangeMs } = availabilityOf(owned, set.spec, nowMs);
  const numbered = owned.map(
    (pod) => [parseOrdinal(pod.metadata.name)?.ordinal ?? 0, pod] as const,
  );
  const state: State = {
    cluster,
    set,
    pods: new Map(numbered.sort(([a], [b]) => a - b)),
    start,
    end: start + replicas,
    firstUpdated: start + (updateStrategy?.rollingUpdate?.partition ?? 0),
    current: older.find(({ metadata }) => metadata.name === set.status.currentRevision) ?? latest,
    latest,
    isAvailable,
  };
  const status = computeStatus(state);
  const inUse = new Set([status.currentRevision, ...owned.map(revisionOf)]);
  return {
    writes: isTerminating(set) ? [] : plan(state),
    andThen: () => ({
      writes: [
        updateStatus(set, status),
        ...pruneHistory(set, history, ({ metadata }) => inUse.has(metadata.name)),
      ],
    }),
    requeueAtMs: nextChangeMs,
  };
}

const isWanted = ({ start, end }: State, ordinal: number): boolean =>
  ordinal >= start && ordinal < end;

const isHealthy = ({ isAvailable }: State, pod: Pod | undefined): boolean =>
  pod !== undefined && isPodActive(pod) && isAvailable(pod);

function plan(state: State): Write[] {
  const { cluster, set, pods } = state;
  const repairs = [...pods].flatMap(([ordinal, pod]) =>
    repairMember(cluster, set, pod, !isWanted(state, ordinal)),
  );
  const isOrdered = set.spec.podManagementPolicy !== 'Parallel';
  const writes =
    (isOrdered ? scaleInOrder(state) : scaleInParallel(state)) ?? replaceOutdated(state);
  return [...repairs, ...writes].slice(0, maxPodWritesPerPass);
}

const countAtRevision = ({ pods }: State, { metadata }: Revision): number =>
  [...pods.values()].filter((pod) => !isTerminating(pod) && revisionOf(pod) === metadata.name)
    .length;

function revisionFor(state: State, ordinal: number): Revision {
  const { set, start, firstUpdated, current, latest } = state;
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  // Without `rollingUpdate`, the number of Pods that are not yet updated acts as the partition.
  const isImplicit = type === 'RollingUpdate' && rollingUpdate === undefined && current !== latest;
  return ordinal < (isImplicit ? start + countAtRevision(state, current) : firstUpdated)
    ? current
    : latest;
}

/** Creates the Pod of an ordinal, or deletes a finished one so that it can be created again. */
function ensurePod(state: State, ordinal: number): Write[] {
  const { cluster, set, pods } = state;
  const pod = pods.get(ordinal);
  if (pod === undefined) return createMember(cluster, set, ordinal, revisionFor(state, ordinal));
  return isPodFinished(pod) && !isTerminating(pod) ? [deleteMember(set, pod)] : [];
}

/** Returns the Pods outside the wanted ordinals, highest first. */
const surplusPods = (state: State): Pod[] =>
  [...state.pods].flatMap(([ordinal, pod]) => (isWanted(state, ordinal) ? [] : [pod])).reverse();

/** Returns undefined if exactly the wanted Pods exist and all are available. */
function scaleInOrder(state: State): Write[] | undefined {
  for (let ordinal = state.start; ordinal < state.end; ordinal += 1)
    if (!isHealthy(state, state.pods.get(ordinal))) return ensurePod(state, ordinal);
  const [last, ...others] = surplusPods(state);
  if (last === undefined) return undefined;
  // Surplus Pods go one at a time. An unhealthy one waits while a lower one is unhealthy too.
  const mustWait =
    isTerminating(last) ||
    (!isHealthy(state, last) && others.some((pod) => !isHealthy(state, pod)));
  return mustWait ? [] : [deleteMember(state.set, last)];
}

/** Returns undefined if there is nothing to create or delete. */
function scaleInParallel(state: State): Write[] | undefined {
  const writes = surplusPods(state)
    .filter((pod) => !isTerminating(pod))
    .map((pod) => deleteMember(state.set, pod));
  for (
    let ordinal = state.start;
    ordinal < state.end && writes.length < maxPodWritesPerPass;
    ordinal += 1
  )
    writes.push(...ensurePod(state, ordinal));
  return writes.length > 0 ? writes : undefined;
}

function replaceOutdated(state: State): Write[] {
  const { set, pods, start, end, firstUpdated, latest } = state;
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  if (type === 'OnDelete') return [];
  const outdated = [...pods]
    .filter(([ordinal]) => ordinal >= firstUpdated && ordinal < end)
    .filter(([, pod]) => revisionOf(pod) !== latest.metadata.name)
    .reverse();
  const [[highest, next] = []] = outdated;
  if (highest === undefined || next === undefined) return [];
  const limit = Math.max(1, resolveCount(rollingUpdate?.maxUnavailable, end - start, Math.floor));
  // Each unhealthy Pod uses up one unit of the budget. With a limit of 1, only the Pods above the
  // next one to replace count, so that a broken Pod can itself be replaced.
  let budget = limit === 1 && isTerminating(next) ? 0 : limit;
  for (let ordinal = limit === 1 ? highest + 1 : start; ordinal < end && budget > 0; ordinal += 1)
    if (!isHealthy(state, pods.get(ordinal))) budget -= 1;
  return outdated
    .filter(([, pod]) => !isTerminating(pod))
    .slice(0, budget)
    .map(([, pod]) => deleteMember(set, pod));
}

function computeStatus(state: State): StatefulSet['status'] {
  const { set, start, end, latest, isAvailable } = state;
  const pods = [...state.pods.values()];
  const readyReplicas = pods.filter(isPodReady).length;
  const updatedReplicas = countAtRevision(state, latest);
  const isComplete =
    set.spec.updateStrategy?.type !== 'OnDelete' &&
    [pods.length, readyReplicas, updatedReplicas].every((count) => count === end - start);
  const current = isComplete ? latest : state.current;
  return {
    ...set.status,
    observedGeneration: set.metadata.generation,
    replicas: pods.length,
    readyReplicas,
    availableReplicas: pods.filter(isAvailable).length,
    currentReplicas: countAtRevision(state, current),
    updatedReplicas,
    currentRevision: current.metadata.name,
    updateRevision: latest.metadata.name,
    collisionCount: set.status.collisionCount ?? 0,
  };
}
