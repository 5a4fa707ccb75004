// RBAC privilege escalation prevention. A user who writes or binds a role must already hold its
// permissions, or have the `escalate` or `bind` verb on it. Otherwise permission to edit roles
// would grant everything. This check is part of the API and cannot be disabled.
import {
  type Attributes,
  type Authorizer,
  type PolicyRule,
  fullAuthority,
} from '../../auth/authorization/authorizer.ts';
import { isConstrainedImpersonation } from '../../auth/authorization/impersonation.ts';
import { goList, missingRules } from '../../auth/authorization/rbac/escalation-check.ts';
import { readRules } from '../../auth/authorization/rbac/policy-rule.ts';
import {
  formatMissingRoles,
  rbacGroup,
  type RbacAuthorizer,
} from '../../auth/authorization/rbac/rbac-authorizer.ts';
import { getRoleRef } from '../../auth/authorization/rbac/rbac-index.ts';
import { getObjects, getString } from '../../apimachinery/field-accessors.ts';
import { notFound, type ApiError } from '../../apimachinery/api-error.ts';
import { equalJson } from '../../apimachinery/json/json.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { isMaster, mastersGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import { runIncrementally } from '../../../runtime/scheduler/yield.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { admissionForbidden } from '../plugin-helpers.ts';
import { markDenied } from '../../auth/authorization/denial.ts';

type Check = (request: AdmissionRequest, object: KubeObject, deps: EscalationDeps) => Promise<void>;

interface EscalationDeps {
  readonly authorizer: Authorizer;
  readonly rbac: RbacAuthorizer;
}

const checks: Readonly<Record<string, Check>> = {
  roles: checkRole,
  clusterroles: checkRole,
  rolebindings: checkBinding,
  clusterrolebindings: checkBinding,
};

export function rbacEscalationCheck(authorizer: Authorizer, rbac: RbacAuthorizer): AdmissionPlugin {
  return {
    name: 'RoleEscalation',
    mutate: (request) => {
      const { resource, subresource, object, oldObject, user } = request;
      if (resource.group !== rbacGroup || subresource !== undefined) return undefined;
      if (object === undefined || isMaster(user)) return undefined;
      if (oldObject !== undefined && isMetadataOnlyChange(object, oldObject)) return undefined;
      return checks[resource.plural]?.(request, object, { authorizer, rbac });
    },
  };
}

const ignoredMetadataFields = ['finalizers', 'ownerReferences', 'managedFields', 'resourceVersion'];

/**
 * Returns true if only metadata such as finalizers or ownerReferences changed, which grants
 * nothing.
 */
function isMetadataOnlyChange(object: KubeObject, old: KubeObject): boolean {
  const strip = (version: KubeObject): KubeObject => {
    const metadata = { ...version.metadata };
    for (const field of ignoredMetadataFields) Reflect.deleteProperty(metadata, field);
    return { ...version, metadata };
  };
  return equalJson(strip(object), strip(old));
}

async function checkRole(
  request: AdmissionRequest,
  role: KubeObject,
  deps: EscalationDeps,
): Promise<void> {
  const { resource, operation, oldObject } = request;
  // As for the `create` verb, a new object is authorized without a name unless the URL has one.
  const name = operation === 'CREATE' ? (request.nameInPath ?? '') : request.name;
  if (await isAuthorized(request, deps, 'escalate', resource.plural, name)) return;
  await confirmNoEscalation(request, deps, readRules(role));
  if (isAggregated(role) || (oldObject !== undefined && isAggregated(oldObject))) {
    for (const user of await getGrantors(request, deps)) {
      const { rules } = await deps.rbac.effectiveRules(user, '');
      const missing = await runIncrementally(missingRules(user, rules, fullAuthority));
      const message = 'must have cluster-admin privileges to use the aggregationRule';
      if (missing.length > 0) throw markEscalation(admissionForbidden(request, message), request);
    }
  }
}

async function checkBinding(
  request: AdmissionRequest,
  binding: KubeObject,
  deps: EscalationDeps,
): Promise<void> {
  const role = getRoleRef(binding, request.namespace ?? '');
  if (role === undefined) return; // Validation reports the invalid roleRef.
  const plural = role.kind === 'Role' ? 'roles' : 'clusterroles';
  if (await isAuthorized(request, deps, 'bind', plural, role.name)) return;
  const rules = await deps.rbac.rulesOfRole(role);
  if (rules === undefined) throw notFound(request.resource, role.name);
  await confirmNoEscalation(request, deps, rules);
}

async function isAuthorized(
  { user, namespace = '' }: AdmissionRequest,
  { authorizer }: EscalationDeps,
  verb: string,
  plural: string,
  name: string,
): Promise<boolean> {
  const target = { group: rbacGroup, version: 'v1', plural, subresource: '', namespace, name };
  const attributes: Attributes = { user, verb, resource: target, path: '' };
  return (await authorizer.authorize(attributes)).allowed;
}

async function confirmNoEscalation(
  request: AdmissionRequest,
  deps: EscalationDeps,
  granted: readonly PolicyRule[],
): Promise<void> {
  for (const user of await getGrantors(request, deps))
    await confirmUserHoldsRules(user, request, deps, granted);
}

/**
 * Returns the users who must hold the granted permissions. Under constrained impersonation this
 * includes the impersonating user, who could otherwise bind the target's permissions to itself.
 */
async function getGrantors(
  { user }: AdmissionRequest,
  { authorizer }: EscalationDeps,
): Promise<readonly UserInfo[]> {
  const impersonator = user.impersonation?.sender;
  const isConstrained =
    impersonator !== undefined && (await isConstrainedImpersonation(authorizer, user));
  const grantors = isConstrained ? [user, impersonator] : [user];
  return grantors.filter(({ groups }) => !groups.includes(mastersGroup));
}

async function confirmUserHoldsRules(
  user: UserInfo,
  request: AdmissionRequest,
  { rbac }: EscalationDeps,
  granted: readonly PolicyRule[],
): Promise<void> {
  const { namespace = '' } = request;
  const { rules, missing: unresolvedRoles, hasMore } = await rbac.effectiveRules(user, namespace);
  const missing = await runIncrementally(missingRules(user, rules, granted));
  if (missing.length === 0) return;
  const subject = `user ${JSON.stringify(user.name)} (groups=${goList(user.groups)})`;
  const errors =
    unresolvedRoles.length === 0
      ? ''
      : `; resolution errors: [${formatMissingRoles(unresolvedRoles, () => request.resource.plural)}]`;
  const truncationNote = hasMore ? '; the user holds more rules than are compared' : '';
  const error = admissionForbidden(
    request,
    `${subject} is attempting to grant RBAC permissions not currently held:\n${missing.join('\n')}${errors}${truncationNote}`,
  );
  throw markEscalation(error, request);
}

/** Names the verb that would have allowed the request. */
function markEscalation(error: ApiError, { resource, object }: AdmissionRequest): ApiError {
  const target = { group: rbacGroup, plural: resource.plural, subresource: '' };
  const boundKind = getString(object, 'roleRef', 'kind');
  if (boundKind === '') return markDenied(error, 'escalate', target);
  const plural = boundKind === 'Role' ? 'roles' : 'clusterroles';
  return markDenied(error, 'bind', { ...target, plural });
}

/** An aggregationRule without selectors is invalid, which validation reports later. */
const isAggregated = (role: KubeObject): boolean =>
  getObjects(role, 'aggregationRule', 'clusterRoleSelectors').length > 0;
