// The AlwaysAllow and AlwaysDeny authorizers.
import { unauthenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import {
  isPublicPath,
  type Authorizer,
  type Decision,
  type HeldRules,
  type PolicyRule,
  type RuleResolver,
} from './authorizer.js';

export type Mode = Authorizer & RuleResolver;

const allowed: Decision = { allowed: true, reason: '' };
const denied: Decision = { allowed: false, reason: '' };

export const nothing: HeldRules = { rules: [], missing: '' };
const rule = (some: Partial<PolicyRule>): PolicyRule => ({
  ...{ verbs: ['*'], apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: [] },
  ...some,
});
const everything: HeldRules = {
  rules: [rule({ apiGroups: ['*'], resources: ['*'] }), rule({ nonResourceURLs: ['*'] })],
  missing: '',
};

/** Allows everything for authenticated users, and only the public paths for anonymous ones. */
export const alwaysAllow: Mode = {
  authorize: ({ user, resource, path }) =>
    isKnown(user) || (resource === undefined && isPublicPath(path)) ? allowed : denied,
  rulesOf: (user) => (isKnown(user) ? everything : nothing),
};

const isKnown = ({ groups }: UserInfo): boolean => !groups.includes(unauthenticatedGroup);

export const alwaysDeny: Mode = {
  authorize: () => ({ allowed: false, reason: 'Everything is forbidden.' }),
  rulesOf: () => nothing,
};
