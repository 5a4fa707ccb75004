// Reads the row of a Table from an object's serialized JSON. Reading it takes several times as long
// as sending it, so the rows of lists are kept while their entries are alive.
import { copyString } from '../../apimachinery/json/util.ts';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import {
  metadataSpans,
  textWithoutManagedFields,
  type Span,
} from '../../apimachinery/json/metadata-offsets.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import type { Cell, Column, Resource } from '../../kinds/resource.ts';
import { Reclaimable, type Memory } from '../../../runtime/memory/memory.ts';

export interface Row {
  /** An update of a CRD can change the columns without changing an entry. */
  readonly columns: readonly Column[];
  readonly cells: readonly Cell[];
  readonly conditions: readonly Json[] | undefined;
  /** The position of the metadata in the object's JSON. */
  readonly metadata: Span;
}

/** A row with more text is not kept, because each column of a CRD can show the whole object. */
const maxKeptCharacters = 2048;

/** Keyed by the identity of an entry's JSON, which is immutable. */
const keptRows = new Reclaimable(() => new WeakMap<Uint8Array, Row>());

/** Like `readRow`, for an entry that is likely to be listed again. */
export function getRow(
  resource: Resource,
  columns: readonly Column[],
  json: Uint8Array,
  memory: Memory,
): Row {
  const kept = keptRows.peek(memory)?.get(json);
  if (kept?.columns === columns) return kept;
  const row = readRow(resource, columns, json);
  if (!memory.isAtLeast('short') && countCharacters(row) <= maxKeptCharacters)
    keptRows.getOrCreate(memory).set(json, { ...row, cells: row.cells.map(copyCell) });
  return row;
}

/** A parsed string can be a slice that keeps the object's whole text in memory. */
const copyCell = (cell: Cell): Cell => (typeof cell === 'string' ? copyString(cell) : cell);

const countCharacters = ({ cells }: Row): number =>
  cells.reduce((sum: number, cell) => sum + (typeof cell === 'string' ? cell.length : 0), 0);

export function readRow(resource: Resource, columns: readonly Column[], json: Uint8Array): Row {
  const spans = metadataSpans(json);
  const object = parseForCells(resource, json, spans);
  return {
    columns,
    cells: columns.map(({ cell }) => cell(object)),
    conditions: resource.rowConditions?.(object),
    metadata: spans.metadata,
  };
}

/**
 * Parses an object for its cells. Built-in columns never show managedFields, so those are skipped,
 * but CRD columns may show any field.
 */
export function parseForCells(
  { readColumnMembers, isCustom }: Resource,
  json: Uint8Array,
  spans = metadataSpans(json),
): JsonObject {
  if (readColumnMembers !== undefined) return readColumnMembers(json);
  const text = isCustom === true ? decodeUtf8(json) : textWithoutManagedFields(json, spans);
  const value = parseTrustedJson(text);
  return isJsonObject(value) ? value : {};
}
