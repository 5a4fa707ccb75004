// The constraints of a structural schema on each node, by role. Nodes outside junctors must declare
// their type, and nodes inside them may only validate values.
import { invalid } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { isSaid, keywordsOf, propertyPath, type SchemaPlace } from './schema-path.js';
import { rowsFor, type Rule } from './constraint-table.js';

type Test = (node: SchemaNode) => boolean;

const { missing, barred, wrong } = rowsFor<SchemaNode>();

const isUntyped: Test = ({ type }) => (type ?? '') === '';
const takesEither: Test = (node) => node['x-kubernetes-int-or-string'] === true;
const keepsUnknown: Test = (node) => node['x-kubernetes-preserve-unknown-fields'] === true;
const embeds: Test = (node) => node['x-kubernetes-embedded-resource'] === true;
const hasMembers: Test = ({ properties = {} }) => Object.keys(properties).length > 0;
const isOpen: Test = ({ additionalProperties }) => additionalProperties !== undefined;

const untyped = (place: string): Rule =>
  missing(
    'type',
    `must not be empty ${place}`,
    (node) => isUntyped(node) && !takesEither(node) && !keepsUnknown(node) && !embeds(node),
  );

const member =
  (name: string, type: string): Rule =>
  ({ properties = {} }, path) => {
    const node = Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (node === undefined || node.type === type) return undefined;
    return invalid(`${propertyPath(path, name)}.type`, node.type ?? '', `must be ${type}`);
  };

/** Constraints on the fields that every resource has. */
const ofResource = [
  member('apiVersion', 'string'),
  member('kind', 'string'),
  member('metadata', 'object'),
];

const objectIfEmbedded = 'must be object if x-kubernetes-embedded-resource is true';
const oneOrOther = 'must be false if x-kubernetes-int-or-string is true';

const ofAll: readonly Rule[] = [
  missing('items', 'must be specified', ({ type, items }) => type === 'array' && !items),
  wrong(
    'x-kubernetes-preserve-unknown-fields',
    oneOrOther,
    (node) => takesEither(node) && keepsUnknown(node),
  ),
  wrong('x-kubernetes-embedded-resource', oneOrOther, (node) => takesEither(node) && embeds(node)),
];

const ofEmbedded: readonly Rule[] = [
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
    (node) => !hasMembers(node) && !keepsUnknown(node),
  ),
  ...ofResource,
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

const ofRoot: readonly Rule[] = [
  untyped('at the root'),
  wrong('type', 'must be object at the root', (node) => !isUntyped(node) && node.type !== 'object'),
  barred('additionalProperties', 'must not be used at the root', isOpen),
  barred(
    'properties[metadata]',
    'must not specify anything other than name and generateName, but metadata is implicitly specified',
    isMoreThanName,
  ),
  ...ofResource,
];

const isGiven = (value: unknown): boolean => value !== undefined && value !== null;

const absent = (
  how: 'empty' | 'undefined' | 'false',
  keywords: readonly string[],
  isSet = isSaid,
): Rule[] =>
  keywords.map((keyword) =>
    barred(keyword, `must be ${how} to be structural`, (node) => isSet(node[keyword])),
  );

const ofBranch: readonly Rule[] = [
  ...absent('empty', [
    'type',
    'title',
    'description',
    'x-kubernetes-list-map-keys',
    'x-kubernetes-validations',
  ]),
  ...absent('undefined', ['additionalProperties']),
  ...absent('undefined', ['default', 'x-kubernetes-list-type', 'x-kubernetes-map-type'], isGiven),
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
  root: [...ofAll, ...ofRoot],
  item: [...ofAll, untyped('for specified array items')],
  member: [...ofAll, untyped('for specified object fields')],
  branch: ofBranch,
};
const embedding = {
  root: [...plain.root, ...ofEmbedded],
  item: [...plain.item, ...ofEmbedded],
  member: [...plain.member, ...ofEmbedded],
  branch: ofBranch,
};

export const rulesFor = ({ node, role }: SchemaPlace): readonly Rule[] =>
  (embeds(node) ? embedding : plain)[role];
