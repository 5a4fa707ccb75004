// Turns one metric of a HorizontalPodAutoscaler into a replica count, with the formula from the
// Kubernetes documentation: ceil(replicas * current value / target value).
import type { AutoscalingV2 } from '../../schemas/built-in-types.js';
import {
  formatQuantity,
  parseQuantity,
  quantityMilliValue,
} from '../../apiserver/apimachinery/quantity.ts';
import type { Json } from '../../apiserver/apimachinery/kube-object.ts';
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { isPodReady, isTerminating, type Pod } from '../../apiserver/kinds/objects.ts';

export type Metric = AutoscalingV2.MetricSpec;

/** Returns the use of each running container. */
export type PodUsage = (
  pod: Pod,
) => readonly { readonly name: string; readonly cpuMillis: number; readonly memoryBytes: number }[];

export interface MetricContext {
  /** All Pods that the target selects. */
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
  readonly status: AutoscalingV2.MetricStatus;
}

export interface MetricFailure {
  readonly reason: string;
  readonly message: string;
  /** Names the metric in the summary of all failures. */
  readonly subject: string;
}

export function toMillis(value: Json | undefined): number | undefined {
  const quantity = parseQuantity(value);
  return quantity && Number(quantityMilliValue(quantity));
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Returns the request in thousandths, or a message if one of the containers has none. */
function requestOf(pod: Pod, resource: string, containerName: string | undefined): number | string {
  const { containers, initContainers = [] } = pod.spec;
  const podLevel =
    containerName === undefined
      ? toMillis(getObject(pod.spec, 'resources', 'requests')?.[resource])
      : undefined;
  if (podLevel !== undefined) return podLevel;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  let total = 0;
  for (const { name, resources } of [...containers, ...sidecars]) {
    if (containerName !== undefined && name !== containerName) continue;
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
    return {
      reason,
      message: `only CPU and memory are simulated, not ${type} metrics`,
      subject: type,
    };
  const { name, target } = resource;
  const container = metric.containerResource?.container;
  const isUtilization = target.averageUtilization !== undefined;
  const fail = (detail: string): MetricFailure => ({
    reason,
    subject: container === undefined ? `${name} resource` : `${container} container`,
    message: `failed to get ${name} ${isUtilization ? 'utilization' : 'usage'}: ${detail}`,
  });
  if (!context.pods.some((pod) => context.podUsage(pod).length > 0))
    return fail(
      `unable to get metrics for resource ${name}: no metrics returned from resource metrics API`,
    );
  const samples = context.pods.map((pod) => ({
    request: isUtilization ? requestOf(pod, name, container) : 0,
    ...measure(pod, name, container, context.podUsage),
  }));
  const measured = samples.filter(({ state }) => state === 'measured');
  if (measured.length === 0)
    return fail('did not receive metrics for targeted pods (pods might be unready)');
  for (const { request } of samples) if (typeof request === 'string') return fail(request);
  if (isUtilization && measured.every(({ request }) => request === 0))
    return fail(`the request for ${name} is zero`);
  const targetValue = target.averageUtilization ?? toMillis(target.averageValue) ?? 1;
  const scale = { targetValue, isUtilization };
  const averageMillis = valueOf(measured, { isUtilization: false });
  const current = {
    averageValue: formatQuantity({
      nano: BigInt(averageMillis) * 1_000_000n,
      format: name === 'memory' ? 'BinarySI' : 'DecimalSI',
    }),
    averageUtilization: isUtilization ? valueOf(measured, scale) : undefined,
  };
  const source = `${name} ${container === undefined ? '' : 'container '}resource`;
  return {
    replicas: replicasFor(samples, scale, context),
    description: isUtilization
      ? `${source} utilization (percentage of request)`
      : `${name} resource`,
    status:
      container === undefined
        ? { type, resource: { name, current } }
        : { type, containerResource: { name, container, current } },
  };
}

/** Amounts are in thousandths of a core or of a byte. */
interface Sample {
  readonly state: 'measured' | 'missing' | 'unready' | 'ignored';
  /** A string explains why there is none. */
  readonly request: number | string;
  readonly usage: number;
}

interface Target {
  readonly targetValue: number;
  readonly isUtilization: boolean;
}

function measure(
  pod: Pod,
  resource: string,
  containerName: string | undefined,
  podUsage: PodUsage,
): Omit<Sample, 'request'> {
  if (isTerminating(pod) || pod.status.phase === 'Failed') return { state: 'ignored', usage: 0 };
  if (pod.status.phase === 'Pending') return { state: 'unready', usage: 0 };
  const values = (['cpu', 'memory'].includes(resource) ? podUsage(pod) : [])
    .filter(({ name }) => containerName === undefined || name === containerName)
    .map(({ cpuMillis, memoryBytes }) => (resource === 'cpu' ? cpuMillis : memoryBytes * 1000));
  if (values.length === 0) return { state: 'missing', usage: 0 };
  // The CPU use of a Pod that is still starting says nothing about the load.
  if (resource === 'cpu' && !isPodReady(pod)) return { state: 'unready', usage: 0 };
  return { state: 'measured', usage: sum(values) };
}

/** Returns the usage as a percentage of the requests, or else the average usage per Pod. */
function valueOf(
  samples: readonly Sample[],
  { isUtilization }: Omit<Target, 'targetValue'>,
): number {
  const usage = sum(samples.map((sample) => sample.usage));
  const requests = sum(samples.map(({ request }) => Number(request)));
  return Math.floor(isUtilization ? (100 * usage) / requests : usage / samples.length);
}

function replicasFor(
  samples: readonly Sample[],
  target: Target,
  { replicas, tolerance }: MetricContext,
): number {
  const { targetValue, isUtilization } = target;
  const inState = (wanted: Sample['state']) => samples.filter(({ state }) => state === wanted);
  const measured = inState('measured');
  const isHigh = valueOf(measured, target) > targetValue;
  // Pods without a usable metric dampen the change: they count as idle before scaling up, and as
  // fully used before scaling down.
  const assumed = isHigh
    ? [...inState('missing'), ...inState('unready')]
    : inState('missing').map((sample) => ({
        ...sample,
        usage: isUtilization
          ? (Number(sample.request) * Math.max(100, targetValue)) / 100
          : targetValue,
      }));
  const ratio = valueOf([...measured, ...assumed], target) / targetValue;
  if (isHigh ? ratio <= 1 + tolerance.up : ratio >= 1 - tolerance.down) return replicas;
  const proposed = Math.ceil(ratio * (measured.length + assumed.length));
  if (assumed.length === 0) return proposed;
  // Assumed usage must not reverse the direction of the change.
  return isHigh ? Math.max(proposed, replicas) : Math.min(proposed, replicas);
}
