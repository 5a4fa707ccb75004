// The AlwaysAllow and AlwaysDeny authorizers.
import { unauthenticatedGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import {
  isPublicPath,
  type Authorizer,
  type ResolvedRules,
  type RuleResolver,
  allowed,
  noOpinion,
  fullAuthority,
} from './authorizer.ts';

/** One entry of --authorization-mode. */
export type Mode = Authorizer & RuleResolver;

export const emptyResolvedRules: ResolvedRules = { rules: [], missing: '' };
const allRules: ResolvedRules = { rules: fullAuthority, missing: '' };

/** Allows everything for authenticated users, and only the public paths for anonymous ones. */
export const alwaysAllow: Mode = {
  authorize: ({ user, resource, path }) =>
    isAuthenticated(user) || (resource === undefined && isPublicPath(path)) ? allowed : noOpinion,
  rulesOf: (user) => (isAuthenticated(user) ? allRules : emptyResolvedRules),
};

const isAuthenticated = ({ groups }: UserInfo): boolean => !groups.includes(unauthenticatedGroup);

export const alwaysDeny: Mode = {
  authorize: () => ({ allowed: false, reason: 'Everything is forbidden.' }),
  rulesOf: () => emptyResolvedRules,
};
