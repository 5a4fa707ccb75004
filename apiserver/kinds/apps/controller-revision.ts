// Strategy for ControllerRevision, a snapshot of a workload's state whose `data` is immutable.
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { column, numberOf, textAt, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { against, immutable, present } from '../validation/validators.js';
import { children } from '../validation/field-accessors.js';
import { notNegative } from '../validation/value-validators.js';

function ownerText(revision: JsonObject): string {
  const owner = children(revision, 'metadata', 'ownerReferences').find(
    (reference) => reference['controller'] === true,
  );
  if (owner === undefined) return '<none>';
  const group = textAt(owner, 'apiVersion').split('/').slice(0, -1).join('/');
  const kind = textAt(owner, 'kind').toLowerCase();
  return `${group === '' ? kind : `${kind}.${group}`}/${textAt(owner, 'name')}`;
}

export const controllerRevision: Kind = {
  columns: withNameAndAge(
    column('Controller', 'Controller that owns the revision.', ownerText),
    column('Revision', 'Number of the revision.', numberOf('revision')),
  ),

  validate: against({ revision: notNegative }),
  validateCreate: against({
    data: present('data is mandatory', (data, at) => {
      if (!isJsonObject(data)) at.required('', 'data must be a valid JSON object');
    }),
  }),
  validateUpdate: immutable('data'),
};
