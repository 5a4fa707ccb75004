// Constraints on CRD schema nodes, indexed by keyword so that large schemas are checked quickly.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { isKeywordSet } from './schema-path.ts';
import { constraintBuilders, type Constraint } from './constraint-table.ts';
import { invalid } from '../../apimachinery/validation/field-error.ts';

export type KeywordConstraints = ReadonlyMap<string, readonly Constraint[]>;
type NodePredicate = (node: SchemaNode) => boolean;

const { requiredIf, forbiddenIf, invalidIf, oneOf } = constraintBuilders<SchemaNode>();
const toConstraintMap = (
  table: Readonly<Record<string, readonly Constraint[]>>,
): KeywordConstraints => new Map(Object.entries(table));

const typeOf = ({ type }: SchemaNode): string => type ?? '';

const requiresType = (type: string, keyword: string): Constraint[] => {
  const detail = `must be ${type} if ${keyword} is specified`;
  return [
    requiredIf('type', detail, (node) => typeOf(node) === ''),
    invalidIf('type', detail, (node) => typeOf(node) !== '' && typeOf(node) !== type),
  ];
};

const unsupportedKeyword = (keyword: string): Constraint =>
  forbiddenIf(keyword, `${keyword} is not supported`, () => true);
const unsupportedUnlessEmpty = (keyword: string): Constraint =>
  forbiddenIf(keyword, `${keyword} is not supported`, (node) => !isEmpty(node[keyword]));
const isEmpty = (value: unknown): boolean =>
  !isKeywordSet(value) || (typeof value === 'object' && Object.keys(value ?? {}).length === 0);

const preserveUnknownFields = 'x-kubernetes-preserve-unknown-fields';

/** Unsupported JSON Schema keywords. Other checks cannot process a schema that uses them. */
export const unsupportedKeywordConstraints = toConstraintMap({
  additionalItems: [unsupportedKeyword('additionalItems')],
  dependencies: [unsupportedKeyword('dependencies')],
  $ref: [unsupportedKeyword('$ref')],
  $schema: [
    (_node, path) =>
      invalid(
        path.replace(/(?<=openAPIV3Schema).*/s, ''),
        '',
        "OpenAPIV3Schema 'schema' is not supported",
      ),
  ],
  id: [unsupportedUnlessEmpty('id')],
  patternProperties: [unsupportedUnlessEmpty('patternProperties')],
  definitions: [unsupportedUnlessEmpty('definitions')],
  items: [
    forbiddenIf('items', 'items must be a schema object and not an array', ({ items }) =>
      Array.isArray(items),
    ),
  ],
  [preserveUnknownFields]: [
    invalidIf(
      preserveUnknownFields,
      'must be true or undefined',
      (node) => node[preserveUnknownFields] === false,
    ),
  ],
});

const listType = 'x-kubernetes-list-type';
const mapType = 'x-kubernetes-map-type';
const listKeys = 'x-kubernetes-list-map-keys';

const types = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const typeConstraint = oneOf('type', types);
const mustBeMapMessage = `must be map if ${listKeys} is non-empty`;
const hasKeys: NodePredicate = (node) => (node[listKeys] ?? []).length > 0;
const isMap: NodePredicate = (node) => node[listType] === 'map';

export const keywordConstraints = toConstraintMap({
  type: [
    (node, path) => (typeOf(node) === '' ? undefined : typeConstraint(node, path)),
    forbiddenIf(
      'type',
      'type cannot be set to null, use nullable as an alternative',
      (node) => typeOf(node) === 'null',
    ),
  ],
  uniqueItems: [
    forbiddenIf(
      'uniqueItems',
      'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
      (node) => node['uniqueItems'] === true,
    ),
  ],
  additionalProperties: [
    forbiddenIf(
      'additionalProperties',
      'additionalProperties and properties are mutual exclusive',
      ({ additionalProperties, properties }) =>
        additionalProperties !== true && Object.keys(properties ?? {}).length > 0,
    ),
  ],
  [mapType]: [...requiresType('object', mapType), oneOf(mapType, ['atomic', 'granular'])],
  [listType]: [
    ...requiresType('array', listType),
    oneOf(listType, ['atomic', 'set', 'map']),
    requiredIf(
      listKeys,
      'must not be empty if x-kubernetes-list-type is map',
      (node) => isMap(node) && !hasKeys(node),
    ),
    requiredIf(
      'items',
      'must have a schema if x-kubernetes-list-type is map',
      (node) => isMap(node) && node.items === undefined,
    ),
  ],
  [listKeys]: [
    requiredIf(listType, mustBeMapMessage, (node) => hasKeys(node) && node[listType] === undefined),
    invalidIf(
      listType,
      mustBeMapMessage,
      (node) => hasKeys(node) && node[listType] !== undefined && !isMap(node),
    ),
  ],
});
