// RBAC privilege escalation prevention. A user who writes or binds a role must already hold its
// permissions, or have the `escalate` or `bind` verb on it. Otherwise permission to edit roles
// would grant everything. This check is part of the API and cannot be disabled.
import type { Attributes, Authorizer, PolicyRule } from '../../auth/authorization/authorizer.js';
import { isActedAsInPart } from '../../auth/authorization/impersonation.js';
import { goList, missingRules } from '../../auth/authorization/rbac/escalation-check.js';
import { readRules } from '../../auth/authorization/rbac/policy-rule.js';
import {
  notFound as rolesNotFound,
  rbacGroup,
  type Rbac,
} from '../../auth/authorization/rbac/rbac-authorizer.js';
import { roleOf } from '../../auth/authorization/rbac/rbac-index.js';
import { children } from '../../kinds/validation/field-accessors.js';
import { notFound } from '../../apimachinery/api-error.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { isMaster, mastersGroup, type UserInfo } from '../../apimachinery/user-info.js';
import { inLaterTurns } from '../../../runtime/scheduler/yield.js';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.js';
import { refusal } from '../refusal.js';

type Check = (request: AdmissionRequest, object: KubeObject, parts: Parts) => Promise<void>;

interface Parts {
  readonly authorizer: Authorizer;
  readonly rbac: Rbac;
}

const checks: Readonly<Record<string, Check>> = {
  roles: checkRole,
  clusterroles: checkRole,
  rolebindings: checkBinding,
  clusterrolebindings: checkBinding,
};

export function roleEscalation(authorizer: Authorizer, rbac: Rbac): AdmissionPlugin {
  return {
    name: 'RoleEscalation',
    mutate: (request) => {
      const { resource, subresource, object, oldObject, user } = request;
      if (resource.group !== rbacGroup || subresource !== undefined) return undefined;
      if (object === undefined || isMaster(user)) return undefined;
      if (oldObject !== undefined && isSameForAll(object, oldObject)) return undefined;
      return checks[resource.plural]?.(request, object, { authorizer, rbac });
    },
  };
}

const keptByOthers = ['finalizers', 'ownerReferences', 'managedFields', 'resourceVersion'];

/**
 * Returns true if only metadata such as finalizers or ownerReferences changed, which grants
 * nothing.
 */
function isSameForAll(object: KubeObject, old: KubeObject): boolean {
  const without = (whole: KubeObject): KubeObject => {
    const metadata = { ...whole.metadata };
    for (const field of keptByOthers) Reflect.deleteProperty(metadata, field);
    return { ...whole, metadata };
  };
  return equalJson(without(object), without(old));
}

async function checkRole(request: AdmissionRequest, role: KubeObject, parts: Parts): Promise<void> {
  const { resource, operation, oldObject } = request;
  // As for the `create` verb, a new object is authorized without a name unless the URL has one.
  const name = operation === 'CREATE' ? (request.nameInPath ?? '') : request.name;
  if (await may(request, parts, 'escalate', resource.plural, name)) return;
  await demandHeld(request, parts, readRules(role));
  if (isAggregated(role) || (oldObject !== undefined && isAggregated(oldObject))) {
    for (const user of await giversOf(request, parts)) {
      const { rules } = await parts.rbac.held(user, '');
      const missing = await inLaterTurns(missingRules(user, rules, everything));
      if (missing.length > 0)
        throw refusal(request, 'must have cluster-admin privileges to use the aggregationRule');
    }
  }
}

async function checkBinding(
  request: AdmissionRequest,
  binding: KubeObject,
  parts: Parts,
): Promise<void> {
  const role = roleOf(binding, request.namespace ?? '');
  if (role === undefined) return; // Validation reports the invalid roleRef.
  const plural = role.kind === 'Role' ? 'roles' : 'clusterroles';
  if (await may(request, parts, 'bind', plural, role.name)) return;
  const rules = await parts.rbac.rulesOfRole(role);
  if (rules === undefined) throw notFound(request.resource, role.name);
  await demandHeld(request, parts, rules);
}

async function may(
  { user, namespace = '' }: AdmissionRequest,
  { authorizer }: Parts,
  verb: string,
  plural: string,
  name: string,
): Promise<boolean> {
  const about = { group: rbacGroup, version: 'v1', plural, subresource: '', namespace, name };
  const asked: Attributes = { user, verb, resource: about, path: '' };
  return (await authorizer.authorize(asked)).allowed;
}

async function demandHeld(
  request: AdmissionRequest,
  parts: Parts,
  given: readonly PolicyRule[],
): Promise<void> {
  for (const user of await giversOf(request, parts))
    await demandHeldBy(user, request, parts, given);
}

/**
 * Returns the users who must hold the granted permissions. Under constrained impersonation this
 * includes the impersonating user, who could otherwise bind the target's permissions to itself.
 */
async function giversOf(
  { user }: AdmissionRequest,
  { authorizer }: Parts,
): Promise<readonly UserInfo[]> {
  const sender = user.impersonation?.sender;
  const isBoth = sender !== undefined && (await isActedAsInPart(authorizer, user));
  const givers = isBoth ? [user, sender] : [user];
  return givers.filter(({ groups }) => !groups.includes(mastersGroup));
}

async function demandHeldBy(
  user: UserInfo,
  request: AdmissionRequest,
  { rbac }: Parts,
  given: readonly PolicyRule[],
): Promise<void> {
  const { namespace = '' } = request;
  const { rules, missing: lost, hasMore } = await rbac.held(user, namespace);
  const missing = await inLaterTurns(missingRules(user, rules, given));
  if (missing.length === 0) return;
  const who = `user ${JSON.stringify(user.name)} (groups=${goList(user.groups)})`;
  const errors =
    lost.length === 0
      ? ''
      : `; resolution errors: [${rolesNotFound(lost, () => request.resource.plural)}]`;
  const rest = hasMore ? '; the user holds more rules than are compared' : '';
  throw refusal(
    request,
    `${who} is attempting to grant RBAC permissions not currently held:\n${missing.join('\n')}${errors}${rest}`,
  );
}

/** An aggregationRule without selectors is invalid, which validation reports later. */
const isAggregated = (role: KubeObject): boolean =>
  children(role, 'aggregationRule', 'clusterRoleSelectors').length > 0;

const nothing = { apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: [] };
const everything: readonly PolicyRule[] = [
  { ...nothing, verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { ...nothing, verbs: ['*'], nonResourceURLs: ['*'] },
];
