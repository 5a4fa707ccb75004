// Strategy for ControllerRevision, a snapshot of a workload's state whose `data` is immutable.
import { goRawJson } from '../../apimachinery/json/go-json.js';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { column, numberCell, scalarAt, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { createValidator, immutable, mustBeSet } from '../validation/validators.js';
import { getObjects } from '../../apimachinery/field-accessors.js';
import { notNegative } from '../validation/value-validators.js';

function formatController(revision: JsonObject): string {
  const owner = getObjects(revision, 'metadata', 'ownerReferences').find(
    (reference) => reference['controller'] === true,
  );
  if (owner === undefined) return '<none>';
  const group = scalarAt(owner, 'apiVersion').split('/').slice(0, -1).join('/');
  const kind = scalarAt(owner, 'kind').toLowerCase();
  return `${group === '' ? kind : `${kind}.${group}`}/${scalarAt(owner, 'name')}`;
}

export const controllerRevision: Kind = {
  columns: withNameAndAge(
    column('Controller', 'Controller that owns the revision.', formatController),
    column('Revision', 'Number of the revision.', numberCell('revision')),
  ),
  // The DaemonSet and StatefulSet controllers and kubectl compare the bytes of `data`.
  printMember: goRawJson,

  validate: createValidator({ revision: notNegative }),
  validateCreate: createValidator({
    data: mustBeSet('data is mandatory', (data, ctx) => {
      if (!isJsonObject(data)) ctx.required('', 'data must be a valid JSON object');
    }),
  }),
  validateUpdate: immutable('data'),
};
