// Validates the rules with which webhooks and policies match requests by operation, group, version
// and resource. An entry that a wildcard already covers is an error.
import {
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../../validation/validators.ts';
import { getStrings, getObjects } from '../../../apimachinery/field-accessors.ts';
import { oneOf, wildcardAlone } from '../../validation/value-validators.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';

const checkResources: ObjectValidator = (rule, ctx) => {
  const resources = getStrings(rule, 'resources');
  const wildcardResources = new Set<string>();
  const wildcardSubresources = new Set<string>();
  ctx.each('resources', resources, (resource, ctx) => {
    if (resource === '') ctx.required();
    const slash = resource.indexOf('/');
    if (slash < 0) return;
    const name = resource.slice(0, slash);
    const subresource = resource.slice(slash + 1);
    const rejectEntry = (pattern: string): void => {
      ctx.invalid('', resource, `if '${pattern}' is present, must not specify ${resource}`);
    };
    if (wildcardResources.has(name)) rejectEntry(`${name}/*`);
    if (wildcardSubresources.has(subresource)) rejectEntry(`*/${subresource}`);
    if (subresource === '*') wildcardResources.add(name);
    if (name === '*') wildcardSubresources.add(subresource);
  });
  const rejectList = (detail: string): void => {
    ctx.invalid('resources', [...resources], detail);
  };
  if (resources.length > 1 && resources.includes('*/*'))
    rejectList("if '*/*' is present, must not specify other resources");
  if (resources.includes('*') && resources.some((name) => name !== '*' && !name.includes('/')))
    rejectList("if '*' is present, must not specify other resources without subresources");
};

export const matchRule = objectValidator(
  {
    operations: mustBeNonEmpty(
      wildcardAlone('operations'),
      eachItem(oneOf('*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE')),
    ),
    apiGroups: mustBeNonEmpty(wildcardAlone('API groups')),
    apiVersions: mustBeNonEmpty(wildcardAlone('API versions'), eachItem(mustBeNonEmpty())),
    resources: mustBeNonEmpty(),
    scope: ifSet(oneOf('*', 'Cluster', 'Namespaced')),
  },
  checkResources,
);

/** The resources that no webhook receives from 1.37 on, by group. */
const reviewResources: ReadonlyMap<string, readonly string[]> = new Map([
  ['authentication.k8s.io', ['selfsubjectreviews', 'tokenreviews']],
  [
    'authorization.k8s.io',
    [
      'localsubjectaccessreviews',
      'selfsubjectaccessreviews',
      'selfsubjectrulesreviews',
      'subjectaccessreviews',
    ],
  ],
]);

/** Returns the reviews that a rule without wildcards names, as `resource.group`. */
function findNamedReviews(rule: JsonObject): string[] {
  const groups = new Set(getStrings(rule, 'apiGroups'));
  const resources = new Set(getStrings(rule, 'resources'));
  if (groups.has('*') || resources.has('*')) return [];
  return [...reviewResources]
    .filter(([group]) => groups.has(group))
    .flatMap(([group, names]) =>
      names.filter((name) => resources.has(name)).map((name) => `${name}.${group}`),
    );
}

export const excludedRuleWarnings = (configuration: JsonObject): string[] =>
  getObjects(configuration, 'webhooks').flatMap((webhook, webhookIndex) =>
    getObjects(webhook, 'rules').flatMap((rule, index) =>
      findNamedReviews(rule).map(
        (name) =>
          `webhooks[${webhookIndex}].rules[${index}]: ${name} is excluded from admission webhooks; this rule will have no effect`,
      ),
    ),
  );
