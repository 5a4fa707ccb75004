// Walks the B-trees of an LMDB file with plain reads, and checks everything that LMDB follows
// without a check: page numbers, offsets, sizes and the order of keys. It also computes the
// checksums of the content. The layout is that of mdb.c in version 3 of the `lmdb` npm package, on
// a 64-bit little-endian machine:
//
//   page         | header | offsets of the nodes | free space | nodes |
//                                                ^ lower      ^ upper
//   branch node  | child's page number | key size | key |
//   leaf node    | value size | flags  | key size | key | value, overflow record or tree record |
//
// Damage that a read would run into is thrown. Damage that only a write would run into is recorded
// in `writeHazard`, so that the data can still be read.
import { Buffer } from 'node:buffer';
import { readSync } from 'node:fs';
import { BackendDamagedError } from '../recovery-advice.ts';
import { bucketNames } from './backend.ts';
import { Checksums, checksumsKey } from './checksums.ts';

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
const childNumberBytes = 6;
/** A slot holds the offset of one node. */
const slotBytes = 2;
const nodeFlag = { inline: 0, overflow: 0x01, subtree: 0x02 } as const;
/** MDB_ovpage, which a leaf holds in place of a large value. */
const overflow = { bytes: 24, firstPage: 0, pageCount: 16 } as const;
/** MDB_db, which describes a tree. */
export const treeRecord = { bytes: 48, flags: 4, depth: 6, entries: 32, root: 40 } as const;
/** A tree record counts its branch, leaf and overflow pages at these offsets. */
const pageCountOffsets = [8, 16, 24];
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

/** Follows the keys of one tree from left to right, including the separators in branch pages. */
class KeyOrder {
  #lastKey: Uint8Array | undefined;
  #isAfterSeparator = false;

