// The simulation replaces nodeDisk, and a killed process loses no cached page. Only these tests,
// which observe the system calls, therefore notice a missing fsync.
import fs from 'node:fs';
import { join } from 'node:path';
import { nodeDisk } from '../../../../store/consensus/wal/disk.ts';
import { createDirectory } from './temporary-directory.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

afterEach(() => {
  jest.restoreAllMocks();
});

function createFile(sizeBytes: number) {
  const directory = createDirectory();
  const disk = nodeDisk(directory);
  const file = disk.create('a', sizeBytes);
  onTestFinished(() => {
    file.close();
  });
  return { directory, disk, file, path: join(directory, 'a') };
}

const inodeOf = (path: string): number => fs.statSync(path).ino;

function recordSyncedInodes(): number[] {
  const inodes: number[] = [];
  jest.spyOn(fs, 'fsyncSync').mockImplementation((fd) => void inodes.push(fs.fstatSync(fd).ino));
  return inodes;
}

describe('nodeDisk', () => {
  it('syncs the parent of a directory that it creates', () => {
    const parent = createDirectory();
    const synced = recordSyncedInodes();
    nodeDisk(join(parent, 'wal'));
    expect(synced.splice(0)).toEqual([inodeOf(parent)]);
    nodeDisk(join(parent, 'wal'));
    expect(synced).toEqual([]);
  });

  it('syncs a file and its directory', () => {
    const { directory, disk, file, path } = createFile(8);
    const synced = recordSyncedInodes();
    file.syncNow();
    disk.syncDir();
    expect(synced).toEqual([path, directory].map(inodeOf));
  });

  it('waits for fdatasync, and reports its failure without a retry', async () => {
    const { file, path } = createFile(8);
    const fdatasync = jest.spyOn(fs, 'fdatasync').mockReturnValue(undefined);
    const syncing = file.sync();
    const [fd, finish] = fdatasync.mock.calls[0]!;
    expect(fs.fstatSync(fd).ino).toBe(inodeOf(path));
    finish(new Error('EIO'));
    await expect(syncing).rejects.toThrow('EIO');
    expect(fdatasync).toHaveBeenCalledTimes(1);
  });

  it('completes short writes and reads', () => {
    const { file, path } = createFile(8);
    type Transfer = (
      fd: number,
      bytes: Uint8Array,
      at: number,
      length: number,
      position: number,
    ) => number;
    const calls: Record<'readSync' | 'writeSync', Transfer> = fs;
    for (const name of ['readSync', 'writeSync'] as const) {
      const transfer = calls[name];
      jest
        .spyOn(calls, name)
        .mockImplementation((fd, bytes, at, length, position) =>
          transfer(fd, bytes, at, Math.min(length, 2), position),
        );
    }
    file.write(1, Buffer.from('abcde'));
    const read = file.read(2, 3);
    jest.restoreAllMocks();
    expect(read).toEqual(Buffer.from('bcd'));
    expect(fs.readFileSync(path, 'latin1')).toBe('\0abcde\0\0');
  });

  it('overwrites, grows and zeroes a file without touching its other bytes', () => {
    const { file, path } = createFile(4);
    file.write(2, Buffer.from('abcd'));
    file.write(1, Buffer.from('xy'));
    expect(file.read(0, 99)).toEqual(Buffer.from('\0xybcd'));
    file.zeroFrom(4);
    expect(fs.readFileSync(path, 'latin1')).toBe('\0xyb\0\0');
    fs.truncateSync(path, 3);
    expect(file.read(1, 99)).toEqual(Buffer.from('xy'));
  });

  it('allocates 128 KiB after a write of up to 8 KiB into a hole', () => {
    const { file } = createFile(1 << 20);
    const writeSync = jest.spyOn(fs, 'writeSync');
    let offset = 0;
    for (const kib of [9, 8, 127, 1, 1]) {
      file.write(offset, Buffer.alloc(kib << 10));
      offset += kib << 10;
    }
    expect(writeSync.mock.calls.map(([, { length }]) => length >> 10)).toEqual([
      9, 8, 128, 127, 1, 1, 128,
    ]);
  });

  it('lists files by name, whatever order the system returns', () => {
    const { disk } = createFile(0);
    const calls: { readdirSync: (path: string) => string[] } = fs;
    jest.spyOn(calls, 'readdirSync').mockReturnValueOnce(['b', 'c', 'a']);
    expect(disk.list()).toEqual(['a', 'b', 'c']);
  });

  it('returns different random numbers', () => {
    const { disk } = createFile(0);
    expect(new Set([1, 2, 3].map(() => disk.randomUint32())).size).toBeGreaterThan(1);
  });
});
