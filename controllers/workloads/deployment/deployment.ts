// The Deployment controller. Each pass takes one step of the strategy and reports the status.
import { semanticDeepEqual } from '../../../apiserver/apimachinery/field-accessors.ts';
import { keyFor } from '../../../apiserver/apimachinery/object-key.ts';
import {
  controllerOf,
  findCondition,
  isPodFinished,
  isTerminating,
} from '../../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watchChanges,
  type Event,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../../framework/reconcile/reconciler.ts';
import {
  create,
  remove,
  update,
  updateStatus,
  type Write,
} from '../../framework/reconcile/writes.ts';
import { findDependents, watchOrphans } from '../ownership.ts';
import { maxCollisions } from '../pods.ts';
import {
  buildReplicaSet,
  byRevision,
  describeRollout,
  reviseReplicaSet,
  revisionAnnotation,
  sizeOf,
  type Deployment,
  type ReplicaSet,
  type Rollout,
} from './replica-sets.ts';
import { computeStatus, deadlineMs, isComplete, progressing } from './status.ts';
import { isObserved, planStep, type Step } from './strategy.ts';

/** The Recreate strategy waits for the last Pod of each emptied ReplicaSet to stop. */
const watchStoppedPods = watchChanges('Pod', (before, after, cluster) => {
  if (before === undefined || (after !== undefined && !isPodFinished(after))) return [];
  const { namespace } = before.metadata;
  const set = cluster.get('ReplicaSet', namespace, controllerOf(before)?.name ?? '');
  const owner = set !== undefined && sizeOf(set) === 0 ? controllerOf(set) : undefined;
  return owner?.kind === 'Deployment' ? [keyFor(namespace, owner.name)] : [];
});

export const deploymentController: Reconciler<'Deployment'> = {
  kind: 'Deployment',
  identity: 'deployment-controller',
  owns: ['ReplicaSet'],
  watches: [watchOrphans('ReplicaSet', 'Deployment'), watchStoppedPods],
  reconcile,
};

function reconcile(deployment: Deployment, context: ReconcileContext): Result {
  const { cluster } = context;
  const { owned, transfers } = findDependents(cluster, deployment, 'ReplicaSet');
  if (transfers.length > 0) return { writes: transfers };
  const rollout = describeRollout(deployment, owned);
  if (isTerminating(deployment)) {
    const status = computeStatus(rollout, { sizes: new Map(), isResize: true }, context);
    return { writes: [updateStatus(deployment, status)] };
  }
  const step = planStep(rollout, (set) => !cluster.ownedBy('Pod', set).every(isPodFinished));
  if (step.initialSize !== undefined) return createReplicaSet(rollout, step, context);
  const status = computeStatus(rollout, step, context);
  const canPrune = deployment.spec.paused === true || isComplete(rollout, status);
  return {
    writes: [
      ...rollout.sets.map((set) => updateReplicaSet(rollout, set, step.sizes.get(set))),
      writeStatus(rollout, status, rollout.current !== undefined),
      ...(canPrune ? expiredReplicaSets(rollout, step).map((set) => remove(set)) : []),
    ],
    requeueAtMs:
      step.isResize === true
        ? undefined
        : deadlineMs(deployment, findCondition(status.conditions, 'Progressing')),
  };
}

function createReplicaSet(rollout: Rollout, step: Step, context: ReconcileContext): Result {
  const { deployment } = rollout;
  const { cluster, now } = context;
  const { initialSize: size = 0 } = step;
  const set = buildReplicaSet(rollout, size);
  const { namespace, name } = set.metadata;
  // If the name is taken, a higher count gives the next pass another hash.
  const collisionCount = (deployment.status.collisionCount ?? 0) + 1;
  if (cluster.get('ReplicaSet', namespace, name) !== undefined && collisionCount <= maxCollisions)
    return { writes: [updateStatus(deployment, { ...deployment.status, collisionCount })] };
  const failureReason = 'ReplicaSetCreateError';
  const explain = ({ message }: Error): string =>
    `Failed to create new replica set "${name}": ${message}`;
  return {
    writes: [
      create(set, {
        onFailure: (error) => warningEvent(deployment, failureReason, explain(error)),
      }),
    ],
    events: size > 0 ? [scalingEvent(deployment, name, 0, size)] : [],
    andThen: (error) => {
      const old = findCondition(deployment.status.conditions, 'Progressing');
      let creation = progressing(
        'True',
        'NewReplicaSetCreated',
        `Created new replica set "${name}"`,
        now,
      );
      if (error !== undefined)
        creation =
          old?.reason === failureReason
            ? old
            : progressing('False', failureReason, explain(error), now);
      const status = computeStatus(rollout, step, context, creation);
      return { writes: [writeStatus(rollout, status, error === undefined)] };
    },
  };
}

function updateReplicaSet(rollout: Rollout, set: ReplicaSet, size?: number): Write | undefined {
  if (size === undefined && set !== rollout.current) return undefined;
  const revised = reviseReplicaSet(rollout, set, size);
  if (semanticDeepEqual(revised, set)) return undefined;
  const [from, to] = [sizeOf(set), sizeOf(revised)];
  const onSuccess = (): Event => scalingEvent(rollout.deployment, set.metadata.name, from, to);
  return update(revised, from === to ? {} : { onSuccess });
}

const scalingEvent = (deployment: Deployment, name: string, from: number, to: number): Event =>
  normalEvent(
    deployment,
    'ScalingReplicaSet',
    `Scaled ${to > from ? 'up' : 'down'} replica set ${name} from ${from} to ${to}`,
  );

/** The revision is written through the status subresource, which leaves the generation alone. */
function writeStatus(
  { deployment, revision }: Rollout,
  status: Deployment['status'],
  hasReplicaSet: boolean,
): Write | undefined {
  const { metadata } = deployment;
  if (!hasReplicaSet || metadata.annotations?.[revisionAnnotation] === String(revision))
    return updateStatus(deployment, status);
  const annotations = { ...metadata.annotations, [revisionAnnotation]: String(revision) };
  const revised = { ...deployment, metadata: { ...metadata, annotations }, status };
  return update(revised, { subresource: 'status', omitsSpec: true });
}

/** Returns the empty ReplicaSets that exceed `revisionHistoryLimit`. */
function expiredReplicaSets({ deployment, old }: Rollout, { sizes }: Step): ReplicaSet[] {
  return old
    .filter((set) => !isTerminating(set))
    .sort((a, b) => byRevision(b, a))
    .slice(deployment.spec.revisionHistoryLimit ?? 10)
    .filter((set) => (sizes.get(set) ?? 0) + sizeOf(set) + set.status.replicas === 0)
    .filter(isObserved);
}
