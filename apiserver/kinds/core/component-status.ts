// Strategy for ComponentStatus, which is computed on each request and cannot be written or watched.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, nameColumn, scalarAt } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { getObjects } from '../../apimachinery/field-accessors.ts';

const healthyCondition = (component: JsonObject): JsonObject | undefined =>
  getObjects(component, 'conditions').find((item) => scalarAt(item, 'type') === 'Healthy');

function formatHealth(component: JsonObject): string {
  const condition = healthyCondition(component);
  if (condition === undefined) return 'Unknown';
  return scalarAt(condition, 'status') === 'True' ? 'Healthy' : 'Unhealthy';
}

export const componentStatus: Kind = {
  shortNames: ['cs'],
  virtual: true,
  deprecationWarning: 'v1 ComponentStatus is deprecated in v1.19+',
  columns: [
    nameColumn,
    column('Status', 'Whether the component is healthy.', formatHealth),
    column('Message', 'Message from the health check.', (item) =>
      scalarAt(healthyCondition(item), 'message'),
    ),
    column('Error', 'Error from the health check.', (item) =>
      scalarAt(healthyCondition(item), 'error'),
    ),
  ],
};