  /** Moves on to `key`, and returns whether it may follow the previous key. */
  advance(key: Uint8Array, isSeparator: boolean): boolean {
    const order = this.#lastKey === undefined ? -1 : Buffer.compare(this.#lastKey, key);
    // A subtree may begin with its separator.
    const isInOrder = order < 0 || (order === 0 && this.#isAfterSeparator);
    this.#lastKey = key;
    this.#isAfterSeparator = isSeparator;
    return isInOrder;
  }

  /** Copies the last key out of its page, whose buffer is about to be reused. */
  leavePage(): void {
    this.#lastKey &&= Buffer.from(this.#lastKey);
  }
}

interface Walk {
  /** The free list has none: its keys are little-endian integers, whose bytes are not in order. */
  readonly keyOrder?: KeyOrder;
  readonly onEntry: EntryVisitor;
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
    this.#checkSortedTree(record, (key, value, isSubtree) => {
      const name = Buffer.from(key).toString('latin1');
      const bucket = bucketNames.find((known) => name === `${known}\0`);
      if (bucket !== undefined && isSubtree) {
        this.#checkBucket(Buffer.from(value), (entryKey, stored) => {
          checksums.add(bucket, entryKey, stored);
        });
      } else if (checksumsKey.equals(key)) checksumsRecord = Buffer.from(value);
      else if (bucket !== undefined) throw this.#file.damaged(`bucket "${bucket}" is not a tree`);
      else if (isSubtree) this.#checkBucket(Buffer.from(value));
    });
    return { checksums, checksumsRecord };
  }

  /** Checks that no free page is in use. Call it after `checkMainTree`. */
  checkFreeList(record: Buffer): void {
    const lists: Buffer[] = [];
    try {
      this.#checkTree(record, { onEntry: (_key, value) => lists.push(Buffer.from(value)) });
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
   * page, the negated length of the run that starts at the next item, or an unused zero. For
   * example, the list 3, 20, -2, 7 has the pages 20, 7 and 8.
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

  #checkBucket(record: Buffer, onEntry?: (key: Uint8Array, value: Uint8Array) => void): void {
    this.#checkSortedTree(record, (key, value, isSubtree) => {
      if (isSubtree) throw this.#file.damaged('an entry is marked as a tree');
      onEntry?.(key, value);
    });
  }

  /** Checks a tree whose keys are sorted by their bytes. */
  #checkSortedTree(record: Buffer, onEntry: EntryVisitor): void {
    // Flags would select another order of the keys, or another layout.
    if (record.readUInt16LE(treeRecord.flags) !== 0)
      throw this.#file.damaged('a tree has unknown flags');
    this.#checkTree(record, { keyOrder: new KeyOrder(), onEntry });
  }

  #checkTree(record: Buffer, walk: Walk): void {
    const root = record.readBigUInt64LE(treeRecord.root);
    const depth = record.readUInt16LE(treeRecord.depth);
    if ((root === noPage) !== (depth === 0)) this.writeHazard ??= 'a tree has a wrong depth';
    // The quota applies to these counts, so a wrong one could reject every write.
    if (pageCountOffsets.some((at) => readNumber(record, at) > this.#file.lastPage))
      this.writeHazard ??= 'a tree has more pages than the file';
    const entryCount = root === noPage ? 0 : this.#checkPage(Number(root), depth, walk);
    const expected = readNumber(record, treeRecord.entries);
    if (entryCount !== expected)
      this.writeHazard ??= `a tree has ${entryCount} entries, expected ${expected}`;
  }

  /** Checks a page and the pages below it. Returns the number of entries in their leaves. */
  #checkPage(pageNumber: number, depth: number, walk: Walk): number {
    const isBranch = depth > 1;
    const page = this.#freeBuffers.pop() ?? Buffer.allocUnsafe(this.#file.pageBytes);
    this.#read(page, page.length, pageNumber, isBranch ? pageFlag.branch : pageFlag.leaf);
    this.#markUsed(pageNumber, 1);
    const lower = header.bytes + page.readUInt16LE(header.lower);
    const upper = header.bytes + page.readUInt16LE(header.upper);
    this.#require(header.bytes < lower && lower <= upper && upper <= page.length, pageNumber);
    let entryCount = 0;
    for (let slot: number = header.bytes; slot < lower; slot += slotBytes) {
      const at = header.bytes + page.readUInt16LE(slot);
      this.#require(at >= upper, pageNumber);
      const key = this.#readKey(page, pageNumber, at);
      // The first key of a branch is unused. Each other one separates two subtrees.
      const isKeyUsed = !isBranch || slot > header.bytes;
      if (walk.keyOrder && isKeyUsed)
        this.#require(walk.keyOrder.advance(key, isBranch), pageNumber);
      if (isBranch) {
        entryCount += this.#checkPage(page.readUIntLE(at, childNumberBytes), depth - 1, walk);
      } else {
        const value = this.#readValue(page, pageNumber, at, at + node.bytes + key.length);
        walk.onEntry(key, value, page.readUInt16LE(at + node.flags) === nodeFlag.subtree);
      }
    }
    if (!isBranch) {
      entryCount = (lower - header.bytes) / slotBytes;
      walk.keyOrder?.leavePage();
    }
    this.#freeBuffers.push(page);
    return entryCount;
  }

  #readKey(page: Buffer, pageNumber: number, at: number): Uint8Array {
    const start = at + node.bytes;
    this.#require(start <= page.length, pageNumber);
    const keyBytes = page.readUInt16LE(at + node.keyBytes);
    this.#require(start + keyBytes <= page.length, pageNumber);
    return slice(page, start, keyBytes);
  }

  #readValue(page: Buffer, pageNumber: number, at: number, start: number): Uint8Array {
    const flags = page.readUInt16LE(at + node.flags);
    const valueBytes = page.readUInt32LE(at + node.valueBytes);
    const storedBytes = flags === nodeFlag.overflow ? overflow.bytes : valueBytes;
    this.#require(start + storedBytes <= page.length, pageNumber);
    if (flags === nodeFlag.overflow) return this.#readOverflow(page, pageNumber, start, valueBytes);
    const isTreeRecord = flags === nodeFlag.subtree && valueBytes === treeRecord.bytes;
    this.#require(flags === nodeFlag.inline || isTreeRecord, pageNumber);
    return slice(page, start, valueBytes);
  }

  /** Reads a large value from the run of pages that the overflow record at `start` names. */
  #readOverflow(page: Buffer, pageNumber: number, start: number, valueBytes: number): Uint8Array {
    const { pageBytes } = this.#file;
    const first = readNumber(page, start + overflow.firstPage);
    const pageCount = readNumber(page, start + overflow.pageCount);
    const bytes = header.bytes + valueBytes;
    this.#require(bytes <= pageCount * pageBytes, pageNumber);
    this.#requireSize(first * pageBytes + bytes);
    if (this.#overflowBuffer.length < bytes) this.#overflowBuffer = Buffer.allocUnsafe(bytes);
    this.#read(this.#overflowBuffer, bytes, first, pageFlag.overflow);
    this.#markUsed(first, pageCount);
    if (this.#overflowBuffer.readUInt32LE(runLengthOffset) !== pageCount)
      this.writeHazard ??= `page ${first} has a wrong length`;
    return slice(this.#overflowBuffer, header.bytes, valueBytes);
  }

  /** Reads `length` bytes from the start of a page, and checks its header. */
  #read(into: Buffer, length: number, pageNumber: number, type: number): void {
    const { fd, pageBytes, transaction } = this.#file;
    this.#requireSize(pageNumber * pageBytes + length);
    readSync(fd, into, 0, length, pageNumber * pageBytes);
    const flags = into.readUInt16LE(header.flags);
    const isOfType = (flags & pageFlag.typeMask) === type;
    this.#require(isOfType && readNumber(into, header.number) === pageNumber, pageNumber);
    // LMDB would change the page of a later transaction in place, in its read-only memory map.
    if (readNumber(into, header.transaction) > transaction || (flags & pageFlag.neverWritten) !== 0)
      this.writeHazard ??= `page ${pageNumber} has an invalid header`;
  }

  #markUsed(first: number, count: number): void {
    this.#require(first + count - 1 <= this.#file.lastPage && this.#usedPages[first] === 0, first);
    this.#usedPages.fill(1, first, first + count);
  }

  #requireSize(bytes: number): void {
    const { sizeBytes, damaged } = this.#file;
    if (bytes > sizeBytes) throw damaged(`it has ${sizeBytes} bytes, expected at least ${bytes}`);
  }

  #require(isValid: boolean, pageNumber: number): void {
    if (!isValid) throw this.#file.damaged(`page ${pageNumber} is invalid`);
  }
}
