// The HorizontalPodAutoscaler controller. Simulated use changes only when a Pod does, so it reacts
// to watches and needs no sync period.
import { getObject, semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import { keyFor, keyOf } from '../../apiserver/apimachinery/object-key.ts';
import {
  compileSelector,
  selectorOf,
  type ClusterView,
  type Index,
} from '../framework/reconcile/object-cache.ts';
import {
  withCondition,
  findCondition,
  type Objects,
  type Observed,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watch,
  watchChanges,
  type Event,
  type ReconcileContext,
  type Reconciler,
  type Result,
} from '../framework/reconcile/reconciler.ts';
import { scale, updateStatus } from '../framework/reconcile/writes.ts';
import { findScalable, scalableKinds, type Scalable } from '../workloads/scalable.ts';
import {
  decide,
  limitMessages,
  newHistory,
  withChange,
  withRecommendation,
  type History,
} from './behavior.ts';
import { evaluateDeclaredMetric, metricsAnnotation } from './declared-metrics.ts';
import { evaluateMetric, toMillis, type PodUsage } from './metrics.ts';

type Autoscaler = Objects['HorizontalPodAutoscaler'];
type Condition = readonly [type: string, isTrue: boolean, reason: string, message: string];

/** `state` outlives the pass. Its `warnings` are those of the last pass, which are not repeated. */
interface AutoscalerContext extends ReconcileContext {
  readonly podUsage: PodUsage;
  readonly state: {
    history?: History;
    warnings?: string;
    /** Stands in for the ScaledToZero condition if the write of the status failed. */
    isAtZero?: boolean;
  };
}

/** The replica count that the autoscaler wants, and what it reports about it. */
interface Plan {
  readonly replicas: number;
  /** Explains a change of the replica count in the Event. */
  readonly cause: string;
  readonly conditions: readonly Condition[];
  readonly currentMetrics?: Autoscaler['status']['currentMetrics'];
  readonly warnings?: readonly Event[];
  readonly requeueAtMs?: number;
  /** If true, the status keeps its earlier `desiredReplicas`. */
  readonly hasFailed?: boolean;
}

function planFromMetrics(hpa: Autoscaler, target: Scalable, context: AutoscalerContext): Plan {
  const { cluster, nowMs, podUsage, state } = context;
  const { replicas = 1 } = target.spec;
  const pods = cluster.select('Pod', hpa.metadata.namespace, selectorOf(target));
  const fail = (reason: string, message: string, summary: string, warnings: Event[]): Plan => ({
    replicas,
    cause: '',
    hasFailed: true,
    conditions: [['ScalingActive', false, reason, message]],
    warnings: [...warnings, warningEvent(hpa, 'FailedComputeMetricsReplicas', summary)],
  });
  const competing = autoscalersOfPods(pods, cluster);
  if (competing.length > 1) {
    const selector = compileSelector(selectorOf(target)).text;
    const message = `pods by selector ${selector} are controlled by multiple HPAs: [${competing.join(' ')}]`;
    const warning = warningEvent(hpa, 'AmbiguousSelector', message);
    return fail(warning.reason, message, message, [warning]);
  }
  const results = evaluateMetrics(hpa, { pods, replicas, podUsage });
  const currentMetrics = results.map((each) => ('status' in each ? each.status : { type: '' }));
  const [best] = results.filter((each) => 'status' in each).sort((a, b) => b.replicas - a.replicas);
  const failures = results.filter((each) => 'reason' in each);
  const warnings = failures.map(({ reason, message }) => warningEvent(hpa, reason, message));
  // A metric that cannot be read might be high, so the others may only scale up.
  if (best === undefined || (failures.length > 0 && best.replicas < replicas)) {
    const {
      reason = 'FailedComputeMetricsReplicas',
      message = 'no metrics',
      subject = 'any',
    } = failures[0] ?? {};
    const text = `the HPA was unable to compute the replica count: ${message}`;
    const summary =
      `invalid metrics (${failures.length} invalid out of ${results.length}), ` +
      `first error is: failed to get ${subject} metric value: ${message}`;
    return { ...fail(reason, text, summary, warnings), currentMetrics };
  }
  state.history = withRecommendation(state.history ?? newHistory(replicas), best.replicas, nowMs);
  const decision = decide(hpa.spec, replicas, state.history, nowMs);
  const { limit } = decision;
  const found = `the HPA was able to successfully calculate a replica count from ${best.description}`;
  return {
    ...decision,
    warnings,
    cause:
      decision.replicas > replicas
        ? `${best.description} above target`
        : 'All metrics below target',
    currentMetrics,
    conditions: [
      describeStabilization(decision.stabilized - best.replicas),
      ['ScalingActive', true, 'ValidMetricFound', found],
      ['ScalingLimited', limit !== 'DesiredWithinRange', limit, limitMessages[limit]],
    ],
  };
}

function evaluateMetrics(
  hpa: Autoscaler,
  usage: Omit<Parameters<typeof evaluateMetric>[1], 'tolerance'>,
): ReturnType<typeof evaluateMetric>[] {
  /** Returns a fraction. The default is 10%. */
  const toleranceOf = (direction: string): number =>
    (toMillis(getObject(hpa.spec, 'behavior', direction)?.['tolerance']) ?? 100) / 1000;
  const tolerance = { down: toleranceOf('scaleDown'), up: toleranceOf('scaleUp') };
  const metricContext = { ...usage, tolerance };
  const declared = hpa.metadata.annotations?.[metricsAnnotation];
  return (hpa.spec.metrics ?? []).map((metric) =>
    declared !== undefined && (metric.object ?? metric.external) !== undefined
      ? evaluateDeclaredMetric(metric, declared, metricContext)
      : evaluateMetric(metric, metricContext),
  );
}

/** `excess` is the stabilized replica count minus the one that the metrics recommend now. */
function describeStabilization(excess: number): Condition {
  if (excess === 0)
    return ['AbleToScale', true, 'ReadyForNewScale', 'recommended size matches current size'];
  const [direction, other, extreme] =
    excess > 0 ? ['Down', 'higher', 'highest'] : ['Up', 'lower', 'lowest'];
  const message = `recent recommendations were ${other} than current one, applying the ${extreme} recent recommendation`;
  return ['AbleToScale', true, `Scale${direction}Stabilized`, message];
}

const hasScaledToZero = ({ status }: Autoscaler): boolean =>
  findCondition(status.conditions, 'ScaledToZero')?.status === 'True';

/** Only an autoscaler that may scale to zero, or has done so, has this condition. */
function describeZero(hpa: Autoscaler, replicas: number): Condition[] {
  if (replicas === 0)
    return [
      ['ScaledToZero', true, 'ScaledToZero', 'the HPA controller scaled the workload to zero'],
    ];
  if (hpa.spec.minReplicas !== 0 && !hasScaledToZero(hpa)) return [];
  const message = 'the HPA controller did not scale the workload to zero';
  return [['ScaledToZero', false, 'NotScaledToZero', message]];
}

function planScale(hpa: Autoscaler, target: Scalable, context: AutoscalerContext): Plan {
  const { minReplicas = 1, maxReplicas } = hpa.spec;
  const { replicas = 1 } = target.spec;
  // A user pauses an autoscaler by scaling its target to zero (KEP-2021).
  if (replicas === 0 && !context.state.isAtZero) {
    const message = 'scaling is disabled since the replica count of the target is zero';
    const conditions = [['ScalingActive', false, 'ScalingDisabled', message] as const];
    return { replicas, cause: '', conditions };
  }
  const prefix = 'Current number of replicas';
  if (replicas > maxReplicas)
    return { replicas: maxReplicas, cause: `${prefix} above Spec.MaxReplicas`, conditions: [] };
  if (replicas < minReplicas)
    return { replicas: minReplicas, cause: `${prefix} below Spec.MinReplicas`, conditions: [] };
  return planFromMetrics(hpa, target, context);
}

function writeStatus(
  hpa: Autoscaler,
  fields: Partial<Autoscaler['status']>,
  updates: readonly Condition[],
  now: string,
) {
  // An autoscaler has a generation from Kubernetes 1.37 on.
  const { generation } = hpa.metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  // A later update of a type replaces an earlier one before the transition time is decided.
  const conditions = [...new Map(updates.map((update) => [update[0], update])).values()].reduce(
    (all, [type, isTrue, reason, message]) =>
      withCondition(
        all,
        { type, status: isTrue ? 'True' : 'False', reason, message, ...observed },
        now,
      ),
    hpa.status.conditions ?? [],
  );
  return updateStatus(hpa, { ...hpa.status, ...fields, ...observed, conditions });
}

function reconcileAutoscaler(hpa: Autoscaler, context: AutoscalerContext): Result {
  const { cluster, now, nowMs, state } = context;
  const { kind, name } = hpa.spec.scaleTargetRef;
  const target = findScalable(cluster, hpa.metadata.namespace, hpa.spec.scaleTargetRef);
  if (target === undefined || target === 'unsupported') {
    const detail =
      target === 'unsupported'
        ? `the simulated autoscaler scales only ${scalableKinds.join(', ')}`
        : `${kind.toLowerCase()}s${kind === 'ReplicationController' ? '' : '.apps'} "${name}" not found`;
    const message = `the HPA controller was unable to get the target's current scale: ${detail}`;
    const write = writeStatus(hpa, {}, [['AbleToScale', false, 'FailedGetScale', message]], now);
    return { writes: [write], events: write && [warningEvent(hpa, 'FailedGetScale', detail)] };
  }
  const { replicas: currentReplicas = 1 } = target.spec;
  state.history ??= newHistory(currentReplicas);
  state.isAtZero = currentReplicas === 0 && (state.isAtZero ?? hasScaledToZero(hpa));
  const plan = planScale(hpa, target, context);
  const { replicas, currentMetrics, cause } = plan;
  const desiredReplicas = plan.hasFailed ? hpa.status.desiredReplicas : replicas;
  const fields = { currentReplicas, desiredReplicas, currentMetrics };
  const warnings = plan.warnings?.map(({ message }) => message).join() ?? '';
  const events = warnings === state.warnings ? [] : plan.warnings;
  const gotScale = "the HPA controller was able to get the target's current scale";
  const conditions = [
    ['AbleToScale', true, 'SucceededGetScale', gotScale] as const,
    ...plan.conditions,
    ...(currentReplicas > 0 || state.isAtZero ? describeZero(hpa, currentReplicas) : []),
  ];
  if (replicas === currentReplicas) {
    const writes = [writeStatus(hpa, fields, conditions, now)];
    const andThen: Result['andThen'] = (error) => {
      if (error === undefined) state.warnings = warnings;
      return {};
    };
    return { writes, events, andThen, requeueAtMs: plan.requeueAtMs };
  }
  const summary = `New size: ${replicas}; reason: ${cause}`;
  const write = scale(target, replicas, {
    onSuccess: () => normalEvent(hpa, 'SuccessfulRescale', summary),
    onFailure: ({ message }) => warningEvent(hpa, 'FailedRescale', `${summary}; error: ${message}`),
  });
  const andThen: Result['andThen'] = (error) => {
    if (error?.code === 409) return {};
    if (error !== undefined) {
      const message = `the HPA controller was unable to update the target scale: ${error.message}`;
      const failed: Condition = ['AbleToScale', false, 'FailedUpdateScale', message];
      return { writes: [writeStatus(hpa, fields, [...conditions, failed], now)] };
    }
    const history = state.history ?? newHistory(replicas);
    state.history = withChange(history, replicas - currentReplicas, nowMs);
    state.isAtZero = replicas === 0;
    const message = `the HPA controller was able to update the target scale to ${replicas}`;
    const scaled: Condition = ['AbleToScale', true, 'SucceededRescale', message];
    const updates = [...conditions, scaled, ...describeZero(hpa, replicas)];
    return { writes: [writeStatus(hpa, { ...fields, lastScaleTime: now }, updates, now)] };
  };
  return { writes: [write], andThen };
}

const byTarget: Index<Autoscaler> = ({ metadata, spec: { scaleTargetRef } }) => [
  keyFor(metadata.namespace, `${scaleTargetRef.kind}/${scaleTargetRef.name}`),
];

const autoscalersOf = ({ kind, metadata }: Observed, cluster: ClusterView): string[] =>
  cluster
    .byIndex(
      'HorizontalPodAutoscaler',
      byTarget,
      keyFor(metadata.namespace, `${kind}/${metadata.name}`),
    )
    .map(keyOf);

function autoscalersOfPods(pods: readonly Pod[], cluster: ClusterView): string[] {
  const targets = pods.flatMap((pod) =>
    scalableKinds.flatMap((kind) => cluster.selecting(kind, pod)),
  );
  return [...new Set(targets)].flatMap((target) => autoscalersOf(target, cluster)).sort();
}

export function createAutoscaler({
  podUsage,
}: {
  readonly podUsage: PodUsage;
}): Reconciler<'HorizontalPodAutoscaler'> {
  const states = new Map<string, AutoscalerContext['state']>();
  return {
    kind: 'HorizontalPodAutoscaler',
    identity: 'horizontal-pod-autoscaler',
    watches: [
      ...scalableKinds.map((kind) => watch(kind, autoscalersOf)),
      watch('Pod', (pod, cluster) =>
        cluster.count('HorizontalPodAutoscaler') === 0 ? [] : autoscalersOfPods([pod], cluster),
      ),
      // Adding, removing or retargeting an autoscaler can make the selectors of others ambiguous.
      watchChanges('HorizontalPodAutoscaler', (before, after, cluster) =>
        semanticDeepEqual(before?.spec.scaleTargetRef, after?.spec.scaleTargetRef)
          ? []
          : cluster
              .list('HorizontalPodAutoscaler', (before ?? after)?.metadata.namespace)
              .map(keyOf),
      ),
    ],
    reconcile: (hpa, context) => {
      const state = states.get(keyOf(hpa)) ?? {};
      states.set(keyOf(hpa), state);
      return reconcileAutoscaler(hpa, { ...context, podUsage, state });
    },
    reconcileMissing: ({ namespace, name }) => {
      states.delete(keyFor(namespace, name));
      return {};
    },
  };
}
