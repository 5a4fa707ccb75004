// The constraints of a structural schema on each node, by role. Nodes outside junctors must declare
// their type, and nodes inside them may only validate values.
import { invalid } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { isKeywordSet, keywordsOf, propertyPath, type SchemaLocation } from './schema-path.js';
import { constraintBuilders, type Constraint } from './constraint-table.js';

type Test = (node: SchemaNode) => boolean;

const { missing, barred, wrong } = constraintBuilders<SchemaNode>();

const isUntyped: Test = ({ type }) => (type ?? '') === '';
const isIntOrString: Test = (node) => node['x-kubernetes-int-or-string'] === true;
const keepsUnknown: Test = (node) => node['x-kubernetes-preserve-unknown-fields'] === true;
const embeds: Test = (node) => node['x-kubernetes-embedded-resource'] === true;
const hasProperties: Test = ({ properties = {} }) => Object.keys(properties).length > 0;
const isOpen: Test = ({ additionalProperties }) => additionalProperties !== undefined;

const untyped = (where: string): Constraint =>
  missing(
    'type',
    `must not be empty ${where}`,
    (node) => isUntyped(node) && !isIntOrString(node) && !keepsUnknown(node) && !embeds(node),
  );

const propertyHasType =
  (name: string, type: string): Constraint =>
  ({ properties = {} }, path) => {
    const node = Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (node === undefined || node.type === type) return undefined;
    return invalid(`${propertyPath(path, name)}.type`, node.type ?? '', `must be ${type}`);
  };

/** Constraints on the fields that every resource has. */
const resourceChecks = [
  propertyHasType('apiVersion', 'string'),
  propertyHasType('kind', 'string'),
  propertyHasType('metadata', 'object'),
];

const objectIfEmbedded = 'must be object if x-kubernetes-embedded-resource is true';
const oneOrOther = 'must be false if x-kubernetes-int-or-string is true';

const commonChecks: readonly Constraint[] = [
  missing('items', 'must be specified', ({ type, items }) => type === 'array' && !items),
  wrong(
    'x-kubernetes-preserve-unknown-fields',
    oneOrOther,
    (node) => isIntOrString(node) && keepsUnknown(node),
  ),
  wrong(
    'x-kubernetes-embedded-resource',
    oneOrOther,
    (node) => isIntOrString(node) && embeds(node),
  ),
];

const embeddedChecks: readonly Constraint[] = [
  missing('type', objectIfEmbedded, isUntyped),
  wrong('type', objectIfEmbedded, (node) => !isUntyped(node) && node.type !== 'object'),
  barred(
    'additionalProperties',
    'must not be used if x-kubernetes-embedded-resource is set',
    isOpen,
  ),
  missing(
    'properties',
    'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
    (node) => !hasProperties(node) && !keepsUnknown(node),
  ),
  ...resourceChecks,
];

/** A schema may only constrain name and generateName in the root's metadata. */
const isMoreThanName: Test = ({ properties = {} }) => {
  const { metadata } = properties;
  if (metadata === undefined) return false;
  return (
    isOpen(metadata) ||
    keywordsOf(metadata).some((keyword) => !['type', 'default', 'properties'].includes(keyword)) ||
    Object.keys(metadata.properties ?? {}).some((name) => !['name', 'generateName'].includes(name))
  );
};

const rootChecks: readonly Constraint[] = [
  untyped('at the root'),
  wrong('type', 'must be object at the root', (node) => !isUntyped(node) && node.type !== 'object'),
  barred('additionalProperties', 'must not be used at the root', isOpen),
  barred(
    'properties[metadata]',
    'must not specify anything other than name and generateName, but metadata is implicitly specified',
    isMoreThanName,
  ),
  ...resourceChecks,
];

const isNonNull = (value: unknown): boolean => value !== undefined && value !== null;

const absent = (
  how: 'empty' | 'undefined' | 'false',
  keywords: readonly string[],
  isSet = isKeywordSet,
): Constraint[] =>
  keywords.map((keyword) =>
    barred(keyword, `must be ${how} to be structural`, (node) => isSet(node[keyword])),
  );

const branchChecks: readonly Constraint[] = [
  ...absent('empty', [
    'type',
    'title',
    'description',
    'x-kubernetes-list-map-keys',
    'x-kubernetes-validations',
  ]),
  ...absent('undefined', ['additionalProperties']),
  ...absent('undefined', ['default', 'x-kubernetes-list-type', 'x-kubernetes-map-type'], isNonNull),
  ...absent('false', [
    'nullable',
    'x-kubernetes-preserve-unknown-fields',
    'x-kubernetes-embedded-resource',
    'x-kubernetes-int-or-string',
  ]),
  barred('properties[metadata]', 'must not be specified in a nested context', ({ properties }) =>
    Object.hasOwn(properties ?? {}, 'metadata'),
  ),
];

const plain = {
  root: [...commonChecks, ...rootChecks],
  item: [...commonChecks, untyped('for specified array items')],
  member: [...commonChecks, untyped('for specified object fields')],
  branch: branchChecks,
};
const embedding = {
  root: [...plain.root, ...embeddedChecks],
  item: [...plain.item, ...embeddedChecks],
  member: [...plain.member, ...embeddedChecks],
  branch: branchChecks,
};

export const rulesFor = ({ node, role }: SchemaLocation): readonly Constraint[] =>
  (embeds(node) ? embedding : plain)[role];
