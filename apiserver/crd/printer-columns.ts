// Builds the Table columns of a custom resource: NAME, followed by the CRD's
// additionalPrinterColumns or, if it has none, AGE. A value that does not match its column's type
// is left empty. Follows the tableconvertor package of apiextensions-apiserver.
import { type Json, type JsonObject, isJsonNumber } from '../apimachinery/kube-object.ts';
import { parseTime } from '../apimachinery/time.ts';
import { nameColumn } from '../kinds/columns/cells.ts';
import { ageOf } from '../kinds/columns/duration.ts';
import type { Cell, Column } from '../kinds/resource.ts';
import type { CrdPrinterColumn } from './crd.ts';
import {
  formatResult,
  JsonPathError,
  parseJsonPath,
  JsonPathBudget,
  type JsonPath,
} from './json-path.ts';

const ageColumn: CrdPrinterColumn = {
  name: 'Age',
  type: 'date',
  format: '',
  description: 'Time since the object was created.',
  priority: 0,
  jsonPath: '.metadata.creationTimestamp',
};

export function buildPrinterColumns(printerColumns: readonly CrdPrinterColumn[]): Column[] {
  const columns = printerColumns.length === 0 ? [ageColumn] : printerColumns;
  const budgets = new WeakMap<JsonObject, JsonPathBudget>();
  const built = [nameColumn];
  for (const column of columns) {
    const path = tryParse(column.jsonPath);
    // As in kube-apiserver, the table ends before the first column whose path is invalid.
    if (path === undefined) break;
    built.push(buildColumn(column, path, budgets));
  }
  return built;
}

/** The number of printed characters that count as one JSONPath step. */
const charactersPerStep = 8;

/** Builds one column. All columns of a table row share one step budget in `budgets`. */
function buildColumn(
  { name, type, format, description, priority, jsonPath }: CrdPrinterColumn,
  path: JsonPath,
  budgets: WeakMap<JsonObject, JsonPathBudget>,
): Column {
  const formatCell = cellFormatters[type] ?? cellFormatters['string'];
  return {
    name,
    type: type as Column['type'], // Safe because the type was validated when the CRD was stored.
    format,
    description:
      description || `Custom resource definition column (in JSONPath format): ${jsonPath}`,
    priority,
    cell: (object) => {
      const budget = budgets.get(object) ?? new JsonPathBudget();
      budgets.set(object, budget);
      const value = firstMatch(path, object, budget);
      const formatted = value === undefined ? null : (formatCell?.(value) ?? null);
      if (typeof formatted === 'string')
        budget.remaining -= Math.trunc(formatted.length / charactersPerStep);
      return formatted;
    },
  };
}

function tryParse(text: string): JsonPath | undefined {
  try {
    return parseJsonPath(text);
  } catch (error) {
    if (error instanceof JsonPathError) return undefined;
    throw error;
  }
}

/** A path that does not fit the object matches nothing. */
function firstMatch(path: JsonPath, object: Json, budget?: JsonPathBudget): Json | undefined {
  try {
    return path(object, budget)[0];
  } catch (error) {
    if (error instanceof JsonPathError) return undefined;
    throw error;
  }
}

type CellFormatter = (value: Json) => Cell;

const cellFormatters: Readonly<Record<string, CellFormatter>> = {
  integer: (value) => {
    if (typeof value === 'bigint') return value;
    return typeof value === 'number' ? Math.trunc(value) : null;
  },
  number: (value) => (isJsonNumber(value) ? Number(value) : null),
  boolean: (value) => (typeof value === 'boolean' ? value : null),
  string: (value) => (value === null ? '<no value>' : formatResult(value)),
  date: (value) => {
    if (typeof value !== 'string') return null;
    return parseTime(value) === undefined ? '<invalid>' : ageOf(value);
  },
};

/**
 * Returns a getter for a selectable field, as the string that field selectors compare. An absent
 * field is ''. `path` is a simple path such as `.spec.host`.
 */
export function selectableFieldGetter(path: string): (object: JsonObject) => string {
  const read = tryParse(path);
  return (object) => {
    const value = read && firstMatch(read, object);
    const isScalar = typeof value === 'string' || typeof value === 'boolean' || isJsonNumber(value);
    return isScalar ? String(value) : '';
  };
}
