// Table columns for HorizontalPodAutoscaler (HPA).
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import {
  column,
  numberCell,
  objectAt,
  pairCell,
  scalarAt,
  stringCell,
  scalarOr,
  withNameAndAge,
} from '../columns/cells.ts';
import type { Column } from '../resource.ts';
import { getObject, getObjects, getInt, isSet } from '../../apimachinery/field-accessors.ts';
import { hpaFromV1, metricSourceField } from './v1-conversion.ts';

/**
 * Formats a metric as `current/target`, such as `cpu: 12%/80%`. The current value is `<unknown>`
 * until the controller reports it.
 */
function formatMetric(metric: JsonObject, measured: JsonObject | undefined): string {
  const type = scalarAt(metric, 'type');
  const field = metricSourceField(metric);
  if (field === undefined) return '<unknown type>';
  const source = objectAt(metric, field);
  const currentValues = getObject(measured, field, 'current');
  const target = objectAt(source, 'target');
  const isResourceMetric = type === 'Resource' || type === 'ContainerResource';
  const prefix = isResourceMetric ? `${scalarAt(source, 'name')}: ` : '';
  if (isSet(target, 'averageValue') || type === 'Pods') {
    const suffix = type === 'Object' || type === 'External' ? ' (avg)' : '';
    const current = scalarAt(currentValues, 'averageValue') || '<unknown>';
    return `${prefix}${current}/${scalarAt(target, 'averageValue')}${suffix}`;
  }
  if (!isResourceMetric)
    return `${scalarAt(currentValues, 'value') || '<unknown>'}/${scalarOr('0', target, 'value')}`;
  const current = isSet(currentValues, 'averageUtilization')
    ? `${getInt(currentValues, 'averageUtilization')}%`
    : '<unknown>';
  const desired = isSet(target, 'averageUtilization')
    ? `${getInt(target, 'averageUtilization')}%`
    : '<auto>';
  return `${prefix}${current}/${desired}`;
}

function formatMetrics(hpa: JsonObject): string {
  const measured = getObjects(hpa, 'status', 'currentMetrics');
  const cells = getObjects(hpa, 'spec', 'metrics').map((metric, index) =>
    formatMetric(metric, measured[index]),
  );
  if (cells.length === 0) return '<none>';
  const joined = cells.slice(0, 2).join(', ');
  return cells.length > 2 ? `${joined} + ${cells.length - 2} more...` : joined;
}

/** These columns read the v2 schema. */
export const hpaColumns: readonly Column[] = withNameAndAge(
  column(
    'Reference',
    'Workload that is scaled.',
    pairCell('spec.scaleTargetRef', ['kind', 'name']),
  ),
  column('Targets', 'Current and target value of each metric.', formatMetrics),
  column('MinPods', 'Minimum number of replicas.', stringCell('spec.minReplicas', '<unset>')),
  column('MaxPods', 'Maximum number of replicas.', numberCell('spec.maxReplicas')),
  column('Replicas', 'Current number of replicas.', numberCell('status.currentReplicas')),
);

export const hpaV1Columns = hpaColumns.map((column): Column => ({
  ...column,
  cell: (hpa) => column.cell(hpaFromV1(hpa)),
}));
