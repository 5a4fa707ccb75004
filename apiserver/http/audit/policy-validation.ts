// Validates an audit policy with kube-apiserver's error messages. Without validation, a rule that
// matches nothing or too much would go unnoticed.
import { children, text, texts } from '../../kinds/validation/field-accessors.js';
import {
  invalid,
  required,
  unsupported,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { isDns1123Subdomain } from '../../apimachinery/validation/names.js';

export const levels = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
export const stages = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const;

export const policyFaults = (policy: JsonObject): readonly FieldError[] => [
  ...stageFaults(policy, 'omitStages'),
  ...children(policy, 'rules').flatMap((rule, index) => ruleFaults(rule, `rules[${index}]`)),
];

const ruleFaults = (rule: JsonObject, field: string): readonly FieldError[] => [
  ...levelFaults(text(rule, 'level'), `${field}.level`),
  ...pathFaults(rule, `${field}.nonResourceURLs`),
  ...children(rule, 'resources').flatMap((row) => resourceFaults(row, `${field}.resources`)),
  ...stageFaults(rule, `${field}.omitStages`),
];

function levelFaults(level: string, field: string): readonly FieldError[] {
  if (level === '') return [required(field)];
  return levels.some((each) => each === level) ? [] : [unsupported(field, level, levels)];
}

function pathFaults(rule: JsonObject, field: string): readonly FieldError[] {
  const paths = texts(rule, 'nonResourceURLs');
  const hasOthers = children(rule, 'resources').length + texts(rule, 'namespaces').length > 0;
  if (paths.length > 0 && hasOthers) {
    const why = 'rules cannot apply to both regular resources and non-resource URLs';
    return [invalid(field, [...paths], why)];
  }
  return paths.flatMap((path, index) => {
    const why = pathFault(path);
    return why === undefined ? [] : [invalid(`${field}[${index}]`, path, why)];
  });
}

function pathFault(path: string): string | undefined {
  if (path === '*') return undefined;
  if (!path.startsWith('/')) return "non-resource URL rules must begin with a '/' character";
  if (!path.slice(0, -1).includes('*')) return undefined;
  return "non-resource URL wildcards '*' must be the final character of the rule";
}

function resourceFaults(row: JsonObject, field: string): readonly FieldError[] {
  const group = text(row, 'group');
  const names = texts(row, 'resourceNames');
  const groupFaults = group === '' || group === '*' ? [] : isDns1123Subdomain(group);
  const isOfNone = names.length > 0 && texts(row, 'resources').length === 0;
  const why = 'using resourceNames requires at least one resource';
  return [
    ...groupFaults.map((fault) => invalid(`${field}.group`, group, fault)),
    ...(isOfNone ? [invalid(`${field}.resourceNames`, [...names], why)] : []),
  ];
}

const stageFaults = (parent: JsonObject, field: string): readonly FieldError[] =>
  texts(parent, 'omitStages').flatMap((name, index) => {
    if (stages.some((each) => each === name)) return [];
    return [invalid(`${field}[${index}]`, name, `allowed stages are ${stages.join(',')}`)];
  });
