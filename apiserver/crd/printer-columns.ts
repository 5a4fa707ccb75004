// Columns of a custom resource's table: NAME, then what the definition asks for, else AGE. A value of another type
// than its column's prints nothing. Source of the rules: apiextensions' tableconvertor.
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

/** Characters of a printed value that count as one step. */
const charactersPerStep = 8;

/** `rows`: all columns of a row share what may be looked at. */
function columnOf(
  { name, type, format, description, priority, jsonPath }: CustomColumn,
  rows: WeakMap<JsonObject, PathSteps>,
): Column {
  const path = pathOf(jsonPath);
  const show = shows[type] ?? shows['string'];
  return {
    name,
    type: type as Column['type'], // as: validated when the definition was stored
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

/** A path that cannot be read shows nothing; upstream drops the column's values the same way. */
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

/** Value of a selectable field as selectors compare it; '' when absent. `path` is simple: `.spec.host`. */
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
