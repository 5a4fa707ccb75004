// The ABAC authorizer. It reads --authorization-policy-file, which has one JSON policy per line,
// once at startup. In legacy policies without an apiVersion, an omitted field matches everything.
import { child, flag, text } from '../../kinds/validation/field-accessors.js';
import { checkTypes, type Shape } from '../../apimachinery/config-file.js';
import { parseJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import type { Attributes, Decision, HeldRules, PolicyRule } from './authorizer.js';
import type { Mode } from './always-allow-deny.js';
import { coversPath } from './rbac/policy-rule.js';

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
const reading = ['get', 'list', 'watch'];
const allowed: Decision = { allowed: true, reason: '' };
const refused: Decision = { allowed: false, reason: 'No policy matched.' };

export class Abac implements Mode {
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
    const isReading = reading.includes(verb);
    const fits = (policy: Policy): boolean =>
      (isReading || !policy.isReadOnly) && isFor(policy, user) && isAbout(policy, attributes);
    return this.#policies.some(fits) ? allowed : refused;
  }

  rulesOf(user: UserInfo, namespace: string): HeldRules {
    const rules = this.#policies
      .filter((policy) => isFor(policy, user) && isOneOf(policy.namespace, namespace))
      .flatMap(rulesIn);
    return { rules, missing: '' };
  }
}

const isOneOf = (wanted: string, given: string): boolean => wanted === '*' || wanted === given;

/**
 * Returns true if the policy applies to the user. If the policy names both a user and a group, both
 * must match.
 */
function isFor({ user, group }: Policy, { name, groups }: UserInfo): boolean {
  if (user === '' && group === '') return false;
  const isUser = user === '' || isOneOf(user, name);
  return isUser && (group === '' || group === '*' || groups.includes(group));
}

function isAbout(policy: Policy, { resource, path }: Attributes): boolean {
  if (resource === undefined) return policy.path !== '' && coversPath(policy.path, path);
  return (
    isOneOf(policy.namespace, resource.namespace) &&
    isOneOf(policy.resource, resource.plural) &&
    isOneOf(policy.apiGroup, resource.group)
  );
}

function rulesIn({ isReadOnly, apiGroup, resource, path }: Policy): PolicyRule[] {
  const nothing = { apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: [] };
  const verbs = isReadOnly ? reading : ['*'];
  return [
    ...(resource === ''
      ? []
      : [{ ...nothing, verbs, apiGroups: [apiGroup], resources: [resource] }]),
    ...(path === '' ? [] : [{ ...nothing, verbs, nonResourceURLs: [path] }]),
  ];
}

const texts = (names: string): Record<string, Shape> =>
  Object.fromEntries(names.split(' ').map((name) => [name, 'string']));
const fields: Readonly<Record<string, Shape>> = {
  ...texts('user group apiGroup resource namespace nonResourcePath'),
  readonly: 'bool',
};
/**
 * Field types of versioned and legacy policies. They are checked so that `"readonly": "true"` is
 * rejected instead of being read as false.
 */
const shape: Shape = {
  struct: 'Policy',
  fields: { ...fields, spec: { struct: 'PolicySpec', fields } },
};

function readPolicy(line: string, number: number): Policy {
  try {
    const policy = parseJson(line);
    if (!isJsonObject(policy)) throw new Error('expected a JSON object');
    checkTypes(policy, shape);
    if (policy['apiVersion'] === undefined && policy['kind'] === undefined) return older(policy);
    if (policy['apiVersion'] !== apiVersion || policy['kind'] !== 'Policy')
      throw new Error(`expected a Policy of ${apiVersion}`);
    return policyOf(child(policy, 'spec') ?? {});
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new Error(`line ${number}: ${why}`, { cause: error });
  }
}

const policyOf = (spec: JsonObject): Policy => ({
  user: text(spec, 'user'),
  group: text(spec, 'group'),
  isReadOnly: flag(spec, 'readonly'),
  apiGroup: text(spec, 'apiGroup'),
  resource: text(spec, 'resource'),
  namespace: text(spec, 'namespace'),
  path: text(spec, 'nonResourcePath'),
});

function older(line: JsonObject): Policy {
  const { user, group, resource, namespace, ...others } = policyOf(line);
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
