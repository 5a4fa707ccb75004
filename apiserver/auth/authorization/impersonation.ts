// Authorizes impersonation. The `impersonate` verb grants all permissions of the target user.
// Constrained impersonation (KEP-5284) requires two verbs: `impersonate:MODE` for the identity, and
// `impersonate-on:MODE:VERB` for the action.
import { ApiError } from '../../apimachinery/api-error.ts';
import {
  validateDns1123Subdomain,
  validateDomainPrefixedPath,
} from '../../apimachinery/validation/names.ts';
import { mastersGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import {
  assertAuthorized,
  authorizationError,
  type Attributes,
  type Authorizer,
  type Decision,
} from './authorizer.ts';
import {
  serviceAccountNodeName,
  parseServiceAccountUsername,
  withImpliedGroups,
} from '../authentication/implied-groups.ts';
import { nodesGroup } from './node/identity.ts';

/** One attribute of the impersonated identity. Each attribute is authorized separately. */
interface IdentityAttribute {
  readonly plural: 'users' | 'groups' | 'uids' | 'userextras' | 'serviceaccounts' | 'nodes';
  readonly name: string;
  readonly namespace?: string;
  readonly subresource?: string;
  /** If set, constrained impersonation never allows this attribute, and this is the reason. */
  readonly forbiddenReason?: string;
}

/** A constrained impersonation mode. Its name appears in the verbs. */
interface ImpersonationMode {
  readonly name: 'user-info' | 'serviceaccount' | 'arbitrary-node' | 'associated-node';
  readonly identity: readonly IdentityAttribute[];
  /** The groups implied by the user name, in modes where the client cannot request groups. */
  readonly groups?: readonly string[];
}

const authenticationGroup = 'authentication.k8s.io';
const serviceAccountPrefix = 'system:serviceaccount:';
const nodePrefix = 'system:node:';

/**
 * Authorizes the impersonation of `target` and returns the effective user.
 * @param action The request's attributes, with the impersonating user as `user`.
 * @param allowConstrained Whether the verbs of KEP-5284 are considered.
 * @throws ApiError if the impersonation is not allowed.
 */
export async function authorizeImpersonation(
  authorizer: Authorizer,
  action: Attributes,
  target: UserInfo,
  allowConstrained: boolean,
): Promise<UserInfo> {
  let partialDenial: ApiError | undefined;
  for (const mode of allowConstrained ? applicableModes(target, action.user) : []) {
    const constraint = `impersonate:${mode.name}`;
    const verb = `impersonate-on:${mode.name}:${action.verb}`;
    const actionDenial = await firstDenial(authorizer, [{ ...action, verb }]);
    const identityDenial = await firstDeniedAttribute(
      authorizer,
      action,
      constraint,
      mode.identity,
    );
    if (actionDenial === undefined && identityDenial === undefined) {
      const user = withImpliedGroups({ ...target, groups: mode.groups ?? target.groups });
      return { ...user, impersonation: { sender: action.user, target, constraint } };
    }
    // If the user has one of the two permissions, report the other as missing instead of the
    // unconstrained `impersonate` verb.
    if (actionDenial === undefined || identityDenial === undefined)
      partialDenial ??= actionDenial ?? identityDenial;
  }
  // The first check is for the user name. If it passes, the user has the plain verb, and a denial
  // of another attribute is reported as it is.
  const checks = unconstrainedChecks(action, target);
  // Without constrained impersonation, kube-apiserver checks the UID last.
  if (!allowConstrained && target.uid !== '') checks.push(...checks.splice(1, 1));
  const userDenial = await firstDenial(authorizer, checks.slice(0, 1));
  if (userDenial !== undefined) throw partialDenial ?? userDenial;
  const attributeDenial = await firstDenial(authorizer, checks.slice(1));
  if (attributeDenial !== undefined) throw attributeDenial;
  return withImpliedGroups(target);
}

/**
 * Authorizes an additional action that a request performs. Under constrained impersonation, the
 * impersonating user must also be allowed to impersonate for that action.
 * @throws ApiError if the action is not allowed.
 */
export async function requireAuthorized(authorizer: Authorizer, action: Attributes): Promise<void> {
  await assertAuthorized(authorizer, action);
  await requireImpersonatorAuthorized(authorizer, action);
}

async function requireImpersonatorAuthorized(
  authorizer: Authorizer,
  action: Attributes,
): Promise<void> {
  const { impersonation } = action.user;
  if (impersonation === undefined) return;
  const { sender, target } = impersonation;
  await authorizeImpersonation(authorizer, { ...action, user: sender }, target, true);
}

/**
 * Wraps an authorizer with the checks of `requireAuthorized`, for callers that need a decision
 * instead of an exception.
 */
export const withImpersonatorCheck = (authorizer: Authorizer): Authorizer => ({
  authorize: (action) =>
    action.user.impersonation === undefined
      ? authorizer.authorize(action)
      : authorizeUserAndImpersonator(authorizer, action),
});

async function authorizeUserAndImpersonator(
  authorizer: Authorizer,
  action: Attributes,
): Promise<Decision> {
  const decision = await authorizer.authorize(action);
  if (!decision.allowed) return decision;
  try {
    await requireImpersonatorAuthorized(authorizer, action);
    return decision;
  } catch (error) {
    if (error instanceof ApiError) return { allowed: false, reason: error.message };
    throw error;
  }
}

/**
 * Returns true if the user is impersonated by a user who has only constrained impersonation
 * permissions. Privileges that come from group membership alone must not apply then. Only the plain
 * `impersonate` verb lifts this restriction, however many actions are allowed.
 */
export async function isConstrainedImpersonation(
  authorizer: Authorizer,
  { impersonation }: UserInfo,
): Promise<boolean> {
  if (impersonation === undefined) return false;
  const { sender, target } = impersonation;
  const action = { user: sender, verb: '', resource: undefined, path: '' };
  return (await firstDenial(authorizer, unconstrainedChecks(action, target))) !== undefined;
}

/** Returns true if the user may access endpoints that expose all data. */
export const isAdministrator = async (authorizer: Authorizer, user: UserInfo): Promise<boolean> =>
  user.groups.includes(mastersGroup) && !(await isConstrainedImpersonation(authorizer, user));

/**
 * Yields the applicable modes, narrowest first. ServiceAccounts and nodes are identified by name
 * alone, so no mode applies if the request also sets a UID, groups or extra fields.
 */
function* applicableModes(target: UserInfo, sender: UserInfo): Generator<ImpersonationMode> {
  const { name } = target;
  if (name.startsWith(nodePrefix)) {
    const node = name.slice(nodePrefix.length);
    if (hasAttributesBeyondName(target) || validateDns1123Subdomain(node).length > 0) return;
    const groups = [nodesGroup];
    // The permission to impersonate the associated node is not tied to a node name.
    if (serviceAccountNodeName(sender) === node)
      yield { name: 'associated-node', identity: [{ plural: 'nodes', name: '*' }], groups };
    yield { name: 'arbitrary-node', identity: [{ plural: 'nodes', name: node }], groups };
  } else if (name.startsWith(serviceAccountPrefix)) {
    if (!hasAttributesBeyondName(target) && parseServiceAccountUsername(name) !== undefined)
      yield { name: 'serviceaccount', identity: identityAttributes(target) };
  } else {
    const identity = identityAttributes(target);
    const nameAndUid = target.uid === '' ? 1 : 2;
    const [user, others] = [identity.slice(0, nameAndUid), identity.slice(nameAndUid)];
    yield { name: 'user-info', identity: [...user, ...forbiddenAttributes(target), ...others] };
  }
}

/**
 * Yields the attributes that constrained impersonation never allows. In particular, permission to
 * impersonate any group does not extend to system:masters.
 */
function* forbiddenAttributes({ groups, extra }: UserInfo): Generator<IdentityAttribute> {
  const plural = 'groups';
  if (groups.includes(''))
    yield {
      plural,
      name: '',
      forbiddenReason: 'impersonating the empty string group is not allowed',
    };
  if (groups.includes(mastersGroup)) {
    const forbiddenReason = `impersonating the ${mastersGroup} group is not allowed`;
    yield { plural, name: mastersGroup, forbiddenReason };
  }
  for (const [key, values] of Object.entries(extra)) {
    const forbiddenReason = validateExtra(key, values);
    if (forbiddenReason !== undefined) yield { plural: 'userextras', name: '', forbiddenReason };
  }
}

function validateExtra(key: string, values: readonly string[]): string | undefined {
  if (key === '') return 'impersonating the empty string key in extra is not allowed';
  const [message] = validateDomainPrefixedPath(key);
  if (message !== undefined)
    return `impersonating an invalid key in extra is not allowed: extra.key: Invalid value: ${JSON.stringify(key)}: ${message}`;
  // Header names are case-insensitive, so an uppercase letter must have been escaped, as in `%41`.
  if (key !== key.toLowerCase())
    return `impersonating a non-lowercase key in extra is not allowed: ${JSON.stringify(key)}`;
  return values.includes('')
    ? 'impersonating the empty string value in extra is not allowed'
    : undefined;
}

const hasAttributesBeyondName = ({ uid, groups, extra }: UserInfo): boolean =>
  uid !== '' || groups.length > 0 || Object.keys(extra).length > 0;

/** Lists the attributes of an identity, in the order in which they are authorized. */
function identityAttributes({ name, uid, groups, extra }: UserInfo): readonly IdentityAttribute[] {
  const account = parseServiceAccountUsername(name);
  return [
    account === undefined ? { plural: 'users', name } : { plural: 'serviceaccounts', ...account },
    ...(uid === '' ? [] : [{ plural: 'uids', name: uid } as const]),
    ...groups.map((group): IdentityAttribute => ({ plural: 'groups', name: group })),
    ...Object.entries(extra).flatMap(([key, values]) =>
      values.map((value): IdentityAttribute => ({
        plural: 'userextras',
        name: value,
        subresource: key,
      })),
    ),
  ];
}

async function firstDeniedAttribute(
  authorizer: Authorizer,
  action: Attributes,
  verb: string,
  identity: readonly IdentityAttribute[],
): Promise<ApiError | undefined> {
  for (const { forbiddenReason, ...attribute } of identity) {
    const check = toAuthorizerAttributes(attribute, action, verb, authenticationGroup);
    if (forbiddenReason !== undefined)
      return authorizationError(check, { reason: forbiddenReason });
    const denial = await firstDenial(authorizer, [check]);
    if (denial !== undefined) return denial;
  }
  return undefined;
}

/**
 * Returns the checks for the plain `impersonate` verb. Users, groups and ServiceAccounts are in the
 * core API group, because the verb predates authentication.k8s.io.
 */
const unconstrainedChecks = (action: Attributes, target: UserInfo): Attributes[] =>
  identityAttributes(target).map((attribute) => {
    const group = ['uids', 'userextras'].includes(attribute.plural) ? authenticationGroup : '';
    return toAuthorizerAttributes(attribute, action, 'impersonate', group);
  });

const toAuthorizerAttributes = (
  attribute: IdentityAttribute,
  { user, path, waiter }: Attributes,
  verb: string,
  group: string,
): Attributes => ({
  user,
  verb,
  path,
  waiter,
  resource: { group, version: 'v1', namespace: '', subresource: '', ...attribute },
});

async function firstDenial(
  authorizer: Authorizer,
  checks: readonly Attributes[],
): Promise<ApiError | undefined> {
  for (const check of checks) {
    const decision = await authorizer.authorize(check);
    if (!decision.allowed) return authorizationError(check, decision);
  }
  return undefined;
}
