// Parses and evaluates an audit policy (audit.k8s.io/v1). The first matching rule sets a request's
// audit level.
import { getObjects, getBool, getString, getStrings } from '../../apimachinery/field-accessors.ts';
import { struct, unknownFields, type Shape } from '../../apimachinery/config-file.ts';
import { formatFieldErrors } from '../../apimachinery/validation/field-error.ts';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.ts';
import { parseYamlDocument } from '../../apimachinery/yaml/yaml.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { RequestInfo } from '../filters/request-info.ts';
import { levels, validateAuditPolicy, stages } from './policy-validation.ts';

export type AuditLevel = (typeof levels)[number];
export type AuditStage = (typeof stages)[number];

export interface AuditConfig {
  readonly level: AuditLevel;
  readonly omitted: readonly AuditStage[];
  readonly omitsManagedFields: boolean;
}

export type AuditPolicy = (user: UserInfo, info: RequestInfo) => AuditConfig;

const noAudit: AuditConfig = { level: 'None', omitted: [], omitsManagedFields: false };

/** Logs only metadata for sensitive resources, and request and response bodies for all others. */
export const defaultPolicy: JsonObject = {
  omitStages: ['RequestReceived'],
  rules: [
    {
      level: 'Metadata',
      resources: [
        { group: '', resources: ['secrets', 'configmaps', 'serviceaccounts/token'] },
        { group: 'authentication.k8s.io', resources: ['tokenreviews'] },
      ],
    },
    { level: 'RequestResponse' },
  ],
};

const stringList: Shape = { list: 'string' };
const omitFields = { omitStages: stringList, omitManagedFields: 'bool' } as const;

const schema = struct('Policy', {
  ...omitFields,
  metadata: 'any',
  rules: {
    list: struct('PolicyRule', {
      ...omitFields,
      level: 'string',
      users: stringList,
      userGroups: stringList,
      verbs: stringList,
      namespaces: stringList,
      nonResourceURLs: stringList,
      resources: {
        list: struct('GroupResources', {
          group: 'string',
          resources: stringList,
          resourceNames: stringList,
        }),
      },
    }),
  },
});

/**
 * Throws if the policy is invalid. Unknown fields are passed to `onUnknownFields` and otherwise
 * ignored, as in kube-apiserver.
 */
export function parseAuditPolicy(
  source: string,
  onUnknownFields: (unknown: readonly string[]) => void = () => undefined,
): AuditPolicy {
  const policy = parseYamlDocument(source);
  if (
    !isJsonObject(policy) ||
    policy['kind'] !== 'Policy' ||
    policy['apiVersion'] !== 'audit.k8s.io/v1'
  )
    throw new Error('expected a Policy of audit.k8s.io/v1');
  if (getObjects(policy, 'rules').length === 0) throw new Error('the policy has no rules');
  const unknown = unknownFields(policy, schema);
  if (unknown.length > 0) onUnknownFields(unknown);
  const errors = validateAuditPolicy(policy);
  if (errors.length > 0) throw new Error(formatFieldErrors(errors));
  return compileAuditPolicy(policy);
}

export function compileAuditPolicy(policy: JsonObject): AuditPolicy {
  const policyOmittedStages = omittedStages(policy);
  const policyOmitsManagedFields = getBool(policy, 'omitManagedFields');
  const rules = getObjects(policy, 'rules').map((rule) => {
    const level = levels.find((name) => name === rule['level']) ?? 'None';
    const omitted = [...policyOmittedStages, ...omittedStages(rule)];
    const omitsManagedFields =
      typeof rule['omitManagedFields'] === 'boolean'
        ? rule['omitManagedFields']
        : policyOmitsManagedFields;
    return { matches: compileRule(rule), auditing: { level, omitted, omitsManagedFields } };
  });
  return (user, info) => rules.find(({ matches }) => matches(user, info))?.auditing ?? noAudit;
}

function omittedStages(parent: JsonObject): readonly AuditStage[] {
  const omitted = getStrings(parent, 'omitStages');
  return stages.filter((stage) => omitted.includes(stage));
}

type RuleMatcher = (user: UserInfo, info: RequestInfo) => boolean;

/** Compiles a rule. An absent list matches everything. */
function compileRule(rule: JsonObject): RuleMatcher {
  const [users, groups, verbs] = ['users', 'userGroups', 'verbs'].map((field) =>
    getStrings(rule, field),
  );
  const includesAny = (list: readonly string[] = [], ...values: readonly string[]): boolean =>
    list.length === 0 || values.some((value) => list.includes(value));
  const matchesTarget = compileTargetMatcher(rule);
  return (user, info) =>
    includesAny(users, user.name) &&
    includesAny(groups, ...user.groups) &&
    includesAny(verbs, info.verb) &&
    matchesTarget(info);
}

function compileTargetMatcher(rule: JsonObject): (info: RequestInfo) => boolean {
  const resources = getObjects(rule, 'resources');
  const namespaces = getStrings(rule, 'namespaces');
  const paths = getStrings(rule, 'nonResourceURLs');
  if (resources.length > 0 || namespaces.length > 0)
    return (info) =>
      info.type === 'resource' &&
      (namespaces.length === 0 || namespaces.includes(info.namespace)) &&
      (resources.length === 0 ||
        resources.some((groupResources) => matchesGroupResources(groupResources, info)));
  if (paths.length === 0) return () => true;
  return (info) =>
    info.type === 'path' &&
    paths.some((path) =>
      path.endsWith('*') ? info.path.startsWith(path.slice(0, -1)) : info.path === path,
    );
}

/**
 * `pods` matches the resource only, `pods/log` one subresource, and `pods/*` the resource and all
 * its subresources. A `*` before `/status` matches that subresource of every resource.
 */
function matchesGroupResources(groupResources: JsonObject, info: RequestInfo): boolean {
  const group = getString(groupResources, 'group');
  if (info.type !== 'resource' || (group !== '*' && group !== info.group)) return false;
  const { plural, subresource, name } = info;
  const resourceNames = getStrings(groupResources, 'resourceNames');
  const resources = getStrings(groupResources, 'resources');
  const patterns = subresource === '' ? [plural] : [`${plural}/${subresource}`, `*/${subresource}`];
  const matchesResource =
    resources.length === 0 ||
    ['*', `${plural}/*`, ...patterns].some((pattern) => resources.includes(pattern));
  return matchesResource && (resourceNames.length === 0 || resourceNames.includes(name));
}
