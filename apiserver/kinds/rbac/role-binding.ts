// Strategies for RoleBinding and ClusterRoleBinding.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { column, pairOf, textAt, wide, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { dependingOn } from '../validation/union-validators.js';
import { always, defaults, each, when, whenEmpty } from '../validation/defaults.js';
import {
  against,
  againstOld,
  type Fact,
  facts,
  list,
  optional,
  required,
  type Rule,
  struct,
} from '../validation/validators.js';
import { child, children, sameMeaning } from '../validation/field-accessors.js';
import { oneOf, pathSegment, subdomain } from '../validation/value-validators.js';

const group = 'rbac.authorization.k8s.io';

const subject = (isNamespaced: boolean): Fact =>
  facts(
    { name: required() },
    dependingOn('kind', {
      ServiceAccount: {
        name: optional(subdomain),
        apiGroup: oneOf(''),
        namespace: isNamespaced ? [] : required(),
      },
      User: { apiGroup: oneOf(group) },
      Group: { apiGroup: oneOf(group) },
      otherwise: { kind: oneOf('ServiceAccount', 'User', 'Group') },
    }),
  );

const binding = (isNamespaced: boolean): Fact =>
  facts({
    roleRef: struct({
      apiGroup: oneOf(group),
      kind: isNamespaced ? oneOf('Role', 'ClusterRole') : oneOf('ClusterRole'),
      name: required(pathSegment),
    }),
    subjects: list(subject(isNamespaced)),
  });

/**
 * `roleRef` is immutable, so that permission to edit a binding cannot be used to grant another
 * role.
 */
const checkRoleKept: Rule<KubeObject> = (binding, at) => {
  if (!sameMeaning(binding['roleRef'], at.scope['roleRef']))
    at.invalid('roleRef', asGoNamesIt(child(binding, 'roleRef')), 'cannot change roleRef');
};

/** kube-apiserver shows its internal type in this error, which has Go field names. */
const asGoNamesIt = (ref: JsonObject | undefined): JsonObject => ({
  APIGroup: textAt(ref, 'apiGroup'),
  Kind: textAt(ref, 'kind'),
  Name: textAt(ref, 'name'),
});

function subjects(kind: 'User' | 'Group' | 'ServiceAccount'): (binding: JsonObject) => string {
  return (binding) =>
    children(binding, 'subjects')
      .filter((subject) => textAt(subject, 'kind') === kind)
      .map((subject) => {
        const name = textAt(subject, 'name');
        return kind === 'ServiceAccount' ? `${textAt(subject, 'namespace')}/${name}` : name;
      })
      .join(', ');
}

const bindingKind = (isNamespaced: boolean): Kind => ({
  columns: withNameAndAge(
    column('Role', 'Role that is granted.', pairOf('roleRef', ['kind', 'name'])),
    wide('Users', 'Users it is granted to.', subjects('User')),
    wide('Groups', 'Groups it is granted to.', subjects('Group')),
    wide('ServiceAccounts', 'Service accounts it is granted to.', subjects('ServiceAccount')),
  ),

  name: 'path-segment',
  applyDefaults: defaults({
    roleRef: always({ apiGroup: whenEmpty(group) }),
    subjects: each({
      apiGroup: when(({ kind }) => kind === 'User' || kind === 'Group', whenEmpty(group)),
    }),
  }),
  validate: against(binding(isNamespaced)),
  validateUpdate: againstOld(checkRoleKept),
  allowCreateOnUpdate: true,
});

export const roleBinding = bindingKind(true);
export const clusterRoleBinding = bindingKind(false);
