// Writes a bbolt file sequentially from sorted entries, holding only a few pages in memory. Each
// tree is filled from the left, and a page is emitted when it is full, before its parent. The meta
// pages come first but depend on the totals, so there are two passes: planFile() counts pages and
// encodeFile() produces the bytes.
//
//   meta | meta | empty freelist | leaves and branches of each bucket | root bucket
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { BucketEntry } from '../backend/backend.ts';
import {
  bucketFlag,
  bucketHeaderBytes,
  elementBytes,
  encodeMetaPage,
  maxBboltKeyBytes,
  defaultPageBytes,
  pageFlag,
  pageHeaderBytes,
  writePageHeader,
} from './bbolt-format.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

export interface BucketSource {
  readonly name: string;
  /** Must yield the same entries, in ascending key order, on every call. */
  readonly entries: () => Iterable<BucketEntry>;
}

export interface FilePlan {
  readonly pageCount: number;
  readonly rootPage: number;
  readonly sizeBytes: number;
}

type Entry =
  | { readonly key: Uint8Array; readonly value: Uint8Array; readonly isBucket: boolean }
  | { readonly key: Uint8Array; readonly child: number };

/** A branch or leaf that occupies `span` consecutive pages. */
interface Page {
  readonly id: number;
  readonly isLeaf: boolean;
  readonly entries: readonly Entry[];
  readonly span: number;
}

const freelistPage = 2;
const firstPage = 3;
/**
 * The writer yields to the event loop after this many bytes. It counts bytes because a large value
 * occupies a single page of the same size.
 */
const bytesPerStep = 2 ** 20;

/** First pass: computes the file's layout and size. `buckets` must be sorted by name. */
export async function planFile(
  buckets: readonly BucketSource[],
  pageBytes = defaultPageBytes,
): Promise<FilePlan> {
  let last: Page | undefined;
  let stepBytes = 0;
  for (const page of buildPages(buckets, pageBytes)) {
    last = page;
    stepBytes += page.span * pageBytes;
    if (stepBytes < bytesPerStep) continue;
    stepBytes = 0;
    await yieldToEventLoop();
  }
  assert(last, 'the last page is the root bucket');
  const pageCount = last.id + last.span;
  return { pageCount, rootPage: last.id, sizeBytes: pageCount * pageBytes };
}

/** Second pass over the same entries: yields the file in chunks of about 1 MiB. */
export async function* encodeFile(
  buckets: readonly BucketSource[],
  plan: FilePlan,
  pageBytes = defaultPageBytes,
): AsyncGenerator<Uint8Array, undefined> {
  const { pageCount, rootPage } = plan;
  const metaPage = (id: number, transaction: number): Buffer =>
    encodeMetaPage(id, { pageBytes, rootPage, freelistPage, pageCount, transaction });
  const freelist = Buffer.alloc(pageBytes);
  writePageHeader(freelist, { id: freelistPage, flags: pageFlag.freelist, count: 0, overflow: 0 });
  // The next transaction has an odd ID and overwrites page 1, so that must be the older meta page.
  let chunk: Buffer[] = [metaPage(0, 2), metaPage(1, 1), freelist];
  let chunkBytes = 0;
  let last: Page | undefined;
  for (const page of buildPages(buckets, pageBytes)) {
    last = page;
    chunk.push(encodePage(page, pageBytes));
    chunkBytes += page.span * pageBytes;
    if (chunkBytes < bytesPerStep) continue;
    yield Buffer.concat(chunk);
    chunk = [];
    chunkBytes = 0;
    await yieldToEventLoop();
  }
  assert(
    last?.id === rootPage && last.id + last.span === pageCount,
    'both passes produce the same layout',
  );
  yield Buffer.concat(chunk);
  return undefined;
}

/**
 * Yields every page after the freelist in ID order. The last one is the root of the root bucket.
 * Closing the generator must close the bucket's iterator, whose cursor keeps a read transaction open.
 */
