// The constraints of a structural schema on each node, by role. Nodes outside junctors must declare
// their type, and nodes inside them may only validate values.
import { invalid } from '../../apimachinery/validation/field-error.ts';
import {
  type SchemaNode,
  keepsUnknown,
  isEmbeddedResource,
} from '../../apimachinery/schema-node.ts';
import { isKeywordSet, keywordsOf, propertyPath, type SchemaLocation } from './schema-path.ts';
import { constraintBuilders, type Constraint } from './constraint-table.ts';

type NodePredicate = (node: SchemaNode) => boolean;

const { requiredIf, forbiddenIf, invalidIf } = constraintBuilders<SchemaNode>();

const isUntyped: NodePredicate = ({ type }) => (type ?? '') === '';
const isIntOrString: NodePredicate = (node) => node['x-kubernetes-int-or-string'] === true;
const hasProperties: NodePredicate = ({ properties = {} }) => Object.keys(properties).length > 0;
const hasAdditionalProperties: NodePredicate = ({ additionalProperties }) =>
  additionalProperties !== undefined;

const typeRequired = (where: string): Constraint =>
  requiredIf(
    'type',
    `must not be empty ${where}`,
    (node) =>
      isUntyped(node) && !isIntOrString(node) && !keepsUnknown(node) && !isEmbeddedResource(node),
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
const falseIfIntOrString = 'must be false if x-kubernetes-int-or-string is true';

const commonChecks: readonly Constraint[] = [
  requiredIf('items', 'must be specified', ({ type, items }) => type === 'array' && !items),
  invalidIf(
    'x-kubernetes-preserve-unknown-fields',
    falseIfIntOrString,
    (node) => isIntOrString(node) && keepsUnknown(node),
  ),
  invalidIf(
    'x-kubernetes-embedded-resource',
    falseIfIntOrString,
    (node) => isIntOrString(node) && isEmbeddedResource(node),
  ),
];

const embeddedChecks: readonly Constraint[] = [
  requiredIf('type', objectIfEmbedded, isUntyped),
  invalidIf('type', objectIfEmbedded, (node) => !isUntyped(node) && node.type !== 'object'),
  forbiddenIf(
    'additionalProperties',
    'must not be used if x-kubernetes-embedded-resource is set',
    hasAdditionalProperties,
  ),
  requiredIf(
    'properties',
    'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
    (node) => !hasProperties(node) && !keepsUnknown(node),
  ),
  ...resourceChecks,
];

/** A schema may only constrain name and generateName in the root's metadata. */
const constrainsOtherMetadata: NodePredicate = ({ properties = {} }) => {
  const { metadata } = properties;
  if (metadata === undefined) return false;
  return (
    hasAdditionalProperties(metadata) ||
    keywordsOf(metadata).some((keyword) => !['type', 'default', 'properties'].includes(keyword)) ||
    Object.keys(metadata.properties ?? {}).some((name) => !['name', 'generateName'].includes(name))
  );
};

const rootChecks: readonly Constraint[] = [
  typeRequired('at the root'),
  invalidIf(
    'type',
    'must be object at the root',
    (node) => !isUntyped(node) && node.type !== 'object',
  ),
  forbiddenIf('additionalProperties', 'must not be used at the root', hasAdditionalProperties),
  forbiddenIf(
    'properties[metadata]',
    'must not specify anything other than name and generateName, but metadata is implicitly specified',
    constrainsOtherMetadata,
  ),
  ...resourceChecks,
];

const isNonNull = (value: unknown): boolean => value !== undefined && value !== null;

const forbidKeywords = (
  requirement: 'empty' | 'undefined' | 'false',
  keywords: readonly string[],
  isSet = isKeywordSet,
): Constraint[] =>
  keywords.map((keyword) =>
    forbiddenIf(keyword, `must be ${requirement} to be structural`, (node) => isSet(node[keyword])),
  );

const branchChecks: readonly Constraint[] = [
  ...forbidKeywords('empty', [
    'type',
    'title',
    'description',
    'x-kubernetes-list-map-keys',
    'x-kubernetes-validations',
  ]),
  ...forbidKeywords('undefined', ['additionalProperties']),
  ...forbidKeywords(
    'undefined',
    ['default', 'x-kubernetes-list-type', 'x-kubernetes-map-type'],
    isNonNull,
  ),
  ...forbidKeywords('false', [
    'nullable',
    'x-kubernetes-preserve-unknown-fields',
    'x-kubernetes-embedded-resource',
    'x-kubernetes-int-or-string',
  ]),
  forbiddenIf(
    'properties[metadata]',
    'must not be specified in a nested context',
    ({ properties }) => Object.hasOwn(properties ?? {}, 'metadata'),
  ),
];

const checksByRole = {
  root: [...commonChecks, ...rootChecks],
  item: [...commonChecks, typeRequired('for specified array items')],
  member: [...commonChecks, typeRequired('for specified object fields')],
  branch: branchChecks,
};
const embeddedChecksByRole = {
  root: [...checksByRole.root, ...embeddedChecks],
  item: [...checksByRole.item, ...embeddedChecks],
  member: [...checksByRole.member, ...embeddedChecks],
  branch: branchChecks,
};

export const rulesFor = ({ node, role }: SchemaLocation): readonly Constraint[] =>
  (isEmbeddedResource(node) ? embeddedChecksByRole : checksByRole)[role];
