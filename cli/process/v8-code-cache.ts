// Runs a script with a persistent V8 code cache. Node.js's own compile cache requires a newer
// version and includes every function that was ever called. This one includes the functions called
// up to a point that the caller chooses.
import { isAscii } from 'node:buffer';
import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

export interface ScriptRun {
  /** The script's CommonJS exports. */
  readonly exports: unknown;
  /**
   * Saves the code of the functions called so far. It is synchronous, so it can run on exit.
   * Undefined if caching is disabled or the cache was valid.
   */
  readonly keep?: () => void;
}

/**
 * The header holds checksums of the script and the cached data. V8 only checks the script's length.
 */
const headerBytes = 8;

/**
 * @param cachePath The cache file. It is ignored if it is missing or another user could write it.
 */
export function runScript(file: string, cachePath: string | undefined): ScriptRun {
  const bytes = readFileSync(file);
  const checksum = crc32(bytes);
  // esbuild emits ASCII, which decodes faster as Latin-1, but does not escape regular expressions.
  const text = bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8');
  const source = `(function(exports,require,module,__filename,__dirname){${text}\n})`;
  const cachedData = cachePath === undefined ? undefined : readCache(cachePath, checksum, file);
  const script = new Script(source, { filename: file, cachedData });
  // Safe because `source` evaluates to the wrapper function.
  const run = script.runInThisContext() as (...args: readonly unknown[]) => void;
  const module = { exports: {} };
  run(module.exports, createRequire(file), module, file, dirname(file));
  // V8 rejects cached data from another version or with other flags.
  const isCacheValid = cachedData !== undefined && script.cachedDataRejected === false;
  if (cachePath === undefined || isCacheValid) return module;
  const keep = (): void => {
    writeCache(cachePath, checksum, script.createCachedData());
  };
  return { exports: module.exports, keep };
}

function readCache(path: string, checksum: number, script: string): Buffer | undefined {
  const bytes = readTrusted(path, script);
  if (bytes === undefined || bytes.length < headerBytes || bytes.readUInt32LE(0) !== checksum)
    return undefined;
  const data = bytes.subarray(headerBytes);
  return bytes.readUInt32LE(4) === crc32(data) ? data : undefined;
}

/**
 * Reads the cache only if it is trustworthy, because its contents are executed and the directory
 * may be shared, like /tmp. It must belong to the current user, root or the script's owner, and not
 * be writable by others. Windows has no such ownership.
 */
function readTrusted(path: string, script: string): Buffer | undefined {
  let file: number | undefined;
  try {
    // Without O_NONBLOCK, a FIFO planted at this path would block the open.
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const { uid, mode } = fstatSync(file);
    const currentUid = process.getuid?.();
    const hasTrustedOwner =
      currentUid === undefined || [currentUid, 0, statSync(script).uid].includes(uid);
    const isWritableByOthers = currentUid !== undefined && (mode & 0o022) !== 0;
    return hasTrustedOwner && !isWritableByOthers ? readFileSync(file) : undefined;
  } catch {
    // The file is missing or unreadable.
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Concurrent processes each write their own temporary file, and the last rename wins. */
function writeCache(path: string, checksum: number, data: Buffer): void {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(checksum, 0);
  header.writeUInt32LE(crc32(data), 4);
  const tempPath = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  try {
    writeFileSync(tempPath, Buffer.concat([header, data]), { mode: 0o644, flag: 'wx' });
    renameSync(tempPath, path);
  } catch (error) {
    // Otherwise each start on a full disk would leave a temporary file behind.
    rmSync(tempPath, { force: true });
    throw error;
  }
}
