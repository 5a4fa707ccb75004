// Checks the database file before LMDB maps it. LMDB trusts the file, so a truncated one (from an
// interrupted copy or a full disk) kills the process with a signal and no message. A rejected file
// is certainly damaged, but a file that passes is only known to have its two meta pages and its
// tree roots. The offsets are those of the LMDB in version 3 of the `lmdb` npm package.
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';

export class BackendDamagedError extends Error {
  constructor(path: string, reason: string) {
    super(`${path} is damaged: ${reason}; restore the data directory from a copy`);
    this.name = 'BackendDamagedError';
  }
}

/** Pages 0 and 1 are meta pages that are written alternately. The later transaction wins. */
const metaPageBytes = 160;
const offset = {
  magic: 24,
  version: 28,
  pageBytes: 48,
  freeListRoot: 88,
  tablesRoot: 136,
  transaction: 152,
} as const;
const magic = 0xbeefc0de;
const version = 2;
const noPage = 0xffff_ffff_ffff_ffffn;
/** The offsets are valid only on these 64-bit little-endian architectures. */
const knownArchitectures: readonly string[] = ['x64', 'arm64'];

interface MetaPage {
  readonly transaction: bigint;
  readonly roots: readonly bigint[];
}

/** Throws BackendDamagedError if the file is damaged. A missing or empty file is a new database. */
export function checkBackendFile(path: string): void {
  if (!knownArchitectures.includes(process.arch) || !existsSync(path)) return;
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    if (size > 0) checkMetaPages(path, file, size);
  } finally {
    closeSync(file);
  }
}

function checkMetaPages(path: string, file: number, size: number): void {
  const first = readMetaPage(file, 0);
  const pageBytes = first?.getUint32(offset.pageBytes, true) ?? 0;
  const second = pageBytes === 0 ? undefined : readMetaPage(file, pageBytes);
  if (first === undefined || second === undefined) {
    throw new BackendDamagedError(path, 'it has no valid LMDB meta pages');
  }
  const metaPages = [parseMetaPage(first), parseMetaPage(second)].sort((a, b) =>
    a.transaction < b.transaction ? 1 : -1,
  );
  for (const page of metaPages[0]?.roots ?? []) {
    const end = Number(page + 1n) * pageBytes;
    if (page !== noPage && end > size) {
      throw new BackendDamagedError(path, `it has ${size} bytes, expected at least ${end}`);
    }
  }
}

/** Returns undefined if there is no valid meta page at `position`. */
function readMetaPage(file: number, position: number): DataView | undefined {
  const bytes = new Uint8Array(metaPageBytes);
  if (readSync(file, bytes, 0, metaPageBytes, position) < metaPageBytes) return undefined;
  const page = new DataView(bytes.buffer);
  const isValid =
    page.getUint32(offset.magic, true) === magic &&
    page.getUint32(offset.version, true) === version;
  return isValid ? page : undefined;
}

const parseMetaPage = (page: DataView): MetaPage => ({
  transaction: page.getBigUint64(offset.transaction, true),
  roots: [page.getBigUint64(offset.freeListRoot, true), page.getBigUint64(offset.tablesRoot, true)],
});
