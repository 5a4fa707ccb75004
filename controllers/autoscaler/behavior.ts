// Limits how fast a HorizontalPodAutoscaler scales: stabilization windows, scaling policies, and
// its minimum and maximum.
import type { AutoscalingV2 } from '../../schemas/built-in-types.js';
import type { Objects } from '../../apiserver/kinds/objects.ts';

type Spec = Objects['HorizontalPodAutoscaler']['spec'];
type Rules = AutoscalingV2.HPAScalingRules;

/** An autoscaler's recent decisions. The API has no field for them, so a restart clears them. */
export interface History {
  /** Each holds until the next one is made. The last is the current one. */
  readonly recommendations: readonly { readonly replicas: number; readonly untilMs: number }[];
  readonly changes: readonly { readonly delta: number; readonly atMs: number }[];
}

/** The longest stabilization window or policy period that validation allows. */
const maxWindowMs = 3_600_000;

/** kube-controller-manager's defaults. */
const syncPeriodMs = 15_000;
const defaultDownWindowSeconds = 300;

/** The initial replica count is a recommendation too, so a new autoscaler waits to scale down. */
export const newHistory = (replicas: number): History => ({
  recommendations: [{ replicas, untilMs: Infinity }],
  changes: [],
});

export function withRecommendation(history: History, replicas: number, nowMs: number): History {
  if (history.recommendations.at(-1)?.replicas === replicas) return history;
  const earlier = history.recommendations
    .filter((each) => each.replicas !== replicas && each.untilMs > nowMs - maxWindowMs)
    .map((each) => ({ ...each, untilMs: Math.min(each.untilMs, nowMs) }));
  return { ...history, recommendations: [...earlier, { replicas, untilMs: Infinity }] };
}

export const withChange = (history: History, delta: number, atMs: number): History => ({
  ...history,
  changes: [...history.changes.filter((each) => each.atMs > atMs - maxWindowMs), { delta, atMs }],
});

export interface Decision {
  /** The recommendation after the stabilization window, before any limit. */
  readonly stabilized: number;
  readonly replicas: number;
  readonly limit: keyof typeof limitMessages;
  /** When a window or a period that holds the autoscaler back ends, or Infinity. */
  readonly requeueAtMs: number;
}

export const limitMessages = {
  DesiredWithinRange: 'the desired count is within the acceptable range',
  TooManyReplicas: 'the desired replica count is more than the maximum replica count',
  TooFewReplicas: 'the desired replica count is less than the minimum replica count',
  ScaleUpLimit: 'the desired replica count is increasing faster than the maximum scale rate',
  ScaleDownLimit: 'the desired replica count is decreasing faster than the maximum scale rate',
};

/** Returns the furthest count that the policies allow. `sign` is 1 for up and -1 for down. */
function limitOf(rules: Rules, sign: number, current: number, history: History, nowMs: number) {
  const policies = rules.selectPolicy === 'Disabled' ? [] : (rules.policies ?? []);
  const allowances = policies.map(({ type, value, periodSeconds }) => {
    // Undoing the period's changes gives the replica count at its start.
    const start = history.changes
      .filter(({ atMs }) => atMs + periodSeconds * 1000 > nowMs)
      .reduce((count, { delta }) => count - delta, current);
    const round = sign > 0 ? Math.ceil : Math.trunc;
    const end = type === 'Pods' ? start + sign * value : round(start * (1 + (sign * value) / 100));
    return Math.max(0, sign * (end - current));
  });
  const select = rules.selectPolicy === 'Min' ? Math.min : Math.max;
  return current + sign * (policies.length > 0 ? select(...allowances) : 0);
}

/** Moves from `current` toward the last recommendation of `history`. */
export function decide(spec: Spec, current: number, history: History, nowMs: number): Decision {
  const { minReplicas = 1, maxReplicas, behavior } = spec;
  const { scaleUp = {}, scaleDown = {} } = behavior ?? {};
  const upMs = (scaleUp.stabilizationWindowSeconds ?? 0) * 1000;
  const downMs = (scaleDown.stabilizationWindowSeconds ?? defaultDownWindowSeconds) * 1000;
  const recent = (windowMs: number): number[] =>
    history.recommendations
      .filter(({ untilMs }) => untilMs + windowMs > nowMs)
      .map(({ replicas }) => replicas);
  // Scaling down stops at the highest recommendation within its window.
  let stabilized = Math.max(...recent(downMs));
  // Without `behavior`, the count may double, or grow to 4, once per sync period.
  const hasJustChanged = history.changes.some(({ atMs }) => atMs + syncPeriodMs > nowMs);
  let [lowest, highest] = [0, hasJustChanged ? current : Math.max(2 * current, 4)];
  if (behavior !== undefined) {
    // Scaling up stops at the lowest recommendation within its window.
    stabilized = Math.min(stabilized, Math.max(current, Math.min(...recent(upMs))));
    lowest = limitOf(scaleDown, -1, current, history, nowMs);
    highest = limitOf(scaleUp, 1, current, history, nowMs);
  }
  const replicas = Math.min(Math.max(stabilized, lowest, minReplicas), highest, maxReplicas);
  let limit: Decision['limit'] = 'DesiredWithinRange';
  if (stabilized > replicas) limit = highest < maxReplicas ? 'ScaleUpLimit' : 'TooManyReplicas';
  if (stabilized < replicas) limit = lowest > minReplicas ? 'ScaleDownLimit' : 'TooFewReplicas';
  const periodsMs = behavior
    ? [scaleUp, scaleDown].flatMap(({ policies = [] }) =>
        policies.map(({ periodSeconds }) => periodSeconds * 1000),
      )
    : [syncPeriodMs];
  const ends = [
    ...history.recommendations.flatMap(({ untilMs }) => [untilMs + upMs, untilMs + downMs]),
    ...history.changes.flatMap(({ atMs }) => periodsMs.map((periodMs) => atMs + periodMs)),
  ];
  const isHeldBack = replicas !== history.recommendations.at(-1)?.replicas;
  const requeueAtMs = isHeldBack ? Math.min(...ends.filter((atMs) => atMs > nowMs)) : Infinity;
  return { stabilized, replicas, limit, requeueAtMs };
}
