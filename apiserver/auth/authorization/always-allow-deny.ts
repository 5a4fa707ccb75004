// The AlwaysAllow and AlwaysDeny authorizers.
import { unauthenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import {
  isPublicPath,
  type Authorizer,
  type Decision,
  type ResolvedRules,
  type PolicyRule,
  type RuleResolver,
} from './authorizer.js';

/** One entry of --authorization-mode. */
export type Mode = Authorizer & RuleResolver;

const allowed: Decision = { allowed: true, reason: '' };
const denied: Decision = { allowed: false, reason: '' };

export const emptyResolvedRules: ResolvedRules = { rules: [], missing: '' };
const rule = (overrides: Partial<PolicyRule>): PolicyRule => ({
  verbs: ['*'],
  apiGroups: [],
  resources: [],
  resourceNames: [],
  nonResourceURLs: [],
  ...overrides,
});
const allRules: ResolvedRules = {
  rules: [rule({ apiGroups: ['*'], resources: ['*'] }), rule({ nonResourceURLs: ['*'] })],
  missing: '',
};

/** Allows everything for authenticated users, and only the public paths for anonymous ones. */
export const alwaysAllow: Mode = {
  authorize: ({ user, resource, path }) =>
    isAuthenticated(user) || (resource === undefined && isPublicPath(path)) ? allowed : denied,
  rulesOf: (user) => (isAuthenticated(user) ? allRules : emptyResolvedRules),
};

const isAuthenticated = ({ groups }: UserInfo): boolean => !groups.includes(unauthenticatedGroup);

export const alwaysDeny: Mode = {
  authorize: () => ({ allowed: false, reason: 'Everything is forbidden.' }),
  rulesOf: () => emptyResolvedRules,
};
