// Builds a list response by concatenating the serialized entries into socket-sized chunks. Joining
// 5,000 objects of 2 KB takes 6.5 ms, while serializing them again takes 84 ms.
import assert from 'node:assert/strict';
import { yieldBeforeRead } from '../../../runtime/scheduler/yield.ts';
import { decodeUtf8, encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import {
  sparseBytesOf,
  type ListedEntry,
  type ListPage,
} from '../../storage/cache/watch-cache-types.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { apiVersionOf } from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { Resource } from '../../kinds/resource.ts';
import { ChunkBuilder } from './chunk-builder.ts';
import { comma, openBrace } from '../../apimachinery/json/char-codes.ts';

export interface ListTypeMeta {
  readonly kind: string;
  readonly apiVersion: string;
}

export interface ListLayout extends ListTypeMeta {
  /**
   * The offset of an item in its entry's bytes: the comma after kind and apiVersion, or the opening
   * brace.
   */
  readonly itemStart: number;
}

/**
 * Items of built-in kinds omit kind and apiVersion, as in Go's typed lists, and clients infer them
 * from the list. Custom resources keep both.
 */
export function getListLayout({ group, version, kind, listKind, isCustom }: Resource): ListLayout {
  const apiVersion = apiVersionOf(group, version);
  const prefix = `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)}`;
  return { kind: listKind, apiVersion, itemStart: isCustom === true ? 0 : prefix.length };
}

/**
 * The work between two clock checks. Bytes count too, because defaulting can make a small object
 * large.
 */
const entriesPerClockCheck = 100;
const bytesPerClockCheck = 64 * 1024;
/**
 * A write needs several iterations of the event loop, and waits for one slice of a list in each.
 * With slices of 8 ms, the heartbeats of 5,000 Nodes arrived faster than they were served.
 */
export const maxSliceMs = 2;
const chunkBytes = 128 * 1024;
const suffix = encodeUtf8(']}\n');

/** Lists up to this size are sent in one write. */
export const maxSingleWriteBytes = 64 * 1024;

export interface ListBody {
  readonly chunks: Iterable<Uint8Array>;
  /** The same chunks in one reused buffer. Each is valid only until the next is requested. */
  readonly reusedChunks: Iterable<Uint8Array>;
  readonly length: number;
}

export function listBody(layout: ListLayout, page: ListPage): ListBody {
  const prefix = encodeUtf8(listPrefix(layout, page));
  const { itemStart } = layout;
  const items = page.entries.map(({ bytes }) => bytes);
  let length = prefix.length + suffix.length + Math.max(0, items.length - 1);
  for (const item of items) length += item.length - itemStart;
  return {
    length,
    chunks: joinItems({ prefix, items, itemStart, length }),
    reusedChunks: joinItems({ prefix, items, itemStart, length }, true),
  };
}

/** Lazily builds a list in which `write` produces each item from its entry's bytes. */
export function* transformedListChunks(
  layout: ListTypeMeta,
  page: ListPage,
  write: (builder: ChunkBuilder, bytes: Uint8Array) => void,
  builder: ChunkBuilder,
): Generator<Uint8Array> {
  builder.text(listPrefix(layout, page));
  let isFirst = true;
  for (const entry of page.entries) {
    if (!isFirst) builder.text(',');
    isFirst = false;
    write(builder, entry.bytes);
    if (builder.isFull) yield builder.take();
  }
  builder.bytes(suffix);
  yield builder.take();
}

/** A list response in pieces, each of which is complete JSON. */
export interface ListParts {
  /** The response as it would be without any items. */
  readonly emptyList: Uint8Array;
  /** The field that holds the items. */
  readonly key: string;
  readonly items: Iterable<ListItem>;
}

export interface ListItem {
  readonly json: string;
  /** The size of the object that it was made from. A short row of a Table may have taken long. */
  readonly sourceBytes: number;
}

/** @param write Produces an item from its entry's bytes. */
export const transformedListParts = (
  layout: ListTypeMeta,
  page: ListPage,
  write: (builder: ChunkBuilder, bytes: Uint8Array) => void,
): ListParts => ({
  emptyList: Buffer.concat([encodeUtf8(listPrefix(layout, page)), suffix]),
  key: 'items',
  items: writeItems(page.entries, (builder, { bytes }) => {
    write(builder, bytes);
  }),
});

export const writeWholeItem =
  ({ itemStart }: ListLayout) =>
  (builder: ChunkBuilder, bytes: Uint8Array): void => {
    builder.text('{');
    builder.bytes(bytes.subarray(itemStart + 1));
  };

export const listParts = (layout: ListLayout, page: ListPage): ListParts =>
  transformedListParts(layout, page, writeWholeItem(layout));

export function* writeItems(
  entries: readonly ListedEntry[],
  write: (builder: ChunkBuilder, entry: ListedEntry) => void,
): Generator<ListItem> {
  const builder = new ChunkBuilder(true);
  for (const entry of entries) {
    write(builder, entry);
    yield { json: decodeUtf8(builder.take()), sourceBytes: entry.bytes.length };
  }
}

const listPrefix = ({ kind, apiVersion }: ListTypeMeta, page: ListPage): string =>
  `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},` +
  `"metadata":${stringifyJson(listMetadata(page))},"items":[`;

/** Returns a view of a page for a response that does not show zero values. */
export const toSparsePage = (page: ListPage): ListPage => ({
  ...page,
  entries: page.entries.map((entry) => new SparseEntry(entry)),
});

class SparseEntry implements ListedEntry {
  readonly #entry: ListedEntry;

  constructor(entry: ListedEntry) {
    this.#entry = entry;
  }

  get bytes(): Uint8Array {
    return sparseBytesOf(this.#entry);
  }

  parse(): unknown {
    return this.#entry.parse?.();
  }
}

/** Throws the error that names the storage key if the entry is unreadable, or else `error`. */
export function throwReadError(entry: ListedEntry, error: unknown): never {
  entry.parse?.();
  throw error;
}

/**
 * Serializes the entries of a page, yielding every few milliseconds. Entries are serialized on
 * first use, so the first list after many writes would otherwise block the event loop.
 */
export function serializeEntries({ entries }: ListPage, clock: Clock): Promise<void> | undefined {
  const steps = serializeSteps(entries, clock);
  return steps.next().done === true ? undefined : continueSerializing(steps);
}

async function continueSerializing(steps: Incremental<void>): Promise<void> {
  do await yieldBeforeRead();
  while (steps.next().done !== true);
}

function* serializeSteps(entries: ListPage['entries'], clock: Clock): Incremental<void> {
  let sinceMs = clock.monotonic();
  let [count, size] = [0, 0];
  for (const entry of entries) {
    // Reading `bytes` triggers the serialization. The result is never empty.
    const { length } = entry.bytes;
    assert(length !== 0);
    count += 1;
    size += length;
    if (count < entriesPerClockCheck && size < bytesPerClockCheck) continue;
    [count, size] = [0, 0];
    if (clock.monotonic() - sinceMs < maxSliceMs) continue;
    yield;
    sinceMs = clock.monotonic();
  }
}

export function listMetadata(page: ListPage): Record<string, string | number> {
  return {
    resourceVersion: String(page.revision),
    ...(page.continueToken === undefined ? {} : { continue: page.continueToken }),
    ...(page.remainingItemCount === undefined
      ? {}
      : { remainingItemCount: page.remainingItemCount }),
  };
}

interface ListContent {
  readonly prefix: Uint8Array;
  readonly items: readonly Uint8Array[];
  readonly itemStart: number;
  /** The length of the whole response. */
  readonly length: number;
}

function* joinItems(
  { prefix, items, itemStart, length }: ListContent,
  reuseBuffer = false,
): Generator<Uint8Array> {
  let chunk = Buffer.allocUnsafe(Math.min(length, chunkBytes));
  chunk.set(prefix);
  let used = prefix.length;
  const takeChunk = (): Uint8Array => {
    const taken = chunk.subarray(0, used);
    // Touching 35 MB of fresh memory costs more than copying into it.
    if (!reuseBuffer) chunk = Buffer.allocUnsafe(chunkBytes);
    used = 0;
    return taken;
  };
  for (const [index, bytes] of items.entries()) {
    // A view takes 100 bytes of heap, so those of a long list must not all exist at once.
    const item = bytes.subarray(itemStart);
    // A large item is sent from the cache, so that no client holds a copy of it.
    const isLarge = item.length >= chunkBytes;
    const copied = isLarge ? item.subarray(0, 1) : item;
    if (used + copied.length + 1 > chunkBytes) yield takeChunk();
    if (index > 0) chunk[used++] = comma;
    chunk.set(copied, used);
    chunk[used] = openBrace; // Replaces the leading comma of a trimmed item.
    used += copied.length;
    if (!isLarge) continue;
    yield takeChunk();
    yield item.subarray(1);
  }
  yield chunk.subarray(0, used);
  yield suffix;
}
