// Object and External metrics come from an adapter in a cluster. Here an annotation of the
// HorizontalPodAutoscaler declares their values. Only these metrics can scale from and to zero.
import { formatQuantity } from '../../apiserver/apimachinery/quantity.ts';
import { isPodReady, isTerminating } from '../../apiserver/kinds/objects.ts';
import {
  toMillis,
  type Metric,
  type MetricContext,
  type MetricFailure,
  type Proposal,
} from './metrics.ts';

/** Its value is a list such as `queue_length=30,requests=1500m`. */
export const metricsAnnotation = 'frontdesk.test/metrics';

const formatMillis = (millis: number): string =>
  formatQuantity({ nano: BigInt(Math.ceil(millis)) * 1_000_000n, format: 'DecimalSI' });

/** `metric` must have an `object` or an `external` source, and `declared` is the annotation. */
export function evaluateDeclaredMetric(
  { type, object, external }: Metric,
  declared: string,
  { pods, replicas, tolerance }: MetricContext,
): Proposal | MetricFailure {
  const { metric = { name: '' }, target } = object ?? external ?? {};
  const [, text] =
    declared
      .split(',')
      .map((item) => item.split('=').map((part) => part.trim()))
      .find(([name]) => name === metric.name) ?? [];
  const value = toMillis(text);
  if (value === undefined || value < 0) {
    const message = `the annotation ${metricsAnnotation} needs an entry such as ${metric.name}=10`;
    return { reason: `FailedGet${type}Metric`, message, subject: metric.name };
  }
  const isAverage = target?.value === undefined;
  const ratio = value / (toMillis(target?.value ?? target?.averageValue) ?? 1);
  const readyCount = pods.filter((pod) => isPodReady(pod) && !isTerminating(pod)).length;
  const load = isAverage ? ratio / replicas : ratio;
  const isTolerated = replicas > 0 && load >= 1 - tolerance.down && load <= 1 + tolerance.up;
  // A total is assumed to fall as Pods are added, so it scales the number that serves it now.
  const wanted = Math.ceil(isAverage ? ratio : ratio * Math.max(readyCount, 1));
  const current = isAverage
    ? { averageValue: formatMillis(value / Math.max(replicas, 1)) }
    : { value: formatMillis(value) };
  return {
    replicas: isTolerated ? replicas : wanted,
    description: `${object?.describedObject.kind ?? 'external'} metric ${metric.name}`,
    status:
      object === undefined
        ? { type, external: { metric, current } }
        : { type, object: { metric, current, describedObject: object.describedObject } },
  };
}
