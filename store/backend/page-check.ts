// Walks the B-trees of an LMDB file with plain reads, and checks everything that LMDB follows
// without a check: page numbers, offsets, sizes and the order of keys. It also computes the
// checksums of the content. The layout is that of mdb.c in version 3 of the `lmdb` npm package, on
// a 64-bit little-endian machine.
import { Buffer } from 'node:buffer';
import { readSync } from 'node:fs';
import { BackendDamagedError } from '../recovery-advice.js';
import { bucketNames } from './backend.js';
import { Checksums, checksumsKey, entryChecksum } from './checksums.js';

/** MDB_page_header. The offsets of the nodes follow it, and count from its end. */
const header = { bytes: 24, number: 0, transaction: 8, flags: 18, lower: 20, upper: 22 } as const;
/** An overflow page has the length of its run in place of `lower` and `upper`. */
const runLengthOffset = header.lower;
/** LMDB skips a page with one of the flags `neverWritten` when it commits. */
const pageFlag = {
  branch: 0x01,
  leaf: 0x02,
  overflow: 0x04,
  typeMask: 0x6f,
  neverWritten: 0xc000,
} as const;
/** MDB_node. A branch node has its child's page number in place of the size and the flags. */
const node = { bytes: 8, valueBytes: 0, flags: 4, keyBytes: 6 } as const;
const nodeFlag = { inline: 0, overflow: 0x01, subtree: 0x02 } as const;
/** MDB_ovpage, which a leaf holds in place of a large value. */
const overflow = { bytes: 24, firstPage: 0, pageCount: 16 } as const;
/** MDB_db, which describes a tree. */
export const treeRecord = { bytes: 48, flags: 4, depth: 6, entries: 32, root: 40 } as const;
const noPage = 0xffff_ffff_ffff_ffffn;
const metaPageCount = 2;
const numberBytes = 8;
/** Free pages may lie beyond the file's end. This many more are tolerated, in case LMDB leaks some. */
const maxUnlistedPages = 2 ** 16;

export interface PagedFile {
  readonly fd: number;
  readonly pageBytes: number;
  readonly sizeBytes: number;
  readonly lastPage: number;
  readonly transaction: number;
  /** Returns the error to throw. */
  readonly damaged: (reason: string) => Error;
}

/** The arrays are valid only during the call. */
type EntryVisitor = (key: Uint8Array, value: Uint8Array, isSubtree: boolean) => void;

interface Walk {
  /** The keys of the free list are little-endian integers, whose bytes are not in order. */
  readonly hasByteOrder: boolean;
  readonly onEntry: EntryVisitor;
  lastKey: Uint8Array | undefined;
  isAfterSeparator: boolean;
  entryCount: number;
}

export const readNumber = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

/** This is several times faster than `Buffer.subarray`, and runs twice for each entry. */
const slice = (bytes: Buffer, start: number, length: number): Uint8Array =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + start, length);

export class PageCheck {
  /** Describes damage that does not prevent reads, but could make a write crash or destroy data. */
  writeHazard: string | undefined;
  readonly #file: PagedFile;
  /** One buffer for each level of the trees that are being walked. */
  readonly #freeBuffers: Buffer[] = [];
  #overflowBuffer = Buffer.alloc(0);
  /** Has a 1 for each page that is in use. */
  readonly #usedPages: Uint8Array;

  constructor(file: PagedFile) {
    this.#file = file;
    this.#usedPages = new Uint8Array(Math.ceil(file.sizeBytes / file.pageBytes));
    this.#usedPages.fill(1, 0, metaPageCount);
  }

