// Runs a script with a persistent V8 code cache. Node.js's own compile cache includes every function
// that was ever called. This one includes the functions called up to a point that the caller chooses.
import { isAscii } from 'node:buffer';
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { threadId } from 'node:worker_threads';
import { crc32 } from 'node:zlib';

export interface ScriptRun {
  /** The script's CommonJS exports. */
  readonly exports: unknown;
  /**
   * Saves the code of the functions called so far. It is synchronous, so it can run on exit.
   * Undefined if caching is disabled or the cache was valid.
   */
  readonly saveCache?: (workMs?: number) => void;
  /**
   * Adds the functions that this run has called since it started, which took `workMs` of CPU time.
   * Saving takes tens of milliseconds, so a run is ignored unless it did twice the work of any
   * earlier one. Undefined if caching is disabled.
   */
  readonly extendCache?: (workMs: number) => void;
}

/**
 * The header holds checksums of the script and the cached data, because V8 only checks the script's
 * length, and then the `workMs` of the run that saved it.
 */
const headerBytes = 12;

/** Less work, such as that of an idle server, never extends a cache. */
export const minWorkMs = 200;

interface Cache {
  readonly data: Buffer;
  readonly workMs: number;
}

/**
 * Returns the path of a bundle's cache: in NODE_COMPILE_CACHE, next to the bundle, or else in the
 * temporary directory. Returns undefined if NODE_DISABLE_COMPILE_CACHE is set.
 * @param use Separates the caches of uses that run different code, such as two commands.
 */
export function cachePathFor(file: string, use: string): string | undefined {
  const { NODE_COMPILE_CACHE: configured = '', NODE_DISABLE_COMPILE_CACHE: disabled = '' } =
    process.env;
  if (disabled !== '') return undefined;
  const name = `frontdesk-${use}-${process.version}-${process.arch}`;
  if (configured !== '') return join(configured, name);
  const directory = join(dirname(file), '..', 'compiled');
  const path = join(directory, name);
  try {
    // An image may hold a cache that was saved before it became read-only.
    if (!existsSync(path))
      accessSync(existsSync(directory) ? directory : dirname(directory), constants.W_OK);
    return path;
  } catch {
    return join(tmpdir(), `${name}-${process.getuid?.() ?? 'user'}-${crc32(file)}`);
  }
}

/**
 * @param cachePath The cache file. It is ignored if it is missing or another user could write it.
 */
export function runScript(file: string, cachePath: string | undefined): ScriptRun {
  const bytes = readWrapped(file);
  const checksum = crc32(bytes);
  // The bundle is ASCII, which decodes faster as Latin-1.
  const source = bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8');
  const cache = cachePath === undefined ? undefined : readCache(cachePath, checksum, file);
  const script = new Script(source, { filename: file, cachedData: cache?.data });
  const flagsAtStart = fingerprintV8Flags();
  const hasLostStartupCode = watchForDiscardedCode();
  // Safe because `source` evaluates to the wrapper function.
  const run = script.runInThisContext() as (...args: readonly unknown[]) => void;
  const module = { exports: {} };
  run(module.exports, createRequire(file), module, file, dirname(file));
  if (cachePath === undefined) return module;
  // V8 rejects cached data from another version or with other flags.
  const isValid = script.cachedDataRejected === false;
  let savedBytes = isValid ? (cache?.data.length ?? 0) : 0;
  const savedWorkMs = isValid ? (cache?.workMs ?? 0) : 0;
  const workToExtendMs = Math.max(minWorkMs, 2 * savedWorkMs);
  const save = (workMs = 0): void => {
    // The next start would reject such data, and an earlier, valid cache would be lost.
    if (!fingerprintV8Flags().equals(flagsAtStart)) return;
    const current = script.createCachedData();
    // V8 discards the code of functions that have not run for a while, such as those of startup.
    // Data without that code would slow down every later start, so it must not become the cache.
    // The threshold still doubles, or every later run like this one would create the data again.
    const hasLostCode = current.length < savedBytes || hasLostStartupCode();
    const data = hasLostCode ? readCache(cachePath, checksum, file)?.data : current;
    if (data === undefined) return;
    savedBytes = data.length;
    try {
      writeCache(cachePath, checksum, { data, workMs: hasLostCode ? workToExtendMs : workMs });
    } catch {
      // An unwritable cache directory only makes the next start slower.
    }
  };
  const extendCache = (workMs: number): void => {
    if (workMs >= workToExtendMs) save(workMs);
  };
  if (isValid) return { exports: module.exports, extendCache };
  return { exports: module.exports, extendCache, saveCache: save };
}

/**
 * The first 16 bytes of any cached data hold the hash of V8's current flags. Loading node:v8 for
 * `cachedDataVersionTag` would delay the start.
 */
const fingerprintV8Flags = (): Buffer => new Script('').createCachedData().subarray(0, 16);

/**
 * Returns a function that tells whether V8 has discarded code that last ran at the time of this
 * call. It watches a tiny script, which ages as that code does.
 */
function watchForDiscardedCode(): () => boolean {
  const script = new Script('0');
  const bytesAtStart = script.createCachedData().length;
  return () => script.createCachedData().length < bytesAtStart;
}

/** Returns the CPU time of this process since `start`, or since it began. */
export function cpuMsSince(start?: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
}

/** Reads the script into its CommonJS wrapper. Concatenating strings would copy megabytes again. */
function readWrapped(path: string): Buffer {
  const [head, tail] = ['(function(exports,require,module,__filename,__dirname){', '\n})'];
  const file = openSync(path, 'r');
  try {
    const end = head.length + fstatSync(file).size;
    const bytes = Buffer.allocUnsafeSlow(end + tail.length);
    for (let offset = bytes.write(head); offset < end;) {
      const count = readSync(file, bytes, offset, end - offset, null);
      if (count === 0) throw new Error(`${path} was truncated while it was read`);
      offset += count;
    }
    bytes.write(tail, end);
    return bytes;
  } finally {
    closeSync(file);
  }
}

function readCache(path: string, checksum: number, script: string): Cache | undefined {
  const bytes = readTrusted(path, script);
  if (bytes === undefined || bytes.length < headerBytes || bytes.readUInt32LE(0) !== checksum)
    return undefined;
  const data = bytes.subarray(headerBytes);
  return bytes.readUInt32LE(4) === crc32(data)
    ? { data, workMs: bytes.readUInt32LE(8) }
    : undefined;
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

/** Concurrent processes and threads each write their own temporary file, and the last rename wins. */
function writeCache(path: string, checksum: number, { data, workMs }: Cache): void {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(checksum, 0);
  header.writeUInt32LE(crc32(data), 4);
  header.writeUInt32LE(Math.round(workMs), 8);
  const tempPath = `${path}.${process.pid}.${threadId}`;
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
