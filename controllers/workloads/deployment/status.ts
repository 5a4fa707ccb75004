// Computes a Deployment's counters and its Available, Progressing and ReplicaFailure conditions.
import { getInt } from '../../../apiserver/apimachinery/field-accessors.ts';
import { findCondition, withCondition } from '../../../apiserver/kinds/objects.ts';
import type { ReconcileContext } from '../../framework/reconcile/reconciler.ts';
import {
  revisionAnnotation,
  sizeOf,
  sumOf,
  type Deployment,
  type Rollout,
} from './replica-sets.ts';
import type { Step } from './strategy.ts';

type Status = Deployment['status'];
type Condition = NonNullable<Status['conditions']>[number];
type Time = Pick<ReconcileContext, 'now' | 'nowMs'>;

const maxInt32 = 2 ** 31 - 1;
/** The value of `progressDeadlineSeconds` that turns the Progressing condition off. */
const noDeadline = maxInt32;
const completeReason = 'NewReplicaSetAvailable';
const timeoutReason = 'ProgressDeadlineExceeded';
const pausedReason = 'DeploymentPaused';

export const progressing = (
  status: string,
  reason: string,
  message: string,
  now: string,
): Condition => ({ type: 'Progressing', status, lastUpdateTime: now, reason, message });

/** `creation` is the Progressing condition that results from an attempt to create a ReplicaSet. */
export function computeStatus(
  rollout: Rollout,
  step: Step,
  time: Time,
  creation?: Condition,
): Status {
  const { deployment, sets, current } = rollout;
  const counts = countReplicas(rollout, step);
  const updates = {
    Available: availableCondition(rollout, counts, time.now),
    Progressing:
      deployment.spec.progressDeadlineSeconds === noDeadline
        ? undefined
        : (creation ?? progressCondition(rollout, step, counts, time)),
    ReplicaFailure: [current, ...sets]
      .map((set) => findCondition(set?.status.conditions, 'ReplicaFailure'))
      .map((failure) => failure && { ...failure, lastUpdateTime: failure.lastTransitionTime })
      .find((failure) => failure !== undefined),
  };
  let { conditions = [] } = deployment.status;
  for (const [type, condition] of Object.entries(updates)) {
    conditions =
      condition === undefined
        ? conditions.filter((other) => other.type !== type)
        : withCondition(conditions, condition, time.now);
  }
  return { ...counts, conditions };
}

function countReplicas({ deployment, sets, current }: Rollout, step: Step): Status {
  const total = (field: string): number => sumOf(sets, ({ status }) => getInt(status, field));
  const planned =
    sumOf(sets, (set) => step.sizes.get(set) ?? sizeOf(set)) + (step.initialSize ?? 0);
  return {
    observedGeneration: deployment.metadata.generation,
    replicas: total('replicas'),
    updatedReplicas: current?.status.replicas ?? 0,
    readyReplicas: total('readyReplicas'),
    availableReplicas: total('availableReplicas'),
    unavailableReplicas: Math.min(Math.max(0, planned - total('availableReplicas')), maxInt32),
    terminatingReplicas: total('terminatingReplicas'),
    collisionCount: deployment.status.collisionCount,
  };
}

function availableCondition(rollout: Rollout, counts: Status, now: string): Condition {
  const [status, reason, message] =
    (counts.availableReplicas ?? 0) >= rollout.minAvailable
      ? ['True', 'MinimumReplicasAvailable', 'Deployment has minimum availability.']
      : ['False', 'MinimumReplicasUnavailable', 'Deployment does not have minimum availability.'];
  const old = findCondition(rollout.deployment.status.conditions, 'Available');
  if (old?.status === status && old.reason === reason) return old;
  return { type: 'Available', status, lastUpdateTime: now, reason, message };
}

export const isComplete = ({ current, replicas }: Rollout, status: Status): boolean =>
  current !== undefined &&
  [status.replicas, status.updatedReplicas, status.availableReplicas].every(
    (count = 0) => count === replicas,
  );

/** `lastUpdateTime` is the time of the last progress, from which the deadline is measured. */
function progressCondition(
  rollout: Rollout,
  step: Step,
  counts: Status,
  { now, nowMs }: Time,
): Condition | undefined {
  const { deployment, current } = rollout;
  const old = findCondition(deployment.status.conditions, 'Progressing');
  if (deployment.spec.paused === true) {
    if (old?.reason === pausedReason || old?.reason === timeoutReason) return old;
    return progressing('Unknown', pausedReason, 'Deployment is paused', now);
  }
  // After a rollout has completed, scaling and the loss of Pods do not start another.
  const isSettled = old?.reason === completeReason && counts.replicas === counts.updatedReplicas;
  if (step.isResize === true || (isSettled && !isNewRevision(rollout))) return old;
  const subject = `${(current ?? deployment).kind} "${(current ?? deployment).metadata.name}"`;
  if (isComplete(rollout, counts))
    return progressing('True', completeReason, `${subject} has successfully progressed.`, now);
  // kubectl must not see the timeout of an earlier rollout together with the new generation.
  const isRetry = old?.reason === timeoutReason && step.sizes.size > 0;
  if (isRetry || isNewRevision(rollout) || hasAdvanced(deployment.status, counts))
    return progressing('True', 'ReplicaSetUpdated', `${subject} is progressing.`, now);
  if (old?.reason === pausedReason)
    return progressing('Unknown', 'DeploymentResumed', 'Deployment is resumed', now);
  if (old === undefined && current !== undefined) {
    const message = `Found new replica set "${current.metadata.name}"`;
    return progressing('True', 'FoundNewReplicaSet', message, now);
  }
  if (nowMs < deadlineMs(deployment, old)) return old;
  return progressing('False', timeoutReason, `${subject} has timed out progressing.`, now);
}

const isNewRevision = ({ deployment, current, revision }: Rollout): boolean =>
  current !== undefined &&
  deployment.metadata.annotations?.[revisionAnnotation] !== String(revision);

function hasAdvanced(before: Status, after: Status): boolean {
  const growth = (field: string): number => getInt(after, field) - getInt(before, field);
  const oldPodGrowth = growth('replicas') - growth('updatedReplicas');
  return (
    oldPodGrowth < 0 ||
    ['updatedReplicas', 'readyReplicas', 'availableReplicas'].some((field) => growth(field) > 0)
  );
}

/** Returns when a rollout with this Progressing condition times out, or Infinity. */
export function deadlineMs({ spec }: Deployment, condition: Condition | undefined): number {
  const { reason = '', lastUpdateTime } = condition ?? {};
  if (
    lastUpdateTime === undefined ||
    [completeReason, timeoutReason, pausedReason].includes(reason)
  )
    return Infinity;
  // The timestamp is rounded down, so the extra second keeps the deadline from coming early.
  return Date.parse(lastUpdateTime) + ((spec.progressDeadlineSeconds ?? 600) + 1) * 1000;
}
