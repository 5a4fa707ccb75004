// Helpers for Table output (`kubectl get`): column constructors, field readers that tolerate unset
// fields, and formatters shared by many kinds. Cell formats follow kube-apiserver's printers.
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import type { Cell, Column } from '../resource.ts';
import { getObjects, getInt, getStrings, valueAt } from '../../apimachinery/field-accessors.ts';
import { ageOf } from './duration.ts';

/** Formats the string, number or boolean at the path. Returns '' for anything else. */
export function scalarAt(object: JsonObject | undefined, ...path: readonly string[]): string {
  const value = valueAt(object, path);
  if (typeof value === 'string') return value;
  return typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean'
    ? String(value)
    : '';
}

export const scalarOr = (
  fallback: string,
  object: JsonObject,
  ...path: readonly string[]
): string => scalarAt(object, ...path) || fallback;

export function objectAt(object: JsonObject | undefined, ...path: readonly string[]): JsonObject {
  const value = valueAt(object, path);
  return isJsonObject(value) ? value : {};
}

export function findCondition(object: JsonObject, type: string): JsonObject | undefined {
  return getObjects(object, 'status', 'conditions').find((item) => scalarAt(item, 'type') === type);
}

/** The metadata that the cells Name and Age need. */
export const tableMetadata = { name: 'value', creationTimestamp: 'value' } as const;

const ageCell = (object: JsonObject): Cell =>
  ageOf(scalarAt(object, 'metadata', 'creationTimestamp'));

/** Formats a LabelSelector with its requirements sorted by key: `app=web,!old,tier in (a,b)`. */
export function formatLabelSelector(selector: JsonObject): string {
  const requirements: [key: string, text: string][] = [];
  const labels = objectAt(selector, 'matchLabels');
  for (const key of Object.keys(labels))
    requirements.push([key, `${key}=${scalarAt(labels, key)}`]);
  for (const expression of getObjects(selector, 'matchExpressions')) {
    const key = scalarAt(expression, 'key');
    const values = getStrings(expression, 'values').toSorted().join(',');
    const operator = scalarAt(expression, 'operator');
    if (operator === 'In') requirements.push([key, `${key} in (${values})`]);
    else if (operator === 'NotIn') requirements.push([key, `${key} notin (${values})`]);
    else if (operator === 'Exists') requirements.push([key, key]);
    else requirements.push([key, `!${key}`]);
  }
  requirements.sort(([a], [b]) => compareAscending(a, b));
  return requirements.map(([, text]) => text).join(',');
}

/**
 * Joins at most `max` items and appends ` + N more...`. Pass the total as `count` if `items` is
 * already truncated.
 */
export function joinTruncated(
  items: readonly string[],
  max: number,
  whenEmpty: string,
  count = items.length,
): string {
  if (count === 0) return whenEmpty;
  const joined = items.slice(0, max).join(',');
  return count > max ? `${joined} + ${count - max} more...` : joined;
}

/** Returns a cell that shows the scalar at a path such as `status.phase`. */
export function stringCell(path: string, whenEmpty = ''): (object: JsonObject) => string {
  const names = path.split('.');
  return (object) => scalarOr(whenEmpty, object, ...names);
}

/** Returns a cell that shows the number at a path, or 0 if it is unset. */
export function numberCell(path: string): (object: JsonObject) => number {
  const names = path.split('.');
  return (object) => Number(valueAt(object, names) ?? 0);
}

/** Returns a cell that shows the size of the list or map at a path. */
export function countCell(path: string): (object: JsonObject) => number {
  const names = path.split('.');
  return (object) => {
    const value = valueAt(object, names);
    return typeof value === 'object' && value !== null ? Object.keys(value).length : 0;
  };
}

/** Returns a cell that shows the labels at a path as `a=1,b=2`, sorted by key. */
export function labelsCell(path: string): (object: JsonObject) => string {
  const names = path.split('.');
  return (object) => {
    const labels = objectAt(object, ...names);
    const keys = Object.keys(labels).sort();
    return keys.map((key) => `${key}=${scalarAt(labels, key)}`).join(',') || '<none>';
  };
}

export function selectorCell(path: string, whenEmpty = '<none>'): (object: JsonObject) => string {
  const names = path.split('.');
  return (object) => formatLabelSelector(objectAt(object, ...names)) || whenEmpty;
}

