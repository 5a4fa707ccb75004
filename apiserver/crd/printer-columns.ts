// Builds the Table columns of a custom resource: NAME, followed by the CRD's
// additionalPrinterColumns or, if it has none, AGE. A value that does not match its column's type
// is left empty. Follows the tableconvertor package of apiextensions-apiserver.
import { stringifyJson } from '../apimachinery/json/json.js';
import type { Json, JsonObject } from '../apimachinery/kube-object.js';
import { parseTime } from '../apimachinery/time.js';
import { nameColumn } from '../kinds/columns/cells.js';
import { since } from '../kinds/columns/duration.js';
import type { Column } from '../kinds/resource.js';
import type { CustomColumn } from './crd.js';
import { JsonPathError, parseJsonPath, PathSteps, type JsonPath } from './json-path.js';

const age: CustomColumn = {
  name: 'Age',
  type: 'date',
  format: '',
  description: 'Time since the object was created.',
  priority: 0,
  jsonPath: '.metadata.creationTimestamp',
};

export function customColumns(asked: readonly CustomColumn[]): Column[] {
  const columns = asked.length === 0 ? [age] : asked;
  const rows = new WeakMap<JsonObject, PathSteps>();
  return [nameColumn, ...columns.map((column) => columnOf(column, rows))];
}

/** The number of printed characters that count as one JSONPath step. */
const charactersPerStep = 8;

/** Builds one column. All columns of a table row share one step budget in `budgets`. */
function columnOf(
  { name, type, format, description, priority, jsonPath }: CustomColumn,
  rows: WeakMap<JsonObject, PathSteps>,
): Column {
  const path = pathOf(jsonPath);
  const show = shows[type] ?? shows['string'];
  return {
    name,
    type: type as Column['type'], // Safe because the type was validated when the CRD was stored.
    format,
    description:
      description === ''
        ? `Custom resource definition column (in JSONPath format): ${jsonPath}`
        : description,
    priority,
    cell: (object, nowMs) => {
      const steps = rows.get(object) ?? new PathSteps();
      rows.set(object, steps);
      const [value] = path(object, steps);
      const shown = value === undefined || value === null ? null : (show?.(value, nowMs) ?? null);
      if (typeof shown === 'string') steps.left -= Math.trunc(shown.length / charactersPerStep);
      return shown;
    },
  };
}

/** Parses a JSONPath. An invalid path matches nothing, as in kube-apiserver. */
function pathOf(text: string): JsonPath {
  try {
    return parseJsonPath(text);
  } catch (error) {
    if (error instanceof JsonPathError) return () => [];
    throw error;
  }
}

type Show = (value: Json, nowMs: number) => string | number | boolean | null;

const shows: Readonly<Record<string, Show>> = {
  integer: (value) => (isNumber(value) ? Math.trunc(Number(value)) : null),
  number: (value) => (isNumber(value) ? Number(value) : null),
  boolean: (value) => (typeof value === 'boolean' ? value : null),
  string: (value) => (typeof value === 'string' ? value : stringifyJson(value)),
  date: (value, nowMs) => {
    if (typeof value !== 'string') return null;
    return parseTime(value) === undefined ? '<invalid>' : since(value, nowMs);
  },
};

const isNumber = (value: Json): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

/**
 * Returns a getter for a selectable field, as the string that field selectors compare. An absent
 * field is ''. `path` is a simple path such as `.spec.host`.
 */
export function selectableField(path: string): (object: JsonObject) => string {
  const read = pathOf(path);
  return (object) => {
    const [value] = read(object);
    return typeof value === 'string' ||
      typeof value === 'boolean' ||
      (value !== undefined && isNumber(value))
      ? String(value)
      : '';
  };
}
