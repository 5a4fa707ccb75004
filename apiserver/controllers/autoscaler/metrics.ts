// Turns one metric of a HorizontalPodAutoscaler into a replica count, with the formula from the
// Kubernetes documentation: ceil(replicas * current value / target value).
import type * as autoscaling from 'kubernetes-types/autoscaling/v2.js';
import { formatQuantity, parseQuantity, quantityMilliValue } from '../../apimachinery/quantity.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { getObject } from '../../kinds/validation/field-accessors.js';
import { isPodReady, type Api, type Pod } from '../framework/reconcile/objects.js';

export type Metric = Api<autoscaling.MetricSpec>;

/** Returns the use of each running container. */
export type PodUsage = (
  pod: Pod,
) => readonly { readonly name: string; readonly cpuMillis: number; readonly memoryBytes: number }[];

export interface MetricContext {
  /** The target's Pods that are neither finished nor terminating. */
  readonly pods: readonly Pod[];
  readonly replicas: number;
  readonly podUsage: PodUsage;
  /** The fractions by which a metric may be below and above its target without scaling. */
  readonly tolerance: { readonly down: number; readonly up: number };
}

export interface Proposal {
  readonly replicas: number;
  /** Names the metric in conditions and Events. */
  readonly description: string;
  readonly status: Api<autoscaling.MetricStatus>;
}

export interface MetricFailure {
  readonly reason: string;
  readonly message: string;
}

export function toMillis(value: Json | undefined): number | undefined {
  const quantity = parseQuantity(value);
  return quantity && Number(quantityMilliValue(quantity));
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Returns a message if one of the containers has no request. */
function requestOf(pod: Pod, resource: string, only: string | undefined): number | string {
  const { containers, initContainers = [] } = pod.spec;
  const podLevel =
    only === undefined
      ? toMillis(getObject(pod.spec, 'resources', 'requests')?.[resource])
      : undefined;
  if (podLevel !== undefined) return podLevel;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  let total = 0;
  for (const { name, resources } of [...containers, ...sidecars]) {
    if (name !== (only ?? name)) continue;
    const request = toMillis(resources?.requests?.[resource]);
    if (request === undefined)
      return `missing request for ${resource} in container ${name} of Pod ${pod.metadata.name}`;
    total += request;
  }
  return total;
}

export function evaluateMetric(metric: Metric, context: MetricContext): Proposal | MetricFailure {
  const { type, resource = metric.containerResource } = metric;
  const reason = `FailedGet${type}Metric`;
  if (resource === undefined)
    return { reason, message: `only CPU and memory are simulated, not ${type} metrics` };
  const { name, target } = resource;
  const container = metric.containerResource?.container;
  const isUtilization = target.averageUtilization !== undefined;
  const fail = (detail: string): MetricFailure => ({
    reason,
    message: `failed to get ${name} ${isUtilization ? 'utilization' : 'usage'}: ${detail}`,
  });
  const samples: Sample[] = [];
  for (const pod of context.pods) {
    const request = isUtilization ? requestOf(pod, name, container) : 0;
    if (typeof request === 'string') return fail(request);
    samples.push({ request, usage: usageOf(pod, name, container, context.podUsage) });
  }
  const measured = samples.filter(({ usage }) => usage !== undefined);
  if (measured.length === 0)
    return fail('did not receive metrics for targeted pods (pods might be unready)');
  const usage = sum(measured.map((sample) => sample.usage ?? 0));
  const requests = (some: Sample[]): number => sum(some.map(({ request }) => request));
  if (isUtilization && requests(measured) === 0) return fail(`the request for ${name} is zero`);
  const valueOver = (some: Sample[]): number =>
    Math.floor(isUtilization ? (100 * usage) / requests(some) : usage / some.length);
  const goal = target.averageUtilization ?? toMillis(target.averageValue) ?? 1;
  // Before scaling up, Pods without metrics count as idle, because they will soon take some load.
  const isHigh = valueOver(measured) > goal;
  const counted = isHigh ? samples : measured;
  const nano = BigInt(Math.floor(usage / measured.length)) * 1_000_000n;
  const current = {
    averageValue: formatQuantity({ nano, format: 'DecimalSI' }),
    averageUtilization: isUtilization ? valueOver(measured) : undefined,
  };
  const subject = `${name} ${container === undefined ? '' : 'container '}resource`;
  return {
    replicas: replicasFor(valueOver(counted), goal, counted.length, isHigh, context),
    description: isUtilization ? `${subject} utilization (percentage of request)` : subject,
    status:
      container === undefined
        ? { type, resource: { name, current } }
        : { type, containerResource: { name, container, current } },
  };
}

/** Amounts are in thousandths of a core or of a byte. */
interface Sample {
  readonly request: number;
  readonly usage: number | undefined;
}

function usageOf(pod: Pod, resource: string, only: string | undefined, podUsage: PodUsage) {
  // The CPU use of a Pod that is still starting says nothing about the load.
  const isMeasured = resource === 'memory' || (resource === 'cpu' && isPodReady(pod));
  const values = (isMeasured ? podUsage(pod) : [])
    .filter(({ name }) => name === (only ?? name))
    .map(({ cpuMillis, memoryBytes }) => (resource === 'cpu' ? cpuMillis : memoryBytes * 1000));
  return values.length > 0 ? sum(values) : undefined;
}

function replicasFor(
  value: number,
  goal: number,
  podCount: number,
  isHigh: boolean,
  { replicas, tolerance }: MetricContext,
): number {
  const proposed = Math.ceil((podCount * value) / goal);
  if (isHigh) return value / goal > 1 + tolerance.up ? Math.max(proposed, replicas) : replicas;
  return value / goal < 1 - tolerance.down ? Math.min(proposed, replicas) : replicas;
}
