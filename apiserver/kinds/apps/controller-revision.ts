// Strategy for ControllerRevision, a snapshot of a workload's state whose `data` is immutable.
import { goRawJson } from '../../apimachinery/json/go-json.ts';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.ts';
import { column, numberCell, scalarAt, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { createValidator, immutable, mustBeSet } from '../validation/validators.ts';
import { getObjects } from '../../apimachinery/field-accessors.ts';
import { notNegative } from '../validation/value-validators.ts';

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
