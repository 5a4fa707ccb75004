// Table columns for HorizontalPodAutoscaler (HPA).
import type { JsonObject } from '../../apimachinery/kube-object.js';
import {
  column,
  numberOf,
  objectAt,
  pairOf,
  textAt,
  textOf,
  textOr,
  withNameAndAge,
} from '../columns/cells.js';
import type { Column } from '../resource.js';
import { child, children, integer, isSet } from '../validation/field-accessors.js';
import { scalerFromV1, sourceOf } from './v1-conversion.js';

/**
 * Formats a metric as `current/target`, such as `cpu: 12%/80%`. The current value is `<unknown>`
 * until the controller reports it.
 */
function metricText(metric: JsonObject, measured: JsonObject | undefined): string {
  const type = textAt(metric, 'type');
  const field = sourceOf(metric);
  if (field === undefined) return '<unknown type>';
  const source = objectAt(metric, field);
  const now = child(measured, field, 'current');
  const target = objectAt(source, 'target');
  const byName = type === 'Resource' || type === 'ContainerResource';
  const prefix = byName ? `${textAt(source, 'name')}: ` : '';
  if (isSet(target, 'averageValue') || type === 'Pods') {
    const suffix = type === 'Object' || type === 'External' ? ' (avg)' : '';
    const current = textAt(now, 'averageValue') || '<unknown>';
    return `${prefix}${current}/${textAt(target, 'averageValue')}${suffix}`;
  }
  if (!byName) return `${textAt(now, 'value') || '<unknown>'}/${textOr('0', target, 'value')}`;
  const current = isSet(now, 'averageUtilization')
    ? `${integer(now, 'averageUtilization')}%`
    : '<unknown>';
  const wanted = isSet(target, 'averageUtilization')
    ? `${integer(target, 'averageUtilization')}%`
    : '<auto>';
  return `${prefix}${current}/${wanted}`;
}

function metricsText(scaler: JsonObject): string {
  const measured = children(scaler, 'status', 'currentMetrics');
  const texts = children(scaler, 'spec', 'metrics').map((metric, index) =>
    metricText(metric, measured[index]),
  );
  if (texts.length === 0) return '<none>';
  const shown = texts.slice(0, 2).join(', ');
  return texts.length > 2 ? `${shown} + ${texts.length - 2} more...` : shown;
}

/** These columns read the v2 schema. */
export const scalerColumns: readonly Column[] = withNameAndAge(
  column('Reference', 'Workload that is scaled.', pairOf('spec.scaleTargetRef', ['kind', 'name'])),
  column('Targets', 'Current and target value of each metric.', metricsText),
  column('MinPods', 'Minimum number of replicas.', textOf('spec.minReplicas', '<unset>')),
  column('MaxPods', 'Maximum number of replicas.', numberOf('spec.maxReplicas')),
  column('Replicas', 'Current number of replicas.', numberOf('status.currentReplicas')),
);

export const scalerV1Columns = scalerColumns.map((column): Column => ({
  ...column,
  cell: (scaler, nowMs) => column.cell(scalerFromV1(scaler), nowMs),
}));
