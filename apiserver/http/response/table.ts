// Server-side printing: converts an object, a list or a watch event to a meta.k8s.io Table. Rows
// are built from the entries' serialized JSON, which is embedded unchanged for
// `includeObject=Object`.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/utf8.js';
import { badRequest } from '../../apimachinery/api-error.js';
import { getOptionalString } from '../../apimachinery/field-accessors.js';
import { parseTrustedJson, stringifyJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import {
  metadataSpans,
  textWithoutManagedFields,
  type MetadataSpans,
} from '../../apimachinery/json/metadata-offsets.js';
import { scaleColumns } from '../../kinds/columns/cells.js';
import type { Column, Resource } from '../../kinds/resource.js';
import type {
  ListedEntry,
  ListPage,
  WatchFrameEvent,
} from '../../storage/cache/watch-cache-types.js';
import { ChunkBuilder } from './chunk-builder.js';
import { listMetadata, writeItems, type ListParts } from './list-body.js';
import { writePartialMetadata } from './partial-metadata.js';

export type IncludeObject = 'None' | 'Metadata' | 'Object';

export interface TableOptions {
  readonly version: 'v1' | 'v1beta1';
  readonly includeObject: IncludeObject;
  /** The current time, for the Age column. */
  readonly nowMs: number;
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
 * The maximum input parsed per chunk, however short the rows are. Each row also counts as
 * `rowOverheadBytes`.
 */
const maxBytesPerChunk = 1024 * 1024;
const rowOverheadBytes = 10 * 1024;

/**
 * Generates a Table lazily. Ten thousand Pods take a quarter of a second, which must not block
 * other requests.
 */
export function* tableChunks(
  resource: Resource,
  page: ListPage,
  options: TableOptions,
): Generator<Uint8Array> {
  const columns = columnsFor(resource, options);
  const builder = new ChunkBuilder();
  const metadata = stringifyJson(listMetadata(page));
  builder.text(`${tablePrefix(metadata, definitionsOf(columns), options)}[`);
  let isFirst = true;
  let bytesRead = 0;
  for (const entry of inRowOrder(resource, page.entries)) {
    if (!isFirst) builder.text(',');
    isFirst = false;
    writeRow(builder, { resource, columns, options }, entry);
    bytesRead += entry.bytes.length + rowOverheadBytes;
    if (!builder.isFull && bytesRead < maxBytesPerChunk) continue;
    bytesRead = 0;
    yield builder.take();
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
  if (size > maxBytesPerChunk) return entries;
  const sortKeyOf = (entry: ListedEntry): number =>
    rowOrder(parseForCells(resource, entry, metadataSpans(entry.bytes)));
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
  const { includeObject, version } = rowContext.options;
  const { bytes } = entry;
  const spans = metadataSpans(bytes);
  builder.text(
    `${rowPrefix(rowContext, parseForCells(rowContext.resource, entry, spans))},"object":`,
  );
  switch (includeObject) {
    case 'None':
      builder.text('null}');
      return;
    case 'Object':
      builder.bytes(bytes);
      builder.text('}');
      return;
    case 'Metadata':
      writePartialMetadata(builder, bytes.subarray(...spans.metadata), version);
      builder.text('}');
  }
}

/**
 * Parses an object for its cells. Built-in columns never show managedFields, so those are skipped,
 * but CRD columns may show any field.
 */
function parseForCells(resource: Resource, entry: ListedEntry, spans: MetadataSpans): JsonObject {
  const { bytes } = entry;
  return parseEntry(
    resource.isCustom === true ? decodeUtf8(bytes) : textWithoutManagedFields(bytes, spans),
  );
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

function objectTable(
  resource: Resource,
  entry: ListedEntry,
  options: TableOptions,
  withColumns: boolean,
): string {
  const { bytes } = entry;
  const spans = metadataSpans(bytes);
  const object = parseForCells(resource, entry, spans);
  const metadata = { resourceVersion: getOptionalString(object, 'metadata', 'resourceVersion') };
  const columns = columnsFor(resource, options);
  const row = `${rowPrefix({ resource, columns, options }, object)},"object":${rowObject(bytes, spans, options)}}`;
  const definitions = withColumns ? definitionsOf(columns) : 'null';
  return `${tablePrefix(JSON.stringify(metadata), definitions, options)}[${row}]}`;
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
function rowPrefix({ resource, columns, options }: RowContext, object: JsonObject): string {
  const cells = columns.map((column) => {
    const cell = column.cell(object, options.nowMs);
    return cell === undefined ? '<none>' : cell;
  });
  const conditions = resource.rowConditions?.(object);
  const conditionsJson =
    conditions === undefined ? '' : `,"conditions":${JSON.stringify(conditions)}`;
  return `{"cells":${stringifyJson(cells)}${conditionsJson}`;
}

function rowObject(
  bytes: Uint8Array,
  { metadata }: MetadataSpans,
  { includeObject, version }: TableOptions,
): string {
  if (includeObject === 'Object') return decodeUtf8(bytes);
  if (includeObject === 'None') return 'null';
  const json = decodeUtf8(bytes.subarray(...metadata));
  return `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/${version}","metadata":${json}}`;
}

function parseEntry(json: string): JsonObject {
  const value = parseTrustedJson(json);
  return isJsonObject(value) ? value : {};
}
