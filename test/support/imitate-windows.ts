// Makes `node:fs` reject what Windows rejects. It needs Linux, where /proc shows how each file is
// open and which files LMDB has mapped.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve, sep } from 'node:path';

function fail(code: string, syscall: string): never {
  throw Object.assign(new Error(`${code}: operation not permitted, ${syscall}`), { code, syscall });
}

function isReadOnly(fd: number): boolean {
  const flags = /^flags:\s+(\d+)/m.exec(fs.readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'))?.[1];
  return (parseInt(flags ?? '0', 8) & 3) === fs.constants.O_RDONLY;
}

/** Reports whether the file, or any file in the directory, is mapped into memory. */
function isMapped(path: fs.PathLike): boolean {
  const maps = fs.readFileSync('/proc/self/maps', 'utf8');
  const absolute = resolve(String(path));
  return maps.includes(` ${absolute}\n`) || maps.includes(` ${absolute}${sep}`);
}

/** Returns a function that undoes the imitation. */
export function imitateWindows(): () => void {
  const { fsyncSync, renameSync, rmSync } = fs;
  fs.fsyncSync = (fd) => {
    if (isReadOnly(fd)) fail('EPERM', 'fsync');
    fsyncSync(fd);
  };
  fs.renameSync = (from, to) => {
    const isOverDirectory = fs.statSync(to, { throwIfNoEntry: false })?.isDirectory() === true;
    if (isOverDirectory || isMapped(from) || isMapped(to)) fail('EPERM', 'rename');
    renameSync(from, to);
  };
  fs.rmSync = (path, options) => {
    if (isMapped(path)) fail('EBUSY', 'unlink');
    rmSync(path, options);
  };
  syncBuiltinESMExports();
  return () => {
    Object.assign(fs, { fsyncSync, renameSync, rmSync });
    syncBuiltinESMExports();
  };
}
