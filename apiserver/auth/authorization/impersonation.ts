// Authorizes impersonation. The `impersonate` verb grants all permissions of the target user.
// Constrained impersonation (KEP-5284) requires two verbs: `impersonate:MODE` for the identity, and
// `impersonate-on:MODE:VERB` for the action.
import { ApiError } from '../../apimachinery/api-error.js';
import { isDns1123Subdomain, isDomainPrefixedPath } from '../../apimachinery/validation/names.js';
import { mastersGroup, type UserInfo } from '../../apimachinery/user-info.js';
import { demand, refusal, type Attributes, type Authorizer, type Decision } from './authorizer.js';
import { nodeOfAccount, serviceAccountOf, withImpliedGroups } from '../authentication/implied-groups.js';

/** One attribute of the impersonated identity. Each attribute is authorized separately. */
interface Claim {
  readonly plural: 'users' | 'groups' | 'uids' | 'userextras' | 'serviceaccounts' | 'nodes';
  readonly name: string;
  readonly namespace?: string;
  readonly subresource?: string;
  /** If set, constrained impersonation never allows this attribute, and this is the reason. */
  readonly never?: string;
}

/** A constrained impersonation mode. Its name appears in the verbs. */
interface Mode {
  readonly name: 'user-info' | 'serviceaccount' | 'arbitrary-node' | 'associated-node';
  readonly claims: readonly Claim[];
  /** The groups implied by the user name, in modes where the client cannot request groups. */
  readonly groups?: readonly string[];
}

const authenticationGroup = 'authentication.k8s.io';
const accountPrefix = 'system:serviceaccount:';
const nodePrefix = 'system:node:';
const nodesGroup = 'system:nodes';

/**
 * Authorizes the impersonation of `target` and returns the effective user.
 * @param action The request's attributes, with the impersonating user as `user`.
 * @param allowConstrained Whether the verbs of KEP-5284 are considered.
 * @throws ApiError if the impersonation is not allowed.
 */
export async function actAs(
  authorizer: Authorizer,
  action: Attributes,
  target: UserInfo,
  byAction: boolean,
): Promise<UserInfo> {
  let half: ApiError | undefined;
  for (const mode of byAction ? modesOf(target, action.user) : []) {
    const constraint = `impersonate:${mode.name}`;
    const verb = `impersonate-on:${mode.name}:${action.verb}`;
    const notAction = await refused(authorizer, [{ ...action, verb }]);
    const notUser = await refusedClaim(authorizer, action, constraint, mode.claims);
    if (notAction === undefined && notUser === undefined) {
      const user = withImpliedGroups({ ...target, groups: mode.groups ?? target.groups });
      return { ...user, impersonation: { sender: action.user, target, constraint } };
    }
    // If the user has one of the two permissions, report the other as missing instead of the
    // unconstrained `impersonate` verb.
    if (notAction === undefined || notUser === undefined) half ??= notAction ?? notUser;
  }
  const rights = unconstrained(action, target);
  const notHim = await refused(authorizer, rights.slice(0, 1));
  if (notHim !== undefined) throw half ?? notHim;
  const notAllOfHim = await refused(authorizer, rights.slice(1));
  if (notAllOfHim !== undefined) throw notAllOfHim;
  return withImpliedGroups(target);
}

/**
 * Authorizes an additional action that a request performs. Under constrained impersonation, the
 * impersonating user must also be allowed to impersonate for that action.
 * @throws ApiError if the action is not allowed.
 */
export async function demandAlso(authorizer: Authorizer, action: Attributes): Promise<void> {
  await demand(authorizer, action);
  await demandOfSender(authorizer, action);
}

async function demandOfSender(authorizer: Authorizer, action: Attributes): Promise<void> {
  const { impersonation } = action.user;
  if (impersonation === undefined) return;
  const { sender, target } = impersonation;
  await actAs(authorizer, { ...action, user: sender }, target, true);
}

/**
 * Wraps an authorizer with the checks of `requireAuthorized`, for callers that need a decision
 * instead of an exception.
 */
export const askingSenders = (authorizer: Authorizer): Authorizer => ({
  authorize: (action) =>
    action.user.impersonation === undefined
      ? authorizer.authorize(action)
      : decideForBoth(authorizer, action),
});

async function decideForBoth(authorizer: Authorizer, action: Attributes): Promise<Decision> {
  const decision = await authorizer.authorize(action);
  if (!decision.allowed) return decision;
  const refused = await refusalOfSender(authorizer, action);
  return refused === undefined ? decision : { allowed: false, reason: refused.message };
}

async function refusalOfSender(
  authorizer: Authorizer,
  action: Attributes,
): Promise<ApiError | undefined> {
  try {
    await demandOfSender(authorizer, action);
    return undefined;
  } catch (error) {
    if (error instanceof ApiError) return error;
    throw error;
  }
}

/**
 * Returns true if the user is impersonated by a user who has only constrained impersonation
 * permissions. Privileges that come from group membership alone must not apply then. Only the plain
 * `impersonate` verb lifts this restriction, however many actions are allowed.
 */
export async function isActedAsInPart(
  authorizer: Authorizer,
  { impersonation }: UserInfo,
): Promise<boolean> {
  if (impersonation === undefined) return false;
  const { sender, target } = impersonation;
  const action = { user: sender, verb: '', resource: undefined, path: '' };
  return (await refused(authorizer, unconstrained(action, target))) !== undefined;
}

