// Reads pages 0 and 1 of an LMDB file, each of which describes one commit. They are written
// alternately, and the later transaction wins. The offsets are those of MDB_meta in version 3 of
// the `lmdb` npm package, on a 64-bit little-endian machine.
import { Buffer } from 'node:buffer';
import { readSync } from 'node:fs';
import { readNumber, treeRecord } from './page-check.ts';

const metaBytes = 168;
const offset = {
  number: 0,
  pageFlags: 18,
  magic: 24,
  version: 28,
  pageBytes: 48,
  freeList: 48,
  fileFlags: 52,
  mainTree: 96,
  lastPage: 144,
  transaction: 152,
} as const;
const magic = 0xbeefc0de;
const version = 2;
const metaPageFlag = 0x08;
/** Of the flags for encryption and for the free list's format, only MDB_INTEGERKEY is set. */
const fileFlags = { mask: 0x207e, expected: 0x08 } as const;
export const pageSizes = [4096, 8192, 16_384, 32_768, 65_536] as const;
const maxTransaction = 2 ** 48;

export interface MetaPage {
  readonly bytes: Buffer;
  readonly pageBytes: number;
  /** The ID of the commit, or 0 if none has used this page. */
  readonly transaction: number;
  readonly lastPage: number;
  readonly freeList: Buffer;
  readonly mainTree: Buffer;
}

/** Returns true if the file starts like an LMDB file. */
export const hasLmdbHeader = (header: Buffer): boolean =>
  header.length >= offset.version && header.readUInt32LE(offset.magic) === magic;

/** Returns the valid meta pages, the latest first. */
export function readMetaPages(fd: number): readonly MetaPage[] {
  for (const pageBytes of pageSizes) {
    const pages = [0, 1].flatMap((number) => readMetaPage(fd, number, pageBytes) ?? []);
    if (pages.length > 0) return pages.sort((a, b) => b.transaction - a.transaction);
  }
  return [];
}

function readMetaPage(fd: number, number: number, pageBytes: number): MetaPage | undefined {
  const bytes = Buffer.alloc(metaBytes);
  if (readSync(fd, bytes, 0, metaBytes, number * pageBytes) < metaBytes) return undefined;
  const transaction = readNumber(bytes, offset.transaction);
  const isValid =
    hasLmdbHeader(bytes) &&
    bytes.readUInt32LE(offset.version) === version &&
    bytes.readUInt32LE(offset.pageBytes) === pageBytes &&
    (bytes.readUInt16LE(offset.pageFlags) & metaPageFlag) !== 0 &&
    (bytes.readUInt16LE(offset.fileFlags) & fileFlags.mask) === fileFlags.expected &&
    transaction < maxTransaction &&
    // LMDB finds a transaction's page by the lowest bit of its ID.
    (transaction === 0 || transaction % 2 === number);
  if (!isValid) return undefined;
  const recordAt = (start: number): Buffer => bytes.subarray(start, start + treeRecord.bytes);
  return {
    bytes,
    pageBytes,
    transaction,
    lastPage: readNumber(bytes, offset.lastPage),
    freeList: recordAt(offset.freeList),
    mainTree: recordAt(offset.mainTree),
  };
}

/** Returns a replacement for the other meta page, which LMDB accepts but never prefers. */
export function buildOtherMetaPage(valid: MetaPage): { bytes: Buffer; position: number } {
  const number = (valid.transaction + 1) % 2;
  const bytes = Buffer.from(valid.bytes);
  bytes.writeBigUInt64LE(BigInt(number), offset.number);
  bytes.writeBigUInt64LE(0n, offset.transaction);
  return { bytes, position: number * valid.pageBytes };
}
