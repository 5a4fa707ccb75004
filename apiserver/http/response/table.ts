// Server-side printing: converts an object, a list or a watch event to a meta.k8s.io Table. Rows
// are built from the entries' serialized JSON, which is embedded unchanged for
// `includeObject=Object`.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { badRequest } from '../../apimachinery/api-error.ts';
import { getOptionalString } from '../../apimachinery/field-accessors.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { createMemberReader } from '../../apimachinery/json/member-reader.ts';
import { scaleColumns } from '../../kinds/columns/cells.ts';
import { cellValueAt } from '../../kinds/columns/duration.ts';
import type { Column, Resource } from '../../kinds/resource.ts';
import type {
  ListedEntry,
  ListPage,
  WatchFrameEvent,
} from '../../storage/cache/watch-cache-types.ts';
import { ChunkBuilder } from './chunk-builder.ts';
import { listMetadata, throwReadError, writeItems, type ListParts } from './list-body.ts';
import { writePartialMetadata } from './partial-metadata.ts';
import { getRow, parseForCells, readRow, type Row } from './table-rows.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

export type IncludeObject = 'None' | 'Metadata' | 'Object';

export interface TableOptions {
  readonly version: 'v1' | 'v1beta1';
  readonly includeObject: IncludeObject;
  /** The current time, for the Age column. */
  readonly nowMs: number;
  readonly memory: Memory;
  /** The `scale` subresource has its own columns. */
  readonly subresource?: string | undefined;
}

export function parseIncludeObject(value: string | null): IncludeObject {
  if (value === null || value === '' || value === 'Metadata') return 'Metadata';
  if (value === 'None' || value === 'Object') return value;
  throw badRequest(`unrecognized includeObject value: ${JSON.stringify(value)}`);
}

export const tableOfObject = (
  resource: Resource,
  entry: ListedEntry,
  options: TableOptions,
): Uint8Array => encodeUtf8(objectTable(resource, entry, options, true));

/**
 * The maximum input parsed per event-loop iteration, however short the rows are. Each row also
 * counts as `rowOverheadBytes`.
 */
const maxBytesPerIteration = 1024 * 1024;
const rowOverheadBytes = 10 * 1024;
const noBytes = new Uint8Array(0);

/**
 * Generates a Table lazily. Ten thousand Pods take a quarter of a second, which must not block
 * other requests. An empty chunk only lets those run, because a write costs more than a few rows.
 */
export function* tableChunks(
  resource: Resource,
  page: ListPage,
  options: TableOptions,
  builder = new ChunkBuilder(),
): Generator<Uint8Array> {
  const columns = columnsFor(resource, options);
  const metadata = stringifyJson(listMetadata(page));
  builder.text(`${tablePrefix(metadata, definitionsOf(columns), options)}[`);
  let isFirst = true;
  let bytesRead = 0;
  for (const entry of inRowOrder(resource, page.entries)) {
    if (!isFirst) builder.text(',');
    isFirst = false;
    writeRow(builder, { resource, columns, options }, entry);
    bytesRead += entry.bytes.length + rowOverheadBytes;
    if (!builder.isFull && bytesRead < maxBytesPerIteration) continue;
    bytesRead = 0;
    yield builder.isFull ? builder.take() : noBytes;
  }
  builder.text(']}\n');
  yield builder.take();
}

export function tableParts(resource: Resource, page: ListPage, options: TableOptions): ListParts {
  const context = { resource, columns: columnsFor(resource, options), options };
  return {
    emptyList: Buffer.concat([...tableChunks(resource, { ...page, entries: [] }, options)]),
    key: 'rows',
    items: writeItems(inRowOrder(resource, page.entries), (builder, entry) => {
      writeRow(builder, context, entry);
    }),
  };
}

/**
 * Sorts rows by the resource's custom order, which requires parsing every object. A page that is
 * too large for one event-loop iteration stays in name order.
 */
function inRowOrder(resource: Resource, entries: readonly ListedEntry[]): readonly ListedEntry[] {
  const { rowOrder } = resource;
  if (rowOrder === undefined) return entries;
  const size = entries.reduce((sum, { bytes }) => sum + bytes.length, 0);
  if (size > maxBytesPerIteration) return entries;
  const sortKeyOf = (entry: ListedEntry): number => rowOrder(parseForCells(resource, entry.bytes));
  return entries
    .map((entry) => ({ entry, sortKey: sortKeyOf(entry) }))
    .sort((a, b) => a.sortKey - b.sortKey)
    .map(({ entry }) => entry);
}

