// Validates the rules with which webhooks and policies match requests by operation, group, version
// and resource. An entry that a wildcard already covers is an error.
import {
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../../validation/validators.ts';
import { getStrings } from '../../../apimachinery/field-accessors.ts';
import { oneOf, wildcardAlone } from '../../validation/value-validators.ts';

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
