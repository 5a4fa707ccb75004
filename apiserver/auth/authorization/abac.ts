// The ABAC authorizer. It reads --authorization-policy-file, which has one JSON policy per line,
// once at startup. In legacy policies without an apiVersion, an omitted field matches everything.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { getObject, getBool, getString } from '../../apimachinery/field-accessors.ts';
import { checkTypes, type Shape, stringFields, struct } from '../../apimachinery/config-file.ts';
import { parseJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.ts';
import { authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import {
  type Attributes,
  type Decision,
  type ResolvedRules,
  type PolicyRule,
  allowed,
  emptyRule,
} from './authorizer.ts';
import type { Mode } from './always-allow-deny.ts';
import { coversPath } from './rbac/policy-rule.ts';

interface Policy {
  readonly user: string;
  readonly group: string;
  readonly isReadOnly: boolean;
  readonly apiGroup: string;
  readonly resource: string;
  readonly namespace: string;
  readonly path: string;
}

const apiVersion = 'abac.authorization.kubernetes.io/v1beta1';
const readOnlyVerbs = ['get', 'list', 'watch'];
const noPolicyMatched: Decision = { allowed: false, reason: 'No policy matched.' };

export class AbacAuthorizer implements Mode {
  readonly #policies: readonly Policy[];

  /** @throws Error with the line number if a policy is invalid. */
  constructor(file: string) {
    this.#policies = file.split('\n').flatMap((line, index) => {
      const trimmed = line.trim();
      return trimmed === '' || trimmed.startsWith('#') ? [] : [readPolicy(trimmed, index + 1)];
    });
  }

  authorize(attributes: Attributes): Decision {
    const { user, verb } = attributes;
    const isReadOnlyVerb = readOnlyVerbs.includes(verb);
    const matches = (policy: Policy): boolean =>
      (isReadOnlyVerb || !policy.isReadOnly) &&
      subjectMatches(policy, user) &&
      targetMatches(policy, attributes);
    return this.#policies.some(matches) ? allowed : noPolicyMatched;
  }

  rulesOf(user: UserInfo, namespace: string): ResolvedRules {
    const rules = this.#policies
      .filter(
        (policy) => subjectMatches(policy, user) && matchesWildcard(policy.namespace, namespace),
      )
      .flatMap(toPolicyRules);
    return { rules, missing: '' };
  }
}

const matchesWildcard = (pattern: string, value: string): boolean =>
  pattern === '*' || pattern === value;

/**
 * Returns true if the policy applies to the user. If the policy names both a user and a group, both
 * must match. As in Kubernetes since 1.6, `*` matches only authenticated users.
 */
function subjectMatches({ user, group }: Policy, { name, groups }: UserInfo): boolean {
  if (user === '' && group === '') return false;
  if ((user === '*' || group === '*') && !groups.includes(authenticatedGroup)) return false;
  const isUser = user === '' || matchesWildcard(user, name);
  return isUser && (group === '' || group === '*' || groups.includes(group));
}

function targetMatches(policy: Policy, { resource, path }: Attributes): boolean {
  if (resource === undefined) return policy.path !== '' && coversPath(policy.path, path);
  return (
    matchesWildcard(policy.namespace, resource.namespace) &&
    matchesWildcard(policy.resource, resource.plural) &&
    matchesWildcard(policy.apiGroup, resource.group)
  );
}

function toPolicyRules({ isReadOnly, apiGroup, resource, path }: Policy): PolicyRule[] {
  const verbs = isReadOnly ? readOnlyVerbs : ['*'];
  return [
    ...(resource === ''
      ? []
      : [{ ...emptyRule, verbs, apiGroups: [apiGroup], resources: [resource] }]),
    ...(path === '' ? [] : [{ ...emptyRule, verbs, nonResourceURLs: [path] }]),
  ];
}

const fields: Readonly<Record<string, Shape>> = {
  ...stringFields('user', 'group', 'apiGroup', 'resource', 'namespace', 'nonResourcePath'),
  readonly: 'bool',
};
/**
 * Field types of versioned and legacy policies. They are checked so that `"readonly": "true"` is
 * rejected instead of being read as false.
 */
const shape = struct('Policy', { ...fields, spec: struct('PolicySpec', fields) });

function readPolicy(line: string, number: number): Policy {
  try {
    const policy = parseJson(line);
    if (!isJsonObject(policy)) throw new Error('expected a JSON object');
    checkTypes(policy, shape);
    if (policy['apiVersion'] === undefined && policy['kind'] === undefined)
      return parseLegacyPolicy(policy);
    if (policy['apiVersion'] !== apiVersion || policy['kind'] !== 'Policy')
      throw new Error(`expected a Policy of ${apiVersion}`);
    return parsePolicySpec(getObject(policy, 'spec') ?? {});
  } catch (error) {
    throw new Error(`line ${number}: ${errorMessage(error)}`, { cause: error });
  }
}

const parsePolicySpec = (spec: JsonObject): Policy => ({
  user: getString(spec, 'user'),
  group: getString(spec, 'group'),
  isReadOnly: getBool(spec, 'readonly'),
  apiGroup: getString(spec, 'apiGroup'),
  resource: getString(spec, 'resource'),
  namespace: getString(spec, 'namespace'),
  path: getString(spec, 'nonResourcePath'),
});

function parseLegacyPolicy(line: JsonObject): Policy {
  const { user, group, resource, namespace, ...others } = parsePolicySpec(line);
  const isForAll = (user === '' && group === '') || user === '*' || group === '*';
  return {
    ...others,
    ...(isForAll ? { user: '', group: authenticatedGroup } : { user, group }),
    apiGroup: '*',
    resource: resource || '*',
    namespace: namespace || '*',
    path: resource === '' && namespace === '' ? '*' : '',
  };
}