interface RowContext {
  readonly resource: Resource;
  readonly columns: readonly Column[];
  readonly options: TableOptions;
}

/** Writes a row, embedding the object's bytes without serializing them again. */
function writeRow(builder: ChunkBuilder, rowContext: RowContext, entry: ListedEntry): void {
  const { resource, columns, options } = rowContext;
  const { includeObject, version } = options;
  const { bytes } = entry;
  let row: Row;
  try {
    row = getRow(resource, columns, bytes, options.memory);
  } catch (error) {
    throwReadError(entry, error);
  }
  builder.text(`${rowPrefix(row, options)},"object":`);
  switch (includeObject) {
    case 'None':
      builder.text('null}');
      return;
    case 'Object':
      builder.bytes(bytes);
      builder.text('}');
      return;
    case 'Metadata':
      writePartialMetadata(builder, bytes.subarray(...row.metadata), version);
      builder.text('}');
  }
}

/**
 * Returns the complete line for a watch event. Only the first event of a stream carries the column
 * definitions. The line is cached on the event and shared by watchers with the same options.
 */
export function tableOfEvent(
  resource: Resource,
  event: WatchFrameEvent,
  options: TableOptions,
  isFirst: boolean,
): Uint8Array {
  const cacheKey = `table/${options.version}/${options.includeObject}/${isFirst ? 'columns' : ''}`;
  const cached = event.frames.get(cacheKey);
  if (cached !== undefined) return cached;
  // An ERROR event carries a Status, which is sent unconverted.
  const body =
    event.type === 'ERROR'
      ? decodeUtf8(event.object.bytes)
      : objectTable(resource, event.object, options, isFirst);
  const frame = encodeUtf8(`{"type":"${event.type}","object":${body}}\n`);
  event.frames.set(cacheKey, frame);
  return frame;
}

const readResourceVersion = createMemberReader({ metadata: { resourceVersion: 'value' } });

function objectTable(
  resource: Resource,
  entry: ListedEntry,
  options: TableOptions,
  withColumns: boolean,
): string {
  const { bytes } = entry;
  const object = readResourceVersion(bytes);
  const metadata = { resourceVersion: getOptionalString(object, 'metadata', 'resourceVersion') };
  const columns = columnsFor(resource, options);
  const row = readRow(resource, columns, bytes);
  const rowJson = `${rowPrefix(row, options)},"object":${rowObject(bytes, row, options)}}`;
  const definitions = withColumns ? definitionsOf(columns) : 'null';
  return `${tablePrefix(JSON.stringify(metadata), definitions, options)}[${rowJson}]}`;
}

/** Returns the JSON of a Table up to the value of `rows`. */
const tablePrefix = (metadata: string, definitions: string, { version }: TableOptions): string =>
  `{"kind":"Table","apiVersion":"meta.k8s.io/${version}","metadata":${metadata},` +
  `"columnDefinitions":${definitions},"rows":`;

const columnsFor = (resource: Resource, { subresource }: TableOptions): readonly Column[] =>
  subresource === 'scale' ? scaleColumns : resource.columns;

const definitionsOf = (columns: readonly Column[]): string =>
  JSON.stringify(
    columns.map(({ name, type, format, description, priority }) => ({
      name,
      type,
      format,
      description,
      priority,
    })),
  );

/** Returns the JSON of a row up to its `object` field. */
function rowPrefix({ cells, conditions }: Row, { nowMs }: TableOptions): string {
  const values = cells.map((cell) => (cell === undefined ? '<none>' : cellValueAt(cell, nowMs)));
  const conditionsJson =
    conditions === undefined ? '' : `,"conditions":${JSON.stringify(conditions)}`;
  return `{"cells":${stringifyJson(values)}${conditionsJson}`;
}

function rowObject(
  bytes: Uint8Array,
  { metadata }: Row,
  { includeObject, version }: TableOptions,
): string {
  if (includeObject === 'Object') return decodeUtf8(bytes);
  if (includeObject === 'None') return 'null';
  const json = decodeUtf8(bytes.subarray(...metadata));
  return `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/${version}","metadata":${json}}`;
}
