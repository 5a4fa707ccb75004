// `-o custom-columns=HEADER:PATH,...` builds a table from the fields of objects.
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import { formatResult, JsonPathError } from '../../apiserver/crd/json-path.ts';
import { sortedEntries } from '../../apiserver/patch/managed-fields/go-format.ts';
import { parseFieldPath } from './json-path-template.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import type { Table } from './table.ts';

export type CustomColumns = (objects: readonly Json[]) => Table;

/** @throws JsonPathError if a column is invalid. */
export function parseCustomColumns(spec: string): CustomColumns {
  const columns = spec.split(',').map((column) => {
    const [, name, path] = /^([^:]*):(.+)$/s.exec(column) ?? [];
    if (name === undefined || path === undefined)
      throw new JsonPathError(`expected HEADER:PATH, not ${JSON.stringify(column)}`);
    return { name, path: parseFieldPath(path) };
  });
  return (objects) => ({
    columnDefinitions: columns.map(({ name }) => ({ name, priority: 0 })),
    rows: objects.map((object) => ({ cells: columns.map(({ path }) => formatCell(path(object))) })),
  });
}

const formatCell = (values: readonly Json[]): string =>
  values.length === 0 ? '<none>' : printable(values.map(goText).join(','));

/** Formats a value as Go's `%v` does. */
function goText(value: Json): string {
  if (value === null) return '<nil>';
  if (Array.isArray(value)) return `[${value.map(goText).join(' ')}]`;
  if (!isJsonObject(value)) return formatResult(value);
  const entries = sortedEntries(value).map(([key, child]) => `${key}:${goText(child)}`);
  return `map[${entries.join(' ')}]`;
}
