// Computes the groups that a user name implies, for impersonated users and users of the local
// client.
import {
  validateDns1123Label,
  validateDns1123Subdomain,
} from '../../apimachinery/validation/names.ts';
import {
  anonymous,
  authenticatedGroup,
  unauthenticatedGroup,
  type UserInfo,
} from '../../apimachinery/user-info.ts';

/**
 * Adds the implied groups, so that every user is in system:authenticated or system:unauthenticated.
 */
export function withImpliedGroups(target: UserInfo): UserInfo {
  // An impersonating client can repeat a group many times, and its roles would be evaluated once
  // per repetition.
  const groups = [...new Set(groupsOrDefault(target.name, target.groups))];
  const implied = target.name === anonymous.name ? unauthenticatedGroup : authenticatedGroup;
  if (!groups.includes(implied) && !groups.includes(unauthenticatedGroup)) groups.push(implied);
  return { ...target, groups };
}

/**
 * Returns the specified groups. A ServiceAccount without any gets the groups that its token would
 * have.
 */
export function groupsOrDefault(name: string, groups: readonly string[] = []): readonly string[] {
  const account = parseServiceAccountUsername(name);
  return groups.length > 0 || account === undefined
    ? groups
    : serviceAccountGroups(account.namespace);
}

export const serviceAccountGroups = (namespace: string): readonly string[] => [
  'system:serviceaccounts',
  `system:serviceaccounts:${namespace}`,
];

/**
 * Adds system:authenticated to the groups, unless the user is marked as anonymous. A front proxy
 * does that for clients that it could not authenticate.
 */
export const withAuthenticatedGroup = (
  name: string,
  groups: readonly string[],
): readonly string[] =>
  name === anonymous.name ||
  groups.includes(unauthenticatedGroup) ||
  groups.includes(authenticatedGroup)
    ? groups
    : [...groups, authenticatedGroup];

/**
 * Parses a ServiceAccount user name. Invalid names are rejected, so that permission to impersonate
 * the ServiceAccounts of a namespace cannot be used to become any other user.
 */
export function parseServiceAccountUsername(
  user: string,
): { namespace: string; name: string } | undefined {
  const [, namespace = '', name = ''] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? [];
  const errors = [...validateDns1123Label(namespace), ...validateDns1123Subdomain(name)];
  return errors.length > 0 ? undefined : { namespace, name };
}

/** The extra key that holds the node name in a Pod-bound ServiceAccount token. */
const nodeNameExtra = 'authentication.kubernetes.io/node-name';

/**
 * Returns the node of the Pod that a ServiceAccount's token is bound to. Returns undefined if the
 * node is unknown or the user is not a ServiceAccount.
 */
export function serviceAccountNodeName({ name, extra }: UserInfo): string | undefined {
  const [node, ...others] = extra[nodeNameExtra] ?? [];
  return others.length === 0 && parseServiceAccountUsername(name) !== undefined ? node : undefined;
}