  /** Checks the tree that lists the buckets, and the tree of each bucket. */
  checkMainTree(record: Buffer): { checksums: Checksums; checksumsRecord: Buffer | undefined } {
    const checksums = new Checksums();
    let checksumsRecord: Buffer | undefined;
    this.#checkTree(record, true, (key, value, isSubtree) => {
      const name = Buffer.from(key).toString('latin1');
      const bucket = bucketNames.find((known) => name === `${known}\0`);
      if (bucket !== undefined && isSubtree)
        checksums.add(bucket, this.#checkBucket(Buffer.from(value)));
      else if (checksumsKey.equals(key)) checksumsRecord = Buffer.from(value);
      else if (bucket !== undefined) throw this.#file.damaged(`bucket "${bucket}" is not a tree`);
      else if (isSubtree) this.#checkBucket(Buffer.from(value));
    });
    return { checksums, checksumsRecord };
  }

  /** Checks that no free page is in use. Call it after `checkMainTree`. */
  checkFreeList(record: Buffer): void {
    const lists: Buffer[] = [];
    try {
      this.#checkTree(record, false, (_key, value) => lists.push(Buffer.from(value)));
    } catch (error) {
      if (!(error instanceof BackendDamagedError)) throw error;
      this.writeHazard ??= 'the list of free pages cannot be read';
    }
    const freeCount = lists.reduce((count, list) => count + this.#checkFreePages(list), 0);
    const { lastPage, damaged } = this.#file;
    if (lastPage > this.#usedPages.length + freeCount + maxUnlistedPages)
      throw damaged(`its last page, ${lastPage}, is far beyond its end`);
  }

  /**
   * Returns the number of pages in a list, which begins with the number of its items. An item is a
   * page, the negated length of the run that starts at the next item, or an unused zero.
   */
  #checkFreePages(list: Buffer): number {
    const end = list.length < numberBytes ? Infinity : (readNumber(list, 0) + 1) * numberBytes;
    let isValid = end <= list.length && list.length % numberBytes === 0;
    let count = 0;
    let runLength = 1;
    for (let at = numberBytes; isValid && at < end; at += numberBytes) {
      const item = Number(list.readBigInt64LE(at));
      if (item > 0) {
        const isUsed = this.#usedPages.subarray(item, item + runLength).includes(1);
        isValid = !isUsed && item + runLength - 1 <= this.#file.lastPage;
        count += runLength;
      } else isValid = -item <= this.#file.lastPage;
      runLength = item < 0 ? -item : 1;
    }
    if (!isValid) this.writeHazard ??= 'the list of free pages is invalid';
    return count;
  }

  /** Returns the bucket's checksum. */
  #checkBucket(record: Buffer): number {
    let sum = 0;
    this.#checkTree(record, true, (key, value, isSubtree) => {
      if (isSubtree) throw this.#file.damaged('an entry is marked as a tree');
      sum = (sum + entryChecksum(key, value)) | 0;
    });
    return sum;
  }

  #checkTree(record: Buffer, hasByteOrder: boolean, onEntry: EntryVisitor): void {
    const walk: Walk = {
      hasByteOrder,
      onEntry,
      lastKey: undefined,
      isAfterSeparator: false,
      entryCount: 0,
    };
    // Flags would select another order of the keys, or another layout.
    if (hasByteOrder && record.readUInt16LE(treeRecord.flags) !== 0)
      throw this.#file.damaged('a tree has unknown flags');
    const root = record.readBigUInt64LE(treeRecord.root);
    const depth = record.readUInt16LE(treeRecord.depth);
    if ((root === noPage) !== (depth === 0)) this.writeHazard ??= 'a tree has a wrong depth';
    if (root !== noPage) this.#checkPage(Number(root), depth, walk);
    const expected = readNumber(record, treeRecord.entries);
    if (walk.entryCount !== expected)
      this.writeHazard ??= `a tree has ${walk.entryCount} entries, expected ${expected}`;
  }

  #checkPage(number: number, depth: number, walk: Walk): void {
    const isBranch = depth > 1;
    const page = this.#freeBuffers.pop() ?? Buffer.allocUnsafe(this.#file.pageBytes);
    this.#read(page, page.length, number, isBranch ? pageFlag.branch : pageFlag.leaf);
    this.#markUsed(number, 1);
    const lower = header.bytes + page.readUInt16LE(header.lower);
    const upper = header.bytes + page.readUInt16LE(header.upper);
    this.#require(header.bytes < lower && lower <= upper && upper <= page.length, number);
    for (let slot: number = header.bytes; slot < lower; slot += 2) {
      const at = header.bytes + page.readUInt16LE(slot);
      this.#require(at >= upper && at + node.bytes <= page.length, number);
      const keyBytes = page.readUInt16LE(at + node.keyBytes);
      this.#require(at + node.bytes + keyBytes <= page.length, number);
      const key = slice(page, at + node.bytes, keyBytes);
      // The first key of a branch is unused. Each other one separates two subtrees.
      if (walk.hasByteOrder && (!isBranch || slot > header.bytes)) {
        const order = walk.lastKey === undefined ? -1 : Buffer.compare(walk.lastKey, key);
        // A subtree may begin with its separator.
        this.#require(order < 0 || (order === 0 && walk.isAfterSeparator), number);
        walk.lastKey = key;
        walk.isAfterSeparator = isBranch;
      }
      if (isBranch) this.#checkPage(page.readUIntLE(at, 6), depth - 1, walk);
      else {
        const isSubtree = page.readUInt16LE(at + node.flags) === nodeFlag.subtree;
        walk.onEntry(key, this.#readValue(page, number, at, at + node.bytes + keyBytes), isSubtree);
      }
    }
    if (!isBranch) {
      walk.entryCount += (lower - header.bytes) / 2;
      walk.lastKey &&= Buffer.from(walk.lastKey);
    }
    this.#freeBuffers.push(page);
  }

  #readValue(page: Buffer, number: number, at: number, start: number): Uint8Array {
    const flags = page.readUInt16LE(at + node.flags);
    const valueBytes = page.readUInt32LE(at + node.valueBytes);
    const storedBytes = flags === nodeFlag.overflow ? overflow.bytes : valueBytes;
    this.#require(start + storedBytes <= page.length, number);
    if (
      flags === nodeFlag.inline ||
      (flags === nodeFlag.subtree && valueBytes === treeRecord.bytes)
    )
      return slice(page, start, valueBytes);
    const { pageBytes } = this.#file;
    const first = readNumber(page, start + overflow.firstPage);
    const pageCount = readNumber(page, start + overflow.pageCount);
    const bytes = header.bytes + valueBytes;
    this.#require(flags === nodeFlag.overflow && bytes <= pageCount * pageBytes, number);
    this.#requireSize(first * pageBytes + bytes);
    if (this.#overflowBuffer.length < bytes) this.#overflowBuffer = Buffer.allocUnsafe(bytes);
    this.#read(this.#overflowBuffer, bytes, first, pageFlag.overflow);
    this.#markUsed(first, pageCount);
    if (this.#overflowBuffer.readUInt32LE(runLengthOffset) !== pageCount)
      this.writeHazard ??= `page ${first} has a wrong length`;
    return slice(this.#overflowBuffer, header.bytes, valueBytes);
  }

  /** Reads `length` bytes from the start of a page, and checks its header. */
  #read(into: Buffer, length: number, number: number, type: number): void {
    const { fd, pageBytes, transaction } = this.#file;
    this.#requireSize(number * pageBytes + length);
    readSync(fd, into, 0, length, number * pageBytes);
    const flags = into.readUInt16LE(header.flags);
    const isOfType = (flags & pageFlag.typeMask) === type;
    this.#require(isOfType && readNumber(into, header.number) === number, number);
    // LMDB would change the page of a later transaction in place, in its read-only memory map.
    if (readNumber(into, header.transaction) > transaction || (flags & pageFlag.neverWritten) !== 0)
      this.writeHazard ??= `page ${number} has an invalid header`;
  }

  #markUsed(first: number, count: number): void {
    this.#require(first + count - 1 <= this.#file.lastPage && this.#usedPages[first] === 0, first);
    this.#usedPages.fill(1, first, first + count);
  }

  #requireSize(bytes: number): void {
    const { sizeBytes, damaged } = this.#file;
    if (bytes > sizeBytes) throw damaged(`it has ${sizeBytes} bytes, expected at least ${bytes}`);
  }

  #require(isValid: boolean, number: number): void {
    if (!isValid) throw this.#file.damaged(`page ${number} is invalid`);
  }
}