function* buildPages(
  buckets: readonly BucketSource[],
  pageBytes: number,
): Generator<Page, undefined> {
  const layout: Layout = { pageBytes, nextId: firstPage };
  const roots: Entry[] = [];
  for (const { name, entries } of buckets) {
    const root = yield* buildTree(leafEntries(entries()), layout);
    const value = Buffer.alloc(bucketHeaderBytes);
    value.writeBigUInt64LE(BigInt(root));
    roots.push({ key: Buffer.from(name), value, isBucket: true });
  }
  yield* buildTree(roots, layout);
  return undefined;
}

interface Layout {
  readonly pageBytes: number;
  nextId: number;
}

interface Level {
  entries: Entry[];
  bytes: number;
}

/** Yields a tree's pages, children before parents, and returns the root's ID. */
function* buildTree(leaf: Iterable<Entry>, layout: Layout): Generator<Page, number> {
  const levels: Level[] = [newLevel()];
  for (const entry of leaf) yield* add(levels, 0, entry, layout);
  for (let depth = 0; ; depth++) {
    const { id, first } = yield* closePage(levels, depth, layout);
    if (levels.length === depth + 1) return id;
    assert(first, 'only an empty root has no entry');
    yield* add(levels, depth + 1, { key: first.key, child: id }, layout);
  }
}

function* add(levels: Level[], depth: number, entry: Entry, layout: Layout): Generator<Page, void> {
  const level = (levels[depth] ??= newLevel());
  const bytes = entryBytes(entry);
  // Every branch needs two children: bbolt asserts it, and with keys as large as a page the tree
  // would otherwise grow forever. A full branch therefore passes its last child to the next one.
  const isBranch = depth > 0;
  if (level.entries.length > (isBranch ? 2 : 0) && level.bytes + bytes > layout.pageBytes) {
    const carried = isBranch ? level.entries.pop() : undefined;
    if (carried) level.bytes -= entryBytes(carried);
    const { id, first } = yield* closePage(levels, depth, layout);
    assert(first, 'a full page has entries');
    yield* add(levels, depth + 1, { key: first.key, child: id }, layout);
    if (carried) yield* add(levels, depth, carried, layout);
  }
  level.entries.push(entry);
  level.bytes += bytes;
}

function* closePage(
  levels: readonly Level[],
  depth: number,
  layout: Layout,
): Generator<Page, { id: number; first: Entry | undefined }> {
  const level = levels[depth];
  assert(level, 'the level exists');
  const { entries, bytes } = level;
  level.entries = [];
  level.bytes = pageHeaderBytes;
  const id = layout.nextId;
  const span = Math.ceil(bytes / layout.pageBytes);
  layout.nextId += span;
  yield { id, isLeaf: depth === 0, entries, span };
  return { id, first: entries[0] };
}

const newLevel = (): Level => ({ entries: [], bytes: pageHeaderBytes });

function entryBytes(entry: Entry): number {
  return elementBytes + entry.key.length + ('child' in entry ? 0 : entry.value.length);
}

function* leafEntries(entries: Iterable<BucketEntry>): Generator<Entry> {
  for (const { key, value } of entries) {
    assert(
      key.length > 0 && key.length <= maxBboltKeyBytes,
      'bbolt takes keys of 1 to 32768 bytes',
    );
    yield { key, value, isBucket: false };
  }
}

function encodePage({ id, isLeaf, entries, span }: Page, pageBytes: number): Buffer {
  const page = Buffer.alloc(span * pageBytes);
  const flags = isLeaf ? pageFlag.leaf : pageFlag.branch;
  writePageHeader(page, { id, flags, count: entries.length, overflow: span - 1 });
  let element = pageHeaderBytes;
  let data = pageHeaderBytes + entries.length * elementBytes;
  for (const entry of entries) {
    const { key } = entry;
    const position = data - element;
    page.set(key, data);
    data += key.length;
    if ('child' in entry) {
      page.writeUInt32LE(position, element);
      page.writeUInt32LE(key.length, element + 4);
      page.writeBigUInt64LE(BigInt(entry.child), element + 8);
    } else {
      page.writeUInt32LE(entry.isBucket ? bucketFlag : 0, element);
      page.writeUInt32LE(position, element + 4);
      page.writeUInt32LE(key.length, element + 8);
      page.writeUInt32LE(entry.value.length, element + 12);
      page.set(entry.value, data);
      data += entry.value.length;
    }
    element += elementBytes;
  }
  return page;
}
