// Strategy for ComponentStatus, which is computed on each request and cannot be written or watched.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, nameColumn, textAt } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { children } from '../validation/field-accessors.js';

const healthy = (component: JsonObject): JsonObject | undefined =>
  children(component, 'conditions').find((item) => textAt(item, 'type') === 'Healthy');

function health(component: JsonObject): string {
  const condition = healthy(component);
  if (condition === undefined) return 'Unknown';
  return textAt(condition, 'status') === 'True' ? 'Healthy' : 'Unhealthy';
}

export const componentStatus: Kind = {
  shortNames: ['cs'],
  virtual: true,
  deprecationWarning: 'v1 ComponentStatus is deprecated in v1.19+',
  columns: [
    nameColumn,
    column('Status', 'Whether the component is healthy.', health),
    column('Message', 'Message from the health check.', (item) => textAt(healthy(item), 'message')),
    column('Error', 'Error from the health check.', (item) => textAt(healthy(item), 'error')),
  ],
};
