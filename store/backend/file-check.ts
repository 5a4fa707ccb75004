// Checks the database file before LMDB maps it. LMDB trusts the file, so a truncated or damaged one
// kills the process with a signal and no message. A rejected file is certainly damaged.
import fs from 'node:fs';
import { BackendDamagedError } from '../recovery-advice.ts';
import { Checksums } from './checksums.ts';
import { buildOtherMetaPage, pageSizes, readMetaPages } from './meta-pages.ts';
import { PageCheck } from './page-check.ts';

/** The layout of the file is known only for these 64-bit little-endian architectures. */
const knownArchitectures: readonly string[] = ['x64', 'arm64'];

/**
 * Reads every page of the trees, which blocks for about as long as loading the keys takes.
 * @param onReadableDamage is called instead of throwing if the entries can still be read.
 * @returns the checksums of the content, if it was read.
 * @throws BackendDamagedError. A missing or empty file is a new database.
 */
export function checkBackendFile(
  path: string,
  onReadableDamage = (reason: string): void => {
    throw new BackendDamagedError(path, reason);
  },
): Checksums | undefined {
  return withFile(path, 'r', (fd, sizeBytes) => {
    const damaged = (reason: string): Error => new BackendDamagedError(path, reason);
    const [meta] = readMetaPages(fd);
    if (meta === undefined || (meta.transaction === 0 && !isUnfinished(fd, sizeBytes)))
      throw damaged('it has no valid LMDB meta pages');
    const check = new PageCheck({ ...meta, fd, sizeBytes, damaged });
    const { checksums, checksumsRecord } = check.checkMainTree(meta.mainTree);
    check.checkFreeList(meta.freeList);
    const stored = Checksums.decode(checksumsRecord, meta.transaction);
    const reason = stored?.findMismatch(checksums) ?? check.writeHazard;
    if (reason !== undefined) onReadableDamage(reason);
    return checksums;
  });
}

/** Empties a file whose creation a power cut has interrupted, so that LMDB creates it again. */
export function clearUnfinishedFile(path: string): void {
  withFile(path, 'r+', (fd, sizeBytes) => {
    if (isUnfinished(fd, sizeBytes)) fs.ftruncateSync(fd, 0);
  });
}

/**
 * Replaces an invalid meta page of a checked file, and returns true if there was one. That may undo
 * the last commit, which the WAL then repeats. A member whose WAL cannot do so does not start.
 */
export function repairMetaPage(path: string): boolean {
  const isRepaired = withFile(path, 'r+', (fd) => {
    const [valid, other] = readMetaPages(fd);
    if (valid === undefined || other !== undefined) return false;
    const { bytes, position } = buildOtherMetaPage(valid);
    fs.writeSync(fd, bytes, 0, bytes.length, position);
    return true;
  });
  return isRepaired === true;
}

/** Before its first sync, LMDB writes the two meta pages and one more. None of them has data. */
function isUnfinished(fd: number, sizeBytes: number): boolean {
  const pageBytes = pageSizes.find((bytes) => sizeBytes <= 3 * bytes && sizeBytes % bytes === 0);
  if (pageBytes === undefined) return false;
  const [meta] = readMetaPages(fd);
  if (meta) return meta.transaction === 0 && sizeBytes <= 3 * meta.pageBytes;
  const start = new Uint8Array(2 * pageBytes);
  fs.readSync(fd, start, 0, start.length, 0);
  return start.every((byte) => byte === 0);
}

/** Calls `use` unless the file is missing, is empty or has an unknown layout. */
function withFile<T>(
  path: string,
  flags: string,
  use: (fd: number, sizeBytes: number) => T,
): T | undefined {
  if (!knownArchitectures.includes(process.arch) || !fs.existsSync(path)) return undefined;
  const fd = fs.openSync(path, flags);
  try {
    const { size } = fs.fstatSync(fd);
    return size > 0 ? use(fd, size) : undefined;
  } finally {
    fs.closeSync(fd);
  }
}
