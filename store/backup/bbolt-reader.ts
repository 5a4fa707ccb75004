// Reads an untrusted bbolt file in key order. Every offset and length is bounds-checked, no page is
// visited twice, and keys that are out of order are an error. Memory use is one page per tree level
// plus one bit per page of the file.
import type { BucketEntry } from '../backend/backend.ts';
import {
  bucketFlag,
  bucketHeaderBytes,
  elementBytes,
  maxBboltKeyBytes,
  metaPageBytes,
  pageFlag,
  pageHeaderBytes,
  readMeta,
  readUint64,
  readPageHeader,
  type Meta,
  type PageHeader,
} from './bbolt-format.ts';
import type { ByteSource } from './byte-source.ts';
import { BackupDamagedError } from './errors.ts';

export interface BboltFile {
  readonly meta: Meta;
  /** Sorted in byte order. */
  readonly bucketNames: readonly string[];
  /**
   * Iterates over a bucket in key order, or returns undefined if it does not exist. Each bucket can
   * be read only once. Nested buckets are rejected, because etcd has none.
   */
  entries(bucket: string): Iterable<BucketEntry> | undefined;
}

interface Page extends PageHeader {
  readonly bytes: Buffer;
  /** The page's byte offset in the file. */
  readonly offset: number;
}

/** The key range of a subtree: low <= key < high. */
interface Bounds {
  readonly low: Uint8Array | undefined;
  readonly high: Uint8Array | undefined;
}

interface Element {
  readonly offset: number;
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isBucket: boolean;
}

const noBounds: Bounds = { low: undefined, high: undefined };
const maxBuckets = 1_000;

/** @throws BackupDamagedError, both here and later during iteration. */
export function openBbolt(source: ByteSource): BboltFile {
  const meta = newestMeta(source);
  const pages = new PageReader(source, meta);
  const buckets = new Map<string, Element>();
  for (const element of iterateTree(pages, pages.readPage(meta.rootPage, source.path), noBounds)) {
    if (!element.isBucket)
      throw new BackupDamagedError(
        source.path,
        'the root bucket contains a key that is not a bucket',
        element.offset,
      );
    if (buckets.size === maxBuckets)
      throw new BackupDamagedError(source.path, `it has more than ${maxBuckets} buckets`);
    buckets.set(element.key.toString('latin1'), element);
  }
  return {
    meta,
    bucketNames: [...buckets.keys()],
    entries(name) {
      const element = buckets.get(name);
      return element && iterateBucket(pages, element);
    },
  };
}

function* iterateBucket(pages: PageReader, bucket: Element): Generator<BucketEntry> {
  const { value, offset } = bucket;
  if (value.length < bucketHeaderBytes) throw pages.damagedError('the bucket has no root', offset);
  const root = readUint64(value, 0);
  const page =
    root === 0
      ? inlinePage(pages, value.subarray(bucketHeaderBytes), offset)
      : pages.readPage(root, `bucket ${bucket.key.toString('latin1')}`);
  for (const element of iterateTree(pages, page, noBounds)) {
    if (element.isBucket) throw pages.damagedError('a bucket inside a bucket', element.offset);
    yield element;
  }
}

/** Parses an inline bucket, whose only page is stored in the value of its parent's element. */
function inlinePage(pages: PageReader, bytes: Buffer, offset: number): Page {
  if (bytes.length < pageHeaderBytes)
    throw pages.damagedError('an inline page is truncated', offset);
  const page = { ...readPageHeader(bytes), bytes, offset };
  if (page.flags !== pageFlag.leaf)
    throw pages.damagedError('an inline page is not a leaf', offset);
  return page;
}

/** Yields all leaf elements of the subtree rooted at `page`, in key order. */
function* iterateTree(pages: PageReader, page: Page, bounds: Bounds): Generator<Element> {
  if (page.flags === pageFlag.leaf) {
    yield* leafElements(pages, page, bounds);
    return;
  }
  if (page.flags !== pageFlag.branch)
    throw pages.damagedError(`page ${page.id} is neither branch nor leaf`, page.offset);
  if (page.count === 0) throw pages.damagedError(`branch page ${page.id} is empty`, page.offset);
  const child = (at: number): { key: Buffer; id: number } => {
    const start = pageHeaderBytes + at * elementBytes;
    checkElements(pages, page);
    const key = slicePage(pages, page, {
      start: start + page.bytes.readUInt32LE(start),
      length: page.bytes.readUInt32LE(start + 4),
    });
    return { key, id: readUint64(page.bytes, start + 8) };
  };
  let current = child(0);
  for (let at = 0; at < page.count; at++) {
    const next = at + 1 < page.count ? child(at + 1) : undefined;
    checkOrder(pages, page, current.key, { low: bounds.low, high: next?.key ?? bounds.high });
    const childBounds = { low: current.key, high: next?.key ?? bounds.high };
    yield* iterateTree(pages, pages.readPage(current.id, `page ${page.id}`), childBounds);
    if (next) current = next;
  }
}

