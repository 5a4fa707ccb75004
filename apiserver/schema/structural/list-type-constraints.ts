// The constraints that x-kubernetes-list-type places on a list's items and key properties.
import { invalid, type FieldError } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { propertyPath } from './schema-path.js';
import { faultsBy, rowsFor, type Rule } from './constraint-table.js';

const { missing, barred, wrong } = rowsFor<SchemaNode>();
const listType = 'x-kubernetes-list-type';
const listKeys = 'x-kubernetes-list-map-keys';

const partOfSet = 'must be atomic as item of a list with x-kubernetes-list-type=set';

const isNullable = (node: SchemaNode): boolean => node['nullable'] === true;
const notNullable = (type: 'set' | 'map'): Rule =>
  barred('nullable', `cannot be nullable when x-kubernetes-list-type is ${type}`, isNullable);

const ofSets: readonly Rule[] = [notNullable('set')];
const ofArraySets: readonly Rule[] = [
  ...ofSets,
  wrong(
    listType,
    partOfSet,
    (node) => node.type === 'array' && (node[listType] ?? 'atomic') !== 'atomic',
  ),
  // kube-apiserver quotes the list type here, not the map type.
  (node, path) =>
    node.type === 'object' && node['x-kubernetes-map-type'] !== 'atomic'
      ? invalid(`${path}.x-kubernetes-map-type`, node[listType], partOfSet)
      : undefined,
];

const ofMaps: readonly Rule[] = [
  notNullable('map'),
  ({ type = '' }, path) =>
    type === 'object'
      ? undefined
      : invalid(
          `${path}.type`,
          type,
          `must be object if parent array's x-kubernetes-list-type is map`,
        ),
];

const keysOf = (list: SchemaNode): readonly string[] => list[listKeys] ?? [];

/** Constraints on a map list whose items are objects. */
const ofKeyedLists: readonly Rule[] = [
  wrong(listKeys, 'entries must all be names of item properties', (list) => {
    const members = list.items?.properties ?? {};
    return keysOf(list).some((key) => !Object.hasOwn(members, key));
  }),
  wrong(
    listKeys,
    'must not contain duplicate entries',
    (list) => new Set(keysOf(list)).size < keysOf(list).length,
  ),
];

const ofKeys: readonly Rule[] = [
  // kube-apiserver quotes the type of the items here.
  ({ type }, path) =>
    type === 'array' || type === 'object'
      ? invalid(
          `${path}.type`,
          'object',
          `must be a scalar type if parent array's x-kubernetes-list-type is map`,
        )
      : undefined,
  barred(
    'nullable',
    'this property is in x-kubernetes-list-map-keys, so it cannot be nullable',
    isNullable,
  ),
];
const ofOptionalKeys: readonly Rule[] = [
  ...ofKeys,
  missing(
    'default',
    'this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property',
    (node) => (node.default ?? null) === null,
  ),
];

export function* itemFaults(list: SchemaNode, path: string): Generator<FieldError> {
  const { items } = list;
  if (items === undefined || Array.isArray(items)) return;
  const itemPath = `${path}.items`;
  if (list[listType] === 'set')
    yield* faultsBy(list.type === 'array' ? ofArraySets : ofSets, items, itemPath);
  if (list[listType] !== 'map') return;
  yield* faultsBy(ofMaps, items, itemPath);
  if (items.type === 'object') yield* faultsBy(ofKeyedLists, list, path);
  const required = new Set(items.required);
  for (const key of new Set(keysOf(list))) {
    const member = Object.hasOwn(items.properties ?? {}, key) ? items.properties?.[key] : undefined;
    if (member === undefined) continue;
    const rules = required.has(key) ? ofKeys : ofOptionalKeys;
    yield* faultsBy(rules, member, propertyPath(itemPath, key));
  }
}
