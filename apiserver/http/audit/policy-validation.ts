// Validates an audit policy with kube-apiserver's error messages. Without validation, a rule that
// matches nothing or too much would go unnoticed.
import { getObjects, getString, getStrings } from '../../apimachinery/field-accessors.ts';
import {
  invalid,
  required,
  unsupported,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { validateDns1123Subdomain } from '../../apimachinery/validation/names.ts';

export const levels = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
export const stages = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const;

export const validateAuditPolicy = (policy: JsonObject): readonly FieldError[] => [
  ...validateOmitStages(policy, 'omitStages'),
  ...getObjects(policy, 'rules').flatMap((rule, index) => validateRule(rule, `rules[${index}]`)),
];

const validateRule = (rule: JsonObject, field: string): readonly FieldError[] => [
  ...validateLevel(getString(rule, 'level'), `${field}.level`),
  ...validateNonResourceUrls(rule, `${field}.nonResourceURLs`),
  ...getObjects(rule, 'resources').flatMap((groupResources) =>
    validateGroupResources(groupResources, `${field}.resources`),
  ),
  ...validateOmitStages(rule, `${field}.omitStages`),
];

function validateLevel(level: string, field: string): readonly FieldError[] {
  if (level === '') return [required(field)];
  return levels.some((known) => known === level) ? [] : [unsupported(field, level, levels)];
}

function validateNonResourceUrls(rule: JsonObject, field: string): readonly FieldError[] {
  const paths = getStrings(rule, 'nonResourceURLs');
  const hasResourceFields =
    getObjects(rule, 'resources').length + getStrings(rule, 'namespaces').length > 0;
  if (paths.length > 0 && hasResourceFields) {
    const message = 'rules cannot apply to both regular resources and non-resource URLs';
    return [invalid(field, [...paths], message)];
  }
  return paths.flatMap((path, index) => {
    const message = checkNonResourceUrl(path);
    return message === undefined ? [] : [invalid(`${field}[${index}]`, path, message)];
  });
}

function checkNonResourceUrl(path: string): string | undefined {
  if (path === '*') return undefined;
  if (!path.startsWith('/')) return "non-resource URL rules must begin with a '/' character";
  if (!path.slice(0, -1).includes('*')) return undefined;
  return "non-resource URL wildcards '*' must be the final character of the rule";
}

function validateGroupResources(groupResources: JsonObject, field: string): readonly FieldError[] {
  const group = getString(groupResources, 'group');
  const names = getStrings(groupResources, 'resourceNames');
  const groupErrors = group === '' || group === '*' ? [] : validateDns1123Subdomain(group);
  const lacksResources = names.length > 0 && getStrings(groupResources, 'resources').length === 0;
  const message = 'using resourceNames requires at least one resource';
  return [
    ...groupErrors.map((error) => invalid(`${field}.group`, group, error)),
    ...(lacksResources ? [invalid(`${field}.resourceNames`, [...names], message)] : []),
  ];
}

const validateOmitStages = (parent: JsonObject, field: string): readonly FieldError[] =>
  getStrings(parent, 'omitStages').flatMap((name, index) => {
    if (stages.some((known) => known === name)) return [];
    return [invalid(`${field}[${index}]`, name, `allowed stages are ${stages.join(',')}`)];
  });
