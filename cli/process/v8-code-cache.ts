// A script that keeps what V8 made of it, for its next run. Node's own compile cache knows newer versions of Node only, and keeps each
// function that was ever called; this one takes the functions that were called when it is told to.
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
  /** What the script exports, as a CommonJS module does. */
  readonly exports: unknown;
  /**
   * Writes the functions that were called up to now; undefined where they came from `kept`. At once, since it may be the last thing
   * that a process does.
   */
  readonly keep?: () => void;
}

/** The checksums of the script and of what was made of it: V8 itself compares the script's length only. */
const headerBytes = 8;

/** @param kept a file, which need not be there; it is not used where others may have written it */
export function runScript(file: string, kept: string | undefined): ScriptRun {
  const bytes = readFileSync(file);
  const checksum = crc32(bytes);
  // esbuild writes ASCII, which is read faster as such, but leaves regular expressions as they are.
  const text = bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8');
  const source = `(function(exports,require,module,__filename,__dirname){${text}\n})`;
  const cachedData = kept === undefined ? undefined : read(kept, checksum, file);
  const script = new Script(source, { filename: file, cachedData });
  // as: the function in `source`
  const run = script.runInThisContext() as (...given: readonly unknown[]) => void;
  const module = { exports: {} };
  run(module.exports, createRequire(file), module, file, dirname(file));
  // Another version of V8, or one with other flags, refuses what was kept.
  const isKept = cachedData !== undefined && script.cachedDataRejected === false;
  if (kept === undefined || isKept) return module;
  const keep = (): void => {
    write(kept, checksum, script.createCachedData());
  };
  return { exports: module.exports, keep };
}

function read(path: string, checksum: number, script: string): Buffer | undefined {
  const bytes = readOwn(path, script);
  if (bytes === undefined || bytes.length < headerBytes || bytes.readUInt32LE(0) !== checksum)
    return undefined;
  const data = bytes.subarray(headerBytes);
  return bytes.readUInt32LE(4) === crc32(data) ? data : undefined;
}

/**
 * The folder may be one for everybody, such as /tmp, and whoever writes what lies there decides what runs here. That is for who runs it,
 * for root and for the owner of the script, who could change that as well. Windows knows no such owners.
 */
function readOwn(path: string, script: string): Buffer | undefined {
  let file: number | undefined;
  try {
    // Somebody's pipe would be waited for until he writes to it.
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const { uid, mode } = fstatSync(file);
    const me = process.getuid?.();
    const isOwn = me === undefined || [me, 0, statSync(script).uid].includes(uid);
    const isOthers = me !== undefined && (mode & 0o022) !== 0;
    return isOwn && !isOthers ? readFileSync(file) : undefined;
  } catch {
    // It is not there, or it is somebody's who keeps it to himself.
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Several may start at once: each writes its own, the last rename wins. */
function write(path: string, checksum: number, data: Buffer): void {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(checksum, 0);
  header.writeUInt32LE(crc32(data), 4);
  const draft = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  try {
    writeFileSync(draft, Buffer.concat([header, data]), { mode: 0o644, flag: 'wx' });
    renameSync(draft, path);
  } catch (error) {
    // On a full disk each start would leave another one.
    rmSync(draft, { force: true });
    throw error;
  }
}
