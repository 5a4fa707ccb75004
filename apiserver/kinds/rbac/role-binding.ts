// Strategies for RoleBinding and ClusterRoleBinding.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { column, pairCell, scalarAt, wideColumn, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { dependingOn } from '../validation/union-validators.ts';
import {
  defaultObject,
  defaults,
  itemDefaults,
  defaultIf,
  whenEmpty,
} from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  type FieldValidator,
  objectValidator,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
} from '../validation/validators.ts';
import { getObject, getObjects, decodedEqual } from '../../apimachinery/field-accessors.ts';
import { oneOf, pathSegment, subdomain } from '../validation/value-validators.ts';

const group = 'rbac.authorization.k8s.io';

const subject = (isNamespaced: boolean): FieldValidator =>
  objectValidator(
    { name: mustBeNonEmpty() },
    dependingOn('kind', {
      ServiceAccount: {
        name: ifNonEmpty(subdomain),
        apiGroup: oneOf(''),
        // In a RoleBinding, an omitted namespace means the binding's own, so nothing is checked.
        namespace: isNamespaced ? [] : mustBeNonEmpty(),
      },
      User: { apiGroup: oneOf(group) },
      Group: { apiGroup: oneOf(group) },
      otherwise: { kind: oneOf('ServiceAccount', 'User', 'Group') },
    }),
  );

const binding = (isNamespaced: boolean): FieldValidator =>
  objectValidator({
    roleRef: evenIfUnset({
      apiGroup: oneOf(group),
      kind: isNamespaced ? oneOf('Role', 'ClusterRole') : oneOf('ClusterRole'),
      name: mustBeNonEmpty(pathSegment),
    }),
    subjects: eachItem(subject(isNamespaced)),
  });

/**
 * `roleRef` is immutable, so that permission to edit a binding cannot be used to grant another
 * role.
 */
const checkRoleRefUnchanged: ObjectValidator<KubeObject> = (binding, ctx) => {
  if (decodedEqual(binding['roleRef'], ctx.old['roleRef'])) return;
  const detail = ctx.release.hasRule(37) ? 'field is immutable' : 'cannot change roleRef';
  ctx.invalid('roleRef', toGoRoleRef(getObject(binding, 'roleRef')), detail);
};

/** kube-apiserver shows its internal type in this error, which has Go field names. */
const toGoRoleRef = (ref: JsonObject | undefined): JsonObject => ({
  APIGroup: scalarAt(ref, 'apiGroup'),
  Kind: scalarAt(ref, 'kind'),
  Name: scalarAt(ref, 'name'),
});

function subjectsCell(kind: 'User' | 'Group' | 'ServiceAccount'): (binding: JsonObject) => string {
  return (binding) =>
    getObjects(binding, 'subjects')
      .filter((subject) => scalarAt(subject, 'kind') === kind)
      .map((subject) => {
        const name = scalarAt(subject, 'name');
        return kind === 'ServiceAccount' ? `${scalarAt(subject, 'namespace')}/${name}` : name;
      })
      .join(', ');
}

const bindingKind = (isNamespaced: boolean): Kind => ({
  columns: withNameAndAge(
    column('Role', 'Role that is granted.', pairCell('roleRef', ['kind', 'name'])),
    wideColumn('Users', 'Users it is granted to.', subjectsCell('User')),
    wideColumn('Groups', 'Groups it is granted to.', subjectsCell('Group')),
    wideColumn(
      'ServiceAccounts',
      'Service accounts it is granted to.',
      subjectsCell('ServiceAccount'),
    ),
  ),

  nameFormat: 'path-segment',
  applyDefaults: defaults({
    roleRef: defaultObject({ apiGroup: whenEmpty(group) }),
    subjects: itemDefaults({
      apiGroup: defaultIf(({ kind }) => kind === 'User' || kind === 'Group', whenEmpty(group)),
    }),
  }),
  validate: createValidator(binding(isNamespaced)),
  validateUpdate: createUpdateValidator(checkRoleRefUnchanged),
  allowCreateOnUpdate: true,
});

export const roleBinding = bindingKind(true);
export const clusterRoleBinding = bindingKind(false);
