// Parses and evaluates an audit policy (audit.k8s.io/v1). The first matching rule sets a request's
// audit level.
import { children, flag, text, texts } from '../../kinds/validation/field-accessors.js';
import { struct, unknownFields, type Shape } from '../../apimachinery/config-file.js';
import { linesOf } from '../../apimachinery/validation/field-error.js';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { parseYamlDocument } from '../../apimachinery/yaml/yaml.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import type { RequestInfo } from '../filters/request-info.js';
import { levels, policyFaults, stages } from './policy-validation.js';

export type AuditLevel = (typeof levels)[number];
export type AuditStage = (typeof stages)[number];

export interface Auditing {
  readonly level: AuditLevel;
  readonly omitted: readonly AuditStage[];
  readonly omitsManagedFields: boolean;
}

export type AuditPolicy = (user: UserInfo, info: RequestInfo) => Auditing;

const nothing: Auditing = { level: 'None', omitted: [], omitsManagedFields: false };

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

const names: Shape = { list: 'string' };
const perRule = { omitStages: names, omitManagedFields: 'bool' } as const;

const shape = struct('Policy', {
  ...perRule,
  metadata: 'any',
  rules: {
    list: struct('PolicyRule', {
      ...perRule,
      ...{ level: 'string', users: names, userGroups: names, verbs: names },
      ...{ namespaces: names, nonResourceURLs: names },
      resources: {
        list: struct('GroupResources', { group: 'string', resources: names, resourceNames: names }),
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
  tell: (mistakes: readonly string[]) => void = () => undefined,
): AuditPolicy {
  const policy = parseYamlDocument(source);
  if (
    !isJsonObject(policy) ||
    policy['kind'] !== 'Policy' ||
    policy['apiVersion'] !== 'audit.k8s.io/v1'
  )
    throw new Error('expected a Policy of audit.k8s.io/v1');
  if (children(policy, 'rules').length === 0) throw new Error('the policy has no rules');
  const mistakes = unknownFields(policy, shape);
  if (mistakes.length > 0) tell(mistakes);
  const faults = policyFaults(policy);
  if (faults.length > 0) throw new Error(linesOf(faults));
  return auditPolicyOf(policy);
}

export function auditPolicyOf(policy: JsonObject): AuditPolicy {
  const shared = stagesOf(policy);
  const omitsAll = flag(policy, 'omitManagedFields');
  const rules = children(policy, 'rules').map((rule) => {
    const level = levels.find((name) => name === rule['level']) ?? 'None';
    const omitted = [...shared, ...stagesOf(rule)];
    const omitsManagedFields =
      rule['omitManagedFields'] === undefined ? omitsAll : flag(rule, 'omitManagedFields');
    return { fits: testOf(rule), auditing: { level, omitted, omitsManagedFields } };
  });
  return (user, info) => rules.find(({ fits }) => fits(user, info))?.auditing ?? nothing;
}

function stagesOf(parent: JsonObject): readonly AuditStage[] {
  const omitted = texts(parent, 'omitStages');
  return stages.filter((stage) => omitted.includes(stage));
}

type Test = (user: UserInfo, info: RequestInfo) => boolean;

/** Compiles a rule. An absent list matches everything. */
function testOf(rule: JsonObject): Test {
  const [users, groups, verbs] = ['users', 'userGroups', 'verbs'].map((field) =>
    texts(rule, field),
  );
  const fits = (list: readonly string[] = [], ...values: readonly string[]): boolean =>
    list.length === 0 || values.some((value) => list.includes(value));
  const about = subjectOf(rule);
  return (user, info) =>
    fits(users, user.name) && fits(groups, ...user.groups) && fits(verbs, info.verb) && about(info);
}

function subjectOf(rule: JsonObject): (info: RequestInfo) => boolean {
  const resources = children(rule, 'resources');
  const namespaces = texts(rule, 'namespaces');
  const paths = texts(rule, 'nonResourceURLs');
  if (resources.length > 0 || namespaces.length > 0)
    return (info) =>
      info.type === 'resource' &&
      (namespaces.length === 0 || namespaces.includes(info.namespace)) &&
      (resources.length === 0 || resources.some((each) => isMeant(each, info)));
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
function isMeant(row: JsonObject, info: RequestInfo): boolean {
  const group = text(row, 'group');
  if (info.type !== 'resource' || (group !== '*' && group !== info.group)) return false;
  const { plural, subresource, name } = info;
  const [names, kinds] = [texts(row, 'resourceNames'), texts(row, 'resources')];
  const own = subresource === '' ? [plural] : [`${plural}/${subresource}`, `*/${subresource}`];
  const isKind =
    kinds.length === 0 || ['*', `${plural}/*`, ...own].some((kind) => kinds.includes(kind));
  return isKind && (names.length === 0 || names.includes(name));
}
