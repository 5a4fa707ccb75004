// Lists the entries of a zip archive. It reads the central directory (APPNOTE 4.3), because a
// streamed entry's header has no sizes.

export interface RandomAccessFile {
  readonly sizeBytes: number;
  read(offset: number, length: number): Buffer;
}

export interface ZipEntry {
  readonly name: string;
  readonly sizeBytes: number;
  /** `unsupported` stands for encryption and for other compression methods. */
  readonly encoding: 'stored' | 'deflate' | 'unsupported';
  /** The offset of the encoded content in the archive. */
  readonly start: number;
  readonly encodedBytes: number;
}

/** A 32-bit field with this value is in a ZIP64 record instead. */
const inZip64 = 0xffff_ffff;
const localHeaderBytes = 30;
/** The offsets of the fields in an entry of the central directory (APPNOTE 4.3.12). */
const entryField = {
  flags: 8,
  method: 10,
  encodedSize: 20,
  size: 24,
  nameLength: 28,
  extraLength: 30,
  commentLength: 32,
  localHeader: 42,
  name: 46,
};
const encodings: Readonly<Record<number, ZipEntry['encoding']>> = { 0: 'stored', 8: 'deflate' };

/**
 * Returns undefined if the file has no central directory, as when it is truncated.
 * @throws RangeError if the directory is corrupt.
 */
export function listZipEntries(file: RandomAccessFile): ZipEntry[] | undefined {
  const directory = readCentralDirectory(file);
  if (directory === undefined) return undefined;
  const entries: ZipEntry[] = [];
  for (let at = 0; at < directory.length;) {
    const extraStart = at + entryField.name + directory.readUInt16LE(at + entryField.nameLength);
    const extra = directory.subarray(
      extraStart,
      extraStart + directory.readUInt16LE(at + entryField.extraLength),
    );
    const fields = [entryField.size, entryField.encodedSize, entryField.localHeader].map((offset) =>
      directory.readUInt32LE(at + offset),
    );
    const [sizeBytes = 0, encodedBytes = 0, offset = 0] = withZip64Values(fields, extra);
    const isEncrypted = (directory.readUInt16LE(at + entryField.flags) & 1) === 1;
    const encoding = isEncrypted
      ? undefined
      : encodings[directory.readUInt16LE(at + entryField.method)];
    const header = file.read(offset, localHeaderBytes);
    entries.push({
      name: directory.toString('utf8', at + entryField.name, extraStart),
      sizeBytes,
      encoding: encoding ?? 'unsupported',
      // The content follows the local header's own name and extra field.
      start: offset + localHeaderBytes + header.readUInt16LE(26) + header.readUInt16LE(28),
      encodedBytes,
    });
    at = extraStart + extra.length + directory.readUInt16LE(at + entryField.commentLength);
  }
  return entries;
}

function readCentralDirectory(file: RandomAccessFile): Buffer | undefined {
  // The end record can be followed by a comment of 64 KiB.
  const tailBytes = Math.min(file.sizeBytes, 66_000);
  const tail = file.read(file.sizeBytes - tailBytes, tailBytes);
  const end = tail.lastIndexOf('PK\x05\x06');
  if (end < 0) return undefined;
  // The end record has the directory's size at 12 and its offset at 16 (at 48 in ZIP64).
  let offset = tail.readUInt32LE(end + 16);
  if (offset === inZip64) offset = tail.readUIntLE(tail.lastIndexOf('PK\x06\x06', end) + 48, 6);
  return file.read(offset, tail.readUInt32LE(end + 12));
}

/** The extra field with the ID 1 has 64 bits for each value that did not fit, in the same order. */
function withZip64Values(values: readonly number[], extra: Buffer): readonly number[] {
  if (!values.includes(inZip64)) return values;
  let at = 0;
  while (extra.readUInt16LE(at) !== 1) at += 4 + extra.readUInt16LE(at + 2);
  let count = 0;
  return values.map((it) => (it === inZip64 ? extra.readUIntLE(at + 4 + 8 * count++, 6) : it));
}
