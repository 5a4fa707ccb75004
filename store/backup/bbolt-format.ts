// The parts of the bbolt 1.3 and 1.4 file format that backups need. A file consists of fixed-size
// little-endian pages. The first two are meta pages. The rest form one B+ tree per bucket, and the
// root bucket points to the root of each tree.
import { Buffer } from 'node:buffer';

export const defaultPageBytes = 4096;
export const pageHeaderBytes = 16;
/** The size of both a branch element and a leaf element. */
export const elementBytes = 16;
export const bucketHeaderBytes = 16;
export const maxBboltKeyBytes = 32_768;

export const pageFlag = { branch: 1, leaf: 2, meta: 4, freelist: 0x10 } as const;
/** Marks a leaf element whose value is a bucket. */
export const bucketFlag = 1;

const magic = 0xed0cdaed;
const version = 2;
const checksumStart = pageHeaderBytes;
const checksumEnd = checksumStart + 56;
export const metaPageBytes = checksumEnd + 8;

export interface Meta {
  readonly pageBytes: number;
  readonly rootPage: number;
  readonly freelistPage: number;
  readonly pageCount: number;
  readonly transaction: number;
}

export interface PageHeader {
  readonly id: number;
  readonly flags: number;
  readonly count: number;
  /** The number of overflow pages that follow this page. */
  readonly overflow: number;
}

export function readPageHeader(page: Buffer): PageHeader {
  return {
    id: readUint64(page, 0),
    flags: page.readUInt16LE(8),
    count: page.readUInt16LE(10),
    overflow: page.readUInt32LE(12),
  };
}

export function writePageHeader(page: Buffer, header: PageHeader): void {
  page.writeBigUInt64LE(BigInt(header.id), 0);
  page.writeUInt16LE(header.flags, 8);
  page.writeUInt16LE(header.count, 10);
  page.writeUInt32LE(header.overflow, 12);
}

/**
 * Parses a meta page of at least `metaPageBytes` bytes.
 * @returns the meta data, or an error message if the page is invalid.
 */
export function readMeta(page: Buffer): Meta | string {
  if (page.readUInt32LE(16) !== magic) return 'invalid bbolt magic number';
  if (page.readUInt32LE(20) !== version)
    return `unsupported bbolt version ${page.readUInt32LE(20)}`;
  if (page.readBigUInt64LE(checksumEnd) !== fnv1a64(page.subarray(checksumStart, checksumEnd)))
    return 'meta page checksum mismatch';
  const pageBytes = page.readUInt32LE(24);
  if (pageBytes < 512 || pageBytes > 1 << 24 || (pageBytes & (pageBytes - 1)) !== 0)
    return `invalid page size ${pageBytes}`;
  return {
    pageBytes,
    rootPage: readUint64(page, 32),
    freelistPage: readUint64(page, 48),
    pageCount: readUint64(page, 56),
    transaction: readUint64(page, 64),
  };
}

/** Whether the bytes may be the start of a bbolt file, even of a truncated or damaged one. */
export function resemblesBbolt(start: Buffer): boolean {
  const expected = Buffer.alloc(pageHeaderBytes + 4);
  writePageHeader(expected, { id: 0, flags: pageFlag.meta, count: 0, overflow: 0 });
  expected.writeUInt32LE(magic, pageHeaderBytes);
  if (start.length < expected.length) return start.equals(expected.subarray(0, start.length));
  // The second meta page identifies a file whose first one is damaged.
  return [pageHeaderBytes, defaultPageBytes + pageHeaderBytes].some(
    (offset) => offset + 4 <= start.length && start.readUInt32LE(offset) === magic,
  );
}

/** Encodes a complete meta page. `id` is 0 or 1. */
export function encodeMetaPage(id: number, meta: Meta): Buffer {
  const page = Buffer.alloc(meta.pageBytes);
  writePageHeader(page, { id, flags: pageFlag.meta, count: 0, overflow: 0 });
  page.writeUInt32LE(magic, 16);
  page.writeUInt32LE(version, 20);
  page.writeUInt32LE(meta.pageBytes, 24);
  page.writeBigUInt64LE(BigInt(meta.rootPage), 32);
  page.writeBigUInt64LE(BigInt(meta.freelistPage), 48);
  page.writeBigUInt64LE(BigInt(meta.pageCount), 56);
  page.writeBigUInt64LE(BigInt(meta.transaction), 64);
  page.writeBigUInt64LE(fnv1a64(page.subarray(checksumStart, checksumEnd)), checksumEnd);
  return page;
}

/** Values above 2^53 lose precision, but remain too large to pass any bounds check. */
export function readUint64(bytes: Buffer, offset: number): number {
  return bytes.readUInt32LE(offset) + bytes.readUInt32LE(offset + 4) * 0x1_0000_0000;
}

function fnv1a64(bytes: Uint8Array): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}
