// Recognizes the files that are mistaken for a snapshot, so that they are not called damaged.
import { defaultPageBytes, resemblesBbolt } from './bbolt-format.ts';
import { openBbolt } from './bbolt-reader.ts';
import type { ByteSource } from './byte-source.ts';
import { hasDigest } from './digest.ts';
import { BackupDamagedError, BackupRejectedError } from './errors.ts';

export const readHeader = (source: ByteSource): Buffer =>
  source.read(0, Math.min(source.sizeBytes, 2 * defaultPageBytes));

export const hasMagic = (header: Buffer, offset: number, magic: string): boolean =>
  header.toString('hex', offset, offset + magic.length / 2) === magic;

export const gzipMagic = '1f8b';
export const zipMagic = '504b0304';

/** Each format has the offset and the hexadecimal value of a marker. */
const otherFormats: readonly (readonly [offset: number, magic: string, advice: string])[] = [
  [0, '28b52ffd', 'it is compressed with zstd; decompress it first'],
  [0, 'fd377a585a00', 'it is compressed with xz; decompress it first'],
  [0, '425a68', 'it is compressed with bzip2; decompress it first'],
  [0, '04224d18', 'it is compressed with lz4; decompress it first'],
  [0, gzipMagic, 'it is compressed with gzip; decompress it first'],
  [0, zipMagic, 'it is a zip archive; extract it first'],
  [0, '377abcaf271c', 'it is a 7z archive; extract it first'],
  [257, '7573746172', 'it is a tar archive; extract it first'],
  [0, '53514c697465', 'it is an SQLite database'],
  [24, 'dec0efbe', 'it is the database of a frontdesk data directory; name that directory'],
];

export const describeOtherFormat = (header: Buffer): string | undefined =>
  otherFormats.find(([offset, magic]) => hasMagic(header, offset, magic))?.[2];

/** @throws BackupRejectedError unless the file is a bbolt file of etcd, which may be truncated or damaged. */
export function rejectOtherFormat(source: ByteSource): void {
  const header = readHeader(source);
  const reject = (advice: string): never => {
    throw new BackupRejectedError(`${source.path} is not a snapshot: ${advice}`);
  };
  if (header.length === 0) reject('it is empty');
  const advice = describeOtherFormat(header);
  if (advice !== undefined) reject(advice);
  // A file that has the size of a snapshot may be one whose first pages are damaged.
  if (hasDigest(source)) return;
  if (!resemblesBbolt(header))
    reject('it has no bbolt header. If it is compressed or encrypted, extract it first');
  if (isForeignDatabase(source))
    reject('it is a bbolt database without the bucket "key", so it belongs to another program');
}

function isForeignDatabase(source: ByteSource): boolean {
  try {
    return !openBbolt(source).bucketNames.includes('key');
  } catch (error) {
    // The caller's own checks describe the damage better, such as a missing digest.
    if (error instanceof BackupDamagedError) return false;
    throw error;
  }
}
