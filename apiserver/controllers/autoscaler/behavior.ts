// Limits how fast a HorizontalPodAutoscaler scales: stabilization windows, scaling policies, and
// its minimum and maximum.
import type * as autoscaling from 'kubernetes-types/autoscaling/v2.js';
import type { Api, Objects } from '../framework/reconcile/objects.js';

type Spec = Objects['HorizontalPodAutoscaler']['spec'];
type Rules = Api<autoscaling.HPAScalingRules>;

/** An autoscaler's recent decisions. The API has no field for them, so a restart clears them. */
export interface History {
  /** Each holds until the next one is made. The last is the current one. */
  readonly recommendations: readonly { readonly replicas: number; readonly untilMs: number }[];
  readonly changes: readonly { readonly delta: number; readonly atMs: number }[];
}

/** The longest stabilization window or policy period that validation allows. */
const maxWindowMs = 3_600_000;

/** These apply without `spec.behavior`. If it is set, the API server fills in its own defaults. */
const defaultUp: Rules = {
  policies: [
    { type: 'Percent', value: 100, periodSeconds: 15 },
    { type: 'Pods', value: 4, periodSeconds: 15 },
  ],
};
const defaultDown: Rules = { policies: [{ type: 'Percent', value: 100, periodSeconds: 15 }] };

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
  readonly reviewAtMs: number;
}

export const limitMessages = {
  DesiredWithinRange: 'the desired count is within the acceptable range',
  TooManyReplicas: 'the desired replica count is more than the maximum replica count',
  TooFewReplicas: 'the desired replica count is less than the minimum replica count',
  ScaleUpLimit: 'the desired replica count is increasing faster than the maximum scale rate',
  ScaleDownLimit: 'the desired replica count is decreasing faster than the maximum scale rate',
};

/** Moves from `current` toward the last recommendation of `history`. */
export function decide(spec: Spec, current: number, history: History, nowMs: number): Decision {
  const { minReplicas = 1, maxReplicas, behavior } = spec;
  const recommended = history.recommendations.at(-1)?.replicas ?? current;
  const sign = Math.sign(recommended - current);
  const rules = sign > 0 ? (behavior?.scaleUp ?? defaultUp) : (behavior?.scaleDown ?? defaultDown);
  const windowMs = (rules.stabilizationWindowSeconds ?? (sign > 0 ? 0 : 300)) * 1000;
  const recent = history.recommendations.filter(({ untilMs }) => untilMs + windowMs > nowMs);
  // Distances count in the direction of the recommendation, so one calculation serves both ways.
  const distance = Math.max(
    0,
    Math.min(...recent.map(({ replicas }) => sign * (replicas - current))),
  );
  const stabilized = current + sign * distance;
  const changes = history.changes.filter(({ delta }) => Math.sign(delta) === sign);
  const policies = rules.selectPolicy === 'Disabled' ? [] : (rules.policies ?? []);
  const allowances = policies.map(({ type, value, periodSeconds }) => {
    const used = changes
      .filter(({ atMs }) => atMs + periodSeconds * 1000 > nowMs)
      .reduce((total, { delta }) => total + Math.abs(delta), 0);
    const step = type === 'Pods' ? value : Math.ceil(((current - sign * used) * value) / 100);
    return Math.max(0, step - used);
  });
  const select = rules.selectPolicy === 'Min' ? Math.min : Math.max;
  const paced =
    current + sign * Math.min(distance, policies.length > 0 ? select(...allowances) : 0);
  const replicas = Math.min(Math.max(paced, minReplicas), maxReplicas);
  let limit: Decision['limit'] = sign > 0 ? 'ScaleUpLimit' : 'ScaleDownLimit';
  if (replicas === stabilized) limit = 'DesiredWithinRange';
  else if (replicas === maxReplicas && stabilized > replicas) limit = 'TooManyReplicas';
  else if (replicas === minReplicas && stabilized < replicas) limit = 'TooFewReplicas';
  const ends = [
    ...recent.map(({ untilMs }) => untilMs + windowMs),
    ...policies.flatMap(({ periodSeconds }) =>
      changes.map(({ atMs }) => atMs + periodSeconds * 1000),
    ),
  ];
  const isAtGoal = replicas === Math.min(Math.max(recommended, minReplicas), maxReplicas);
  const reviewAtMs = isAtGoal ? Infinity : Math.min(...ends.filter((atMs) => atMs > nowMs));
  return { stabilized, replicas, limit, reviewAtMs };
}
