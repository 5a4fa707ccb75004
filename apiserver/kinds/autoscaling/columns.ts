// The TARGETS cell of an autoscaler, as `cpu: 12%/80%`, and its neighbours.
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

/** One metric as `current/target`, e.g. `cpu: 12%/80%`; unknown until a controller has measured. */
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

/** Written for the v2 shape. */
export const scalerColumns: readonly Column[] = withNameAndAge(
  column('Reference', 'What is scaled.', pairOf('spec.scaleTargetRef', ['kind', 'name'])),
  column('Targets', 'Measured and wanted values of each metric.', metricsText),
  column('MinPods', 'Fewest pods.', textOf('spec.minReplicas', '<unset>')),
  column('MaxPods', 'Most pods.', numberOf('spec.maxReplicas')),
  column('Replicas', 'Pods now.', numberOf('status.currentReplicas')),
);

export const scalerV1Columns = scalerColumns.map((column): Column => ({
  ...column,
  cell: (scaler, nowMs) => column.cell(scalerFromV1(scaler), nowMs),
}));