/** Returns true if the user may access endpoints that expose all data. */
export const isAdministrator = async (authorizer: Authorizer, user: UserInfo): Promise<boolean> =>
  user.groups.includes(mastersGroup) && !(await isActedAsInPart(authorizer, user));

/**
 * Yields the applicable modes, narrowest first. ServiceAccounts and nodes are identified by name
 * alone, so no mode applies if the request also sets a UID, groups or extra fields.
 */
function* modesOf(target: UserInfo, sender: UserInfo): Generator<Mode> {
  const { name } = target;
  if (name.startsWith(nodePrefix)) {
    const node = name.slice(nodePrefix.length);
    if (claimsMore(target) || isDns1123Subdomain(node).length > 0) return;
    const groups = [nodesGroup];
    // The permission to impersonate the associated node is not tied to a node name.
    if (nodeOfAccount(sender) === node)
      yield { name: 'associated-node', claims: [{ plural: 'nodes', name: '*' }], groups };
    yield { name: 'arbitrary-node', claims: [{ plural: 'nodes', name: node }], groups };
  } else if (name.startsWith(accountPrefix)) {
    if (!claimsMore(target) && serviceAccountOf(name) !== undefined)
      yield { name: 'serviceaccount', claims: claimsOf(target) };
  } else {
    const claims = claimsOf(target);
    const [user, others] = [claims.slice(0, 1), claims.slice(1)];
    yield { name: 'user-info', claims: [...user, ...neverSaid(target), ...others] };
  }
}

/**
 * Yields the attributes that constrained impersonation never allows. In particular, permission to
 * impersonate any group does not extend to system:masters.
 */
function* neverSaid({ groups, extra }: UserInfo): Generator<Claim> {
  const plural = 'groups';
  if (groups.includes(''))
    yield { plural, name: '', never: 'impersonating the empty string group is not allowed' };
  if (groups.includes(mastersGroup)) {
    const never = `impersonating the ${mastersGroup} group is not allowed`;
    yield { plural, name: mastersGroup, never };
  }
  for (const [key, values] of Object.entries(extra)) {
    const never = faultOfExtra(key, values);
    if (never !== undefined) yield { plural: 'userextras', name: '', never };
  }
}

function faultOfExtra(key: string, values: readonly string[]): string | undefined {
  if (key === '') return 'impersonating the empty string key in extra is not allowed';
  const [fault] = isDomainPrefixedPath(key);
  if (fault !== undefined)
    return `impersonating an invalid key in extra is not allowed: extra.key: Invalid value: ${JSON.stringify(key)}: ${fault}`;
  // Header names are case-insensitive, so an uppercase letter must have been escaped, as in `%41`.
  if (key !== key.toLowerCase())
    return `impersonating a non-lowercase key in extra is not allowed: ${JSON.stringify(key)}`;
  return values.includes('')
    ? 'impersonating the empty string value in extra is not allowed'
    : undefined;
}

const claimsMore = ({ uid, groups, extra }: UserInfo): boolean =>
  uid !== '' || groups.length > 0 || Object.keys(extra).length > 0;

/** Lists the attributes of an identity, starting with the user name. */
function claimsOf({ name, uid, groups, extra }: UserInfo): readonly Claim[] {
  const account = serviceAccountOf(name);
  return [
    account === undefined ? { plural: 'users', name } : { plural: 'serviceaccounts', ...account },
    ...groups.map((group): Claim => ({ plural: 'groups', name: group })),
    ...(uid === '' ? [] : [{ plural: 'uids', name: uid } as const]),
    ...Object.entries(extra).flatMap(([key, values]) =>
      values.map((value): Claim => ({ plural: 'userextras', name: value, subresource: key })),
    ),
  ];
}

async function refusedClaim(
  authorizer: Authorizer,
  action: Attributes,
  verb: string,
  claims: readonly Claim[],
): Promise<ApiError | undefined> {
  for (const { never, ...claim } of claims) {
    const question = rightTo(claim, action, verb, authenticationGroup);
    if (never !== undefined) return refusal(question, { reason: never });
    const refusedHere = await refused(authorizer, [question]);
    if (refusedHere !== undefined) return refusedHere;
  }
  return undefined;
}

/**
 * Returns the checks for the plain `impersonate` verb. Users, groups and ServiceAccounts are in the
 * core API group, because the verb predates authentication.k8s.io.
 */
const unconstrained = (action: Attributes, target: UserInfo): Attributes[] =>
  claimsOf(target).map((claim) => {
    const isLater = claim.plural === 'uids' || claim.plural === 'userextras';
    return rightTo(claim, action, 'impersonate', isLater ? authenticationGroup : '');
  });

const rightTo = (
  claim: Claim,
  { user, path, waiter }: Attributes,
  verb: string,
  group: string,
): Attributes => ({
  ...{ user, verb, path, waiter },
  resource: { group, version: 'v1', namespace: '', subresource: '', ...claim },
});

async function refused(
  authorizer: Authorizer,
  questions: readonly Attributes[],
): Promise<ApiError | undefined> {
  for (const question of questions) {
    const decision = await authorizer.authorize(question);
    if (!decision.allowed) return refusal(question, decision);
  }
  return undefined;
}
