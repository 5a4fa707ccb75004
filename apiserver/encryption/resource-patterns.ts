// Matches and validates the resource patterns of an EncryptionConfiguration: `secrets`,
// `widgets.example.com`, `*.apps`, `*.` (the core group) and `*.*` (all resources).
import { invalid, type FieldError } from '../apimachinery/validation/field-error.ts';
import type { EncryptedResource } from './value-transformer.ts';

interface Pattern {
  readonly plural: string;
  readonly group: string;
}

/** A name without a dot is in the core group. */
export function parsePattern(name: string): Pattern {
  const dot = name.indexOf('.');
  return dot < 0
    ? { plural: name, group: '' }
    : { plural: name.slice(0, dot), group: name.slice(dot + 1) };
}

export function matchesResource(name: string, { group, plural }: EncryptedResource): boolean {
  const pattern = parsePattern(name);
  if (pattern.plural !== '*') return pattern.plural === plural && pattern.group === group;
  return pattern.group === '*' || pattern.group === group;
}

type Rule = readonly [isWrong: (pattern: Pattern, name: string) => boolean, message: string];

const resourcesWithoutApi = [
  'apiserveripinfo',
  'serviceipallocations',
  'servicenodeportallocations',
];

/** Only the first violated rule is reported. */
const rules: readonly Rule[] = [
  [
    (_pattern, name) => name === '*',
    "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources",
  ],
  [
    ({ plural }) => resourcesWithoutApi.includes(plural),
    'resources which do not have REST API/s cannot be encrypted',
  ],
  [
    (_pattern, name) => name !== name.toLowerCase(),
    'resource name should not contain capital letters',
  ],
  [
    ({ group }) => group === 'events.k8s.io',
    "'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use 'events' instead in the config file",
  ],
  [
    ({ group }) => group === 'extensions',
    "'extensions' group has been removed and cannot be used for encryption",
  ],
  [
    ({ plural, group }) => group === '*' && plural !== '*',
    'encrypting the same resource across groups is not supported',
  ],
];

export function resourceErrors(names: readonly string[], path: string): FieldError[] {
  const errors = names.flatMap((name, index) => {
    const pattern = parsePattern(name);
    const violated = rules.find(([isViolated]) => isViolated(pattern, name));
    return violated === undefined ? [] : [invalid(`${path}[${index}]`, name, violated[1])];
  });
  if (errors.length > 0) return errors;
  if (new Set(names).size < names.length)
    return [invalid(path, [...names], 'the same resource cannot be specified multiple times')];
  const hasOverlap = names.some((name) =>
    names.some((other) => other !== name && covers(name, other)),
  );
  return hasOverlap ? [invalid(path, [...names], overlapMessage)] : [];
}

const overlapMessage =
  "using overlapping resources such as 'secrets' and '*.' in the same resource list is not allowed as they will be masked";

function covers(wildcardName: string, name: string): boolean {
  const wildcard = parsePattern(wildcardName);
  const pattern = parsePattern(name);
  return wildcard.plural === '*' && (wildcard.group === '*' || wildcard.group === pattern.group);
}
