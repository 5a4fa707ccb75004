// Decides the next step of a Deployment: the new sizes of its ReplicaSets.
import {
  byRevision,
  desiredAnnotation,
  maxAnnotation,
  numberAnnotation,
  sizeOf,
  sumOf,
  type ReplicaSet,
  type Rollout,
} from './replica-sets.ts';

export interface Step {
  readonly sizes: ReadonlyMap<ReplicaSet, number>;
  /** Set if the ReplicaSet for the current template must be created. */
  readonly initialSize?: number;
  /** True if the step only follows `spec.replicas`, and does not advance the rollout. */
  readonly isResize?: boolean;
}

/** A ReplicaSet's status lags behind a scale-down, and Pods that are about to go must not count. */
const availableIn = (set: ReplicaSet | undefined): number =>
  Math.min(set?.status.availableReplicas ?? 0, sizeOf(set));

/** `hasPods` reports whether a ReplicaSet has Pods that still run, including terminating ones. */
export function planStep(rollout: Rollout, hasPods: (set: ReplicaSet) => boolean): Step {
  const { deployment, sets, replicas, isRolling } = rollout;
  const active = sets.filter((set) => sizeOf(set) > 0);
  // Each ReplicaSet records the `spec.replicas` for which it was last scaled.
  const wasResized = active.some(
    (set) => (numberAnnotation(set, desiredAnnotation) ?? replicas) !== replicas,
  );
  if (deployment.spec.paused === true || (wasResized && (isRolling || active.length === 1)))
    return { sizes: resize(rollout, active), isResize: true };
  return isRolling ? rollingUpdate(rollout) : recreate(rollout, hasPods);
}

const scaleCurrent = ({ current }: Rollout, size: number): Step =>
  current === undefined
    ? { sizes: new Map(), initialSize: size }
    : { sizes: new Map(size === sizeOf(current) ? [] : [[current, size]]) };

const emptied = (sets: readonly ReplicaSet[]): Map<ReplicaSet, number> =>
  new Map(sets.filter((set) => sizeOf(set) > 0).map((set) => [set, 0]));

function recreate(rollout: Rollout, hasPods: (set: ReplicaSet) => boolean): Step {
  const isRunning = (set: ReplicaSet): boolean =>
    sizeOf(set) > 0 || !isObserved(set) || hasPods(set);
  if (rollout.old.some(isRunning)) return { sizes: emptied(rollout.old) };
  return scaleCurrent(rollout, rollout.replicas);
}

/** Until the ReplicaSet controller has seen the latest spec, it may still create Pods. */
export const isObserved = ({ metadata, status }: ReplicaSet): boolean =>
  (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);

function rollingUpdate(rollout: Rollout): Step {
  const { sets, current, old, replicas, maxSurge, minAvailable } = rollout;
  const headroom = Math.max(0, replicas + maxSurge - sumOf(sets, sizeOf));
  const size = Math.min(replicas, sizeOf(current) + headroom);
  if (current === undefined || size !== sizeOf(current)) return scaleCurrent(rollout, size);

  // The old ReplicaSets must cover what the current one lacks of the minimum. Their unavailable
  // Pods go first, so that an available one is removed only if the minimum holds without it.
  let excess = sumOf(old, sizeOf) + availableIn(current) - minAvailable;
  const sizes = new Map<ReplicaSet, number>();
  for (const floorOf of [availableIn, () => 0]) {
    for (const set of old) {
      const from = sizes.get(set) ?? sizeOf(set);
      const removed = Math.min(excess, from - floorOf(set));
      if (removed <= 0) continue;
      sizes.set(set, from - removed);
      excess -= removed;
    }
  }
  return { sizes };
}

function resize(rollout: Rollout, active: readonly ReplicaSet[]): Map<ReplicaSet, number> {
  const { current, old, replicas, isRolling } = rollout;
  if (active.length <= 1) {
    const set = active[0] ?? current ?? old.toSorted(byRevision).at(-1);
    return new Map(set === undefined ? [] : [[set, replicas]]);
  }
  const isCurrentComplete =
    numberAnnotation(current, desiredAnnotation) === replicas &&
    sizeOf(current) === replicas &&
    availableIn(current) === replicas;
  if (isCurrentComplete) return emptied(old);
  return isRolling ? scaleProportionally(rollout, active) : new Map<ReplicaSet, number>();
}

/** Spreads a change of `spec.replicas` over the ReplicaSets of an unfinished rollout. */
function scaleProportionally(
  { replicas, maxSurge }: Rollout,
  active: readonly ReplicaSet[],
): Map<ReplicaSet, number> {
  const total = sumOf(active, sizeOf);
  const target = replicas === 0 ? 0 : replicas + maxSurge;
  let remainder = target - total;
  // Among ReplicaSets of equal size, the newest grows first and the oldest shrinks first.
  const largestFirst = (remainder > 0 ? active.toReversed() : active).toSorted(
    (a, b) => sizeOf(b) - sizeOf(a),
  );
  const sizes = new Map<ReplicaSet, number>();
  /** Changes a size by up to `wanted`, within what is left of `remainder` and not below zero. */
  const add = (set: ReplicaSet, wanted: number): void => {
    const size = sizes.get(set) ?? sizeOf(set);
    const change = Math.min(
      Math.max(wanted, Math.min(remainder, 0), -size),
      Math.max(remainder, 0),
    );
    sizes.set(set, size + change);
    remainder -= change;
  };
  for (const set of largestFirst) {
    const previousTarget = numberAnnotation(set, maxAnnotation) ?? 0;
    const share = sizeOf(set) / (previousTarget > 0 ? previousTarget : total);
    add(set, Math.round(share * target) - sizeOf(set));
  }
  // The remainder after rounding goes to the largest ReplicaSets.
  for (const set of largestFirst) add(set, remainder);
  return sizes;
}