function* leafElements(pages: PageReader, page: Page, bounds: Bounds): Generator<Element> {
  checkElements(pages, page);
  let { low } = bounds;
  let isFirst = true;
  for (let at = 0; at < page.count; at++) {
    const start = pageHeaderBytes + at * elementBytes;
    const flags = page.bytes.readUInt32LE(start);
    const position = start + page.bytes.readUInt32LE(start + 4);
    const keyLength = page.bytes.readUInt32LE(start + 8);
    const valueLength = page.bytes.readUInt32LE(start + 12);
    const key = slicePage(pages, page, { start: position, length: keyLength });
    const value = slicePage(pages, page, { start: position + keyLength, length: valueLength });
    checkOrder(pages, page, key, { low, high: bounds.high });
    if (!isFirst && low && key.equals(low))
      throw pages.damagedError(`duplicate key in page ${page.id}`, page.offset + start);
    if (flags > bucketFlag)
      throw pages.damagedError(`unknown element flags in page ${page.id}`, page.offset + start);
    low = key;
    isFirst = false;
    yield { offset: page.offset + start, key, value, isBucket: flags === bucketFlag };
  }
}

function checkElements(pages: PageReader, page: Page): void {
  if (pageHeaderBytes + page.count * elementBytes > page.bytes.length)
    throw pages.damagedError(`page ${page.id} cannot have ${page.count} elements`, page.offset);
}

function slicePage(pages: PageReader, page: Page, at: { start: number; length: number }): Buffer {
  if (at.start + at.length > page.bytes.length)
    throw pages.damagedError(`an element extends beyond page ${page.id}`, page.offset);
  return page.bytes.subarray(at.start, at.start + at.length);
}

function checkOrder(pages: PageReader, page: Page, key: Buffer, { low, high }: Bounds): void {
  if (key.length === 0 || key.length > maxBboltKeyBytes)
    throw pages.damagedError(`a key of ${key.length} bytes in page ${page.id}`, page.offset);
  if ((low && key.compare(low) < 0) || (high && key.compare(high) >= 0))
    throw pages.damagedError(`the keys of page ${page.id} are out of order`, page.offset);
}

class PageReader {
  readonly #source: ByteSource;
  readonly #meta: Meta;
  /** A bitmap with one bit per page. */
  readonly #visited: Uint8Array;

  constructor(source: ByteSource, meta: Meta) {
    this.#source = source;
    this.#meta = meta;
    this.#visited = new Uint8Array(Math.ceil(meta.pageCount / 8));
  }

  /**
   * Reads a page and its overflow pages. Reading a page twice is an error.
   * @param referrer describes what points to the page, for error messages.
   */
  readPage(id: number, referrer: string): Page {
    const { pageBytes, pageCount } = this.#meta;
    if (id < 2 || id >= pageCount)
      throw this.damagedError(`${referrer} points to page ${id} of ${pageCount}`);
    const offset = id * pageBytes;
    const header = readPageHeader(this.#source.read(offset, pageHeaderBytes));
    if (header.id !== id) throw this.damagedError(`page ${id} has page ID ${header.id}`, offset);
    if (id + header.overflow >= pageCount)
      throw this.damagedError(`page ${id} extends beyond the last page`, offset);
    for (let each = id; each <= id + header.overflow; each++) this.#markVisited(each, offset);
    const bytes = this.#source.read(offset, (1 + header.overflow) * pageBytes);
    return { ...header, bytes, offset };
  }

  damagedError(reason: string, offset?: number): BackupDamagedError {
    return new BackupDamagedError(this.#source.path, reason, offset);
  }

  #markVisited(id: number, offset: number): void {
    const byte = this.#visited[id >> 3] ?? 0;
    const bit = 1 << (id & 7);
    if ((byte & bit) !== 0) throw this.damagedError(`page ${id} is used twice`, offset);
    this.#visited[id >> 3] = byte | bit;
  }
}

/** Returns the valid meta page with the highest transaction ID. */
function newestMeta(source: ByteSource): Meta {
  if (source.sizeBytes < 2 * 512)
    throw new BackupDamagedError(
      source.path,
      `${source.sizeBytes} bytes are too few for a bbolt file`,
    );
  const first = readMeta(source.read(0, metaPageBytes));
  const second = secondMeta(source, typeof first === 'string' ? undefined : first.pageBytes);
  const valid = [first, second].filter((meta) => typeof meta === 'object');
  const [newest] = valid.sort((a, b) => b.transaction - a.transaction);
  if (newest === undefined)
    throw new BackupDamagedError(
      source.path,
      typeof first === 'string' ? first : 'no valid meta page',
      0,
    );
  const { pageBytes, pageCount } = newest;
  if (pageCount * pageBytes > source.sizeBytes) {
    throw new BackupDamagedError(
      source.path,
      `it has ${source.sizeBytes} bytes, expected ${pageCount * pageBytes}`,
    );
  }
  return newest;
}

/** If the first meta page is corrupt, the page size is unknown, so every possible size is tried. */
function secondMeta(source: ByteSource, pageBytes: number | undefined): Meta | undefined {
  for (let size = pageBytes ?? 512; size <= (pageBytes ?? 1 << 24); size *= 2) {
    if (size + metaPageBytes > source.sizeBytes) return undefined;
    const meta = readMeta(source.read(size, metaPageBytes));
    if (typeof meta === 'object' && meta.pageBytes === size) return meta;
  }
  return undefined;
}