/** Returns a cell that joins two fields of the object at a path, such as `namespace/name`. */
export function pairCell(
  path: string,
  [first, second]: readonly [string, string],
  whenAbsent = '/',
): (object: JsonObject) => string {
  const names = path.split('.');
  return (object) =>
    (valueAt(object, names) ?? null) !== null
      ? `${scalarAt(object, ...names, first)}/${scalarAt(object, ...names, second)}`
      : whenAbsent;
}

export const formatBool = (value: Json | undefined): string =>
  value === true ? 'True' : value === false ? 'False' : '<unset>';

type CellReader = Column['cell'];

interface ColumnOptions {
  readonly type?: Column['type'];
  readonly format?: string;
  readonly wide?: boolean;
}

/** `cell` is a function or the path of a string field. */
export function column(
  name: string,
  description: string,
  cell: CellReader | string,
  options: ColumnOptions = {},
): Column {
  const { type = 'string', format = '', wide = false } = options;
  const read = typeof cell === 'string' ? stringCell(cell) : cell;
  return { name, type, format, description, priority: wide ? 1 : 0, cell: read };
}

/** `cell` is a function or the path of a numeric field. */
export const integerColumn = (
  name: string,
  description: string,
  cell: CellReader | string,
): Column =>
  column(name, description, typeof cell === 'string' ? numberCell(cell) : cell, {
    type: 'integer',
  });

/** Creates a column that is shown only with `-o wide`. */
export const wideColumn = (name: string, description: string, cell: CellReader | string): Column =>
  column(name, description, cell, { wide: true });

export const nameColumn: Column = column(
  'Name',
  'Name of the object, unique among its kind in its namespace.',
  'metadata.name',
  { format: 'name' },
);

/** Returns a Name column that appends `(default)` if one of the annotations is 'true'. */
export const classNameColumn = (...annotations: readonly string[]): Column => ({
  ...nameColumn,
  cell: (item) => {
    const values = objectAt(item, 'metadata', 'annotations');
    const isDefault = annotations.some((key) => scalarAt(values, key) === 'true');
    return `${scalarAt(item, 'metadata', 'name')}${isDefault ? ' (default)' : ''}`;
  },
});

export const ageColumn: Column = column('Age', 'Time since the object was created.', ageCell);

/** Adds the Name and Age columns. Age follows the default columns and precedes the wide ones. */
export const withNameAndAge = (...columns: readonly Column[]): readonly Column[] => [
  nameColumn,
  ...columns.filter(({ priority }) => priority === 0),
  ageColumn,
  ...columns.filter(({ priority }) => priority > 0),
];

export const createdAtColumn: Column = column(
  'Created At',
  'When the object was created.',
  'metadata.creationTimestamp',
  { type: 'date' },
);

/** Columns for kinds that define none, such as Role and LimitRange. */
export const defaultColumns: readonly Column[] = [nameColumn, createdAtColumn];

/** Returns a workload's `-o wide` columns: Containers, Images and, if provided, Selector. */
export function podTemplateColumns(
  path: readonly [string, ...string[]],
  selector?: (object: JsonObject) => string,
): Column[] {
  const containerCell =
    (field: string) =>
    (object: JsonObject): string =>
      getObjects(object, ...path, 'spec', 'containers')
        .map((container) => scalarAt(container, field))
        .join(',');
  const columns = [
    wideColumn('Containers', 'Names of the containers in the pod template.', containerCell('name')),
    wideColumn('Images', 'Images of the containers in the pod template.', containerCell('image')),
  ];
  if (selector !== undefined)
    columns.push(wideColumn('Selector', 'Label selector for the pods.', selector));
  return columns;
}

export const readyReplicasCell = (item: JsonObject): string =>
  `${getInt(item, 'status', 'readyReplicas')}/${getInt(item, 'spec', 'replicas')}`;

export const replicaColumns: readonly Column[] = withNameAndAge(
  integerColumn('Desired', 'Desired number of replicas.', 'spec.replicas'),
  integerColumn('Current', 'Current number of replicas.', 'status.replicas'),
  integerColumn('Ready', 'Replicas that are ready.', 'status.readyReplicas'),
);

/** Wide columns for workloads that have `spec.template` and a LabelSelector in `spec.selector`. */
export const workloadWideColumns = podTemplateColumns(
  ['spec', 'template'],
  selectorCell('spec.selector'),
);

export const scaleColumns: readonly Column[] = [
  { ...nameColumn, format: '' },
  integerColumn('Desired', 'Desired number of replicas.', 'spec.replicas'),
  integerColumn('Available', 'Current number of replicas.', 'status.replicas'),
  ageColumn,
];
