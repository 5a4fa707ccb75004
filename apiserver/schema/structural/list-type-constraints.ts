// The constraints that x-kubernetes-list-type places on a list's items and key properties.
import { ownValue } from '../../apimachinery/json/json.ts';
import { invalid, type FieldError } from '../../apimachinery/validation/field-error.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { propertyPath } from './schema-path.ts';
import { checkConstraints, constraintBuilders, type Constraint } from './constraint-table.ts';

const { requiredIf, forbiddenIf, invalidIf } = constraintBuilders<SchemaNode>();
const listType = 'x-kubernetes-list-type';
const listKeys = 'x-kubernetes-list-map-keys';

const mustBeAtomicMessage = 'must be atomic as item of a list with x-kubernetes-list-type=set';

const isNullable = (node: SchemaNode): boolean => node['nullable'] === true;
const notNullable = (type: 'set' | 'map'): Constraint =>
  forbiddenIf('nullable', `cannot be nullable when x-kubernetes-list-type is ${type}`, isNullable);

const setItemChecks: readonly Constraint[] = [notNullable('set')];
const arraySetItemChecks: readonly Constraint[] = [
  ...setItemChecks,
  invalidIf(
    listType,
    mustBeAtomicMessage,
    (node) => node.type === 'array' && (node[listType] ?? 'atomic') !== 'atomic',
  ),
  // kube-apiserver quotes the list type here, not the map type.
  (node, path) =>
    node.type === 'object' && node['x-kubernetes-map-type'] !== 'atomic'
      ? invalid(`${path}.x-kubernetes-map-type`, node[listType], mustBeAtomicMessage)
      : undefined,
];

const mapItemChecks: readonly Constraint[] = [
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
const mapListChecks: readonly Constraint[] = [
  invalidIf(listKeys, 'entries must all be names of item properties', (list) => {
    const properties = list.items?.properties ?? {};
    return keysOf(list).some((key) => !Object.hasOwn(properties, key));
  }),
  invalidIf(
    listKeys,
    'must not contain duplicate entries',
    (list) => new Set(keysOf(list)).size < keysOf(list).length,
  ),
];

const keyChecks: readonly Constraint[] = [
  // kube-apiserver quotes the type of the items here.
  ({ type }, path) =>
    type === 'array' || type === 'object'
      ? invalid(
          `${path}.type`,
          'object',
          `must be a scalar type if parent array's x-kubernetes-list-type is map`,
        )
      : undefined,
  forbiddenIf(
    'nullable',
    'this property is in x-kubernetes-list-map-keys, so it cannot be nullable',
    isNullable,
  ),
];
const optionalKeyChecks: readonly Constraint[] = [
  ...keyChecks,
  requiredIf(
    'default',
    'this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property',
    (node) => (node.default ?? null) === null,
  ),
];

export function* listItemErrors(list: SchemaNode, path: string): Generator<FieldError> {
  const { items } = list;
  if (items === undefined || Array.isArray(items)) return;
  const itemPath = `${path}.items`;
  const setChecks = list.type === 'array' ? arraySetItemChecks : setItemChecks;
  if (list[listType] === 'set') yield* checkConstraints(setChecks, items, itemPath);
  if (list[listType] !== 'map') return;
  yield* checkConstraints(mapItemChecks, items, itemPath);
  if (items.type === 'object') yield* checkConstraints(mapListChecks, list, path);
  const required = new Set(items.required);
  for (const key of new Set(keysOf(list))) {
    const property = ownValue(items.properties ?? {}, key);
    if (property === undefined) continue;
    const constraints = required.has(key) ? keyChecks : optionalKeyChecks;
    yield* checkConstraints(constraints, property, propertyPath(itemPath, key));
  }
}
