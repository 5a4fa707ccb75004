// Validates the rules with which webhooks and policies match requests by operation, group, version
// and resource. An entry that a wildcard already covers is an error.
import { facts, given, list, required, type Rule } from '../../validation/validators.js';
import { texts } from '../../validation/field-accessors.js';
import { oneOf, starAlone } from '../../validation/value-validators.js';

const checkResources: Rule = (rule, at) => {
  const resources = texts(rule, 'resources');
  const wholeResources = new Set<string>();
  const wholeSubresources = new Set<string>();
  at.each('resources', resources, (resource, at) => {
    if (resource === '') at.required();
    const slash = resource.indexOf('/');
    if (slash < 0) return;
    const name = resource.slice(0, slash);
    const sub = resource.slice(slash + 1);
    const refuse = (pattern: string): void => {
      at.invalid('', resource, `if '${pattern}' is present, must not specify ${resource}`);
    };
    if (wholeResources.has(name)) refuse(`${name}/*`);
    if (wholeSubresources.has(sub)) refuse(`*/${sub}`);
    if (sub === '*') wholeResources.add(name);
    if (name === '*') wholeSubresources.add(sub);
  });
  const refuseAll = (why: string): void => {
    at.invalid('resources', [...resources], why);
  };
  if (resources.length > 1 && resources.includes('*/*'))
    refuseAll("if '*/*' is present, must not specify other resources");
  if (resources.includes('*') && resources.some((name) => name !== '*' && !name.includes('/')))
    refuseAll("if '*' is present, must not specify other resources without subresources");
};

export const matchRule = facts(
  {
    operations: required(
      starAlone('operations'),
      list(oneOf('*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE')),
    ),
    apiGroups: required(starAlone('API groups')),
    apiVersions: required(starAlone('API versions'), list(required())),
    resources: required(),
    scope: given(oneOf('*', 'Cluster', 'Namespaced')),
  },
  checkResources,
);
