// Constraints on CRD schema nodes, indexed by keyword so that large schemas are checked quickly.
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { isKeywordSet } from './schema-path.js';
import { constraintBuilders, type Constraint } from './constraint-table.js';

export type KeywordConstraints = ReadonlyMap<string, readonly Constraint[]>;
type Test = (node: SchemaNode) => boolean;

const { missing, barred, wrong, oneOf } = constraintBuilders<SchemaNode>();
const toConstraintMap = (
  table: Readonly<Record<string, readonly Constraint[]>>,
): KeywordConstraints => new Map(Object.entries(table));

const typeOf = ({ type }: SchemaNode): string => type ?? '';

const requiresType = (type: string, keyword: string): Constraint[] => {
  const why = `must be ${type} if ${keyword} is specified`;
  return [
    missing('type', why, (node) => typeOf(node) === ''),
    wrong('type', why, (node) => typeOf(node) !== '' && typeOf(node) !== type),
  ];
};

const never = (keyword: string): Constraint =>
  barred(keyword, `${keyword} is not supported`, () => true);
const onlyEmpty = (keyword: string): Constraint =>
  barred(keyword, `${keyword} is not supported`, (node) => !isEmpty(node[keyword]));
const isEmpty = (value: unknown): boolean =>
  !isKeywordSet(value) || (typeof value === 'object' && Object.keys(value ?? {}).length === 0);

const keepsUnknown = 'x-kubernetes-preserve-unknown-fields';

/** Unsupported JSON Schema keywords. Other checks cannot process a schema that uses them. */
export const unsupportedKeywordConstraints = toConstraintMap({
  additionalItems: [never('additionalItems')],
  dependencies: [never('dependencies')],
  $ref: [never('$ref')],
  id: [onlyEmpty('id')],
  patternProperties: [onlyEmpty('patternProperties')],
  definitions: [onlyEmpty('definitions')],
  items: [
    barred('items', 'items must be a schema object and not an array', ({ items }) =>
      Array.isArray(items),
    ),
  ],
  [keepsUnknown]: [
    wrong(keepsUnknown, 'must be true or undefined', (node) => node[keepsUnknown] === false),
  ],
});

const listType = 'x-kubernetes-list-type';
const mapType = 'x-kubernetes-map-type';
const listKeys = 'x-kubernetes-list-map-keys';

const types = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const isType = oneOf('type', types);
const onlyOfMaps = `must be map if ${listKeys} is non-empty`;
const hasKeys: Test = (node) => (node[listKeys] ?? []).length > 0;
const isMap: Test = (node) => node[listType] === 'map';

export const keywordConstraints = toConstraintMap({
  type: [
    (node, path) => (typeOf(node) === '' ? undefined : isType(node, path)),
    barred(
      'type',
      'type cannot be set to null, use nullable as an alternative',
      (node) => typeOf(node) === 'null',
    ),
  ],
  uniqueItems: [
    barred(
      'uniqueItems',
      'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
      (node) => node['uniqueItems'] === true,
    ),
  ],
  additionalProperties: [
    barred(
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
    missing(
      listKeys,
      'must not be empty if x-kubernetes-list-type is map',
      (node) => isMap(node) && !hasKeys(node),
    ),
    missing(
      'items',
      'must have a schema if x-kubernetes-list-type is map',
      (node) => isMap(node) && node.items === undefined,
    ),
  ],
  [listKeys]: [
    missing(listType, onlyOfMaps, (node) => hasKeys(node) && node[listType] === undefined),
    wrong(
      listType,
      onlyOfMaps,
      (node) => hasKeys(node) && node[listType] !== undefined && !isMap(node),
    ),
  ],
});
