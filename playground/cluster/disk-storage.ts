// A member's WAL and backend on a disk image. Reads are synchronous, so they use the member's own
// copy, like a page cache. Every change also goes to the disk that the supervisor holds.
import { randomBytes } from 'node:crypto';
import { memoryBackend, type Backend } from '../../store/backend/backend.ts';
import type { BackendStorage } from '../../store/consensus/backend-storage.ts';
import type { SyncWrapper, WalDisk, WalFile } from '../../store/consensus/wal/disk.ts';
import type { MemberStorage } from '../../store/index.ts';
import { applyChange, walFile, type DiskChange, type DiskImage } from './disk-image.ts';

export interface DiskWriter {
  write(change: DiskChange): void;
  /** Resolves when all earlier changes are on the disk. */
  sync(): Promise<void>;
}

/** @param copy The content of the disk. The storage takes it over. */
export const diskStorage = (copy: DiskImage, disk: DiskWriter): MemberStorage => ({
  listWalFiles: () => [...copy.wal.keys()],
  openWalDisk: (wrapSync) => openWalDisk(copy, disk, wrapSync),
  backendStorage: openBackendStorage(copy, disk),
});

function openWalDisk(copy: DiskImage, disk: DiskWriter, wrapSync: SyncWrapper): WalDisk {
  const change = (diskChange: DiskChange): void => {
    applyChange(copy, diskChange);
    disk.write(diskChange);
  };
  const open = (openedName: string): WalFile => {
    const file = walFile(copy, openedName);
    // An open file can be renamed.
    const name = (): string => [...copy.wal].find(([, each]) => each === file)?.[0] ?? openedName;
    return {
      get sizeBytes() {
        return file.sizeBytes;
      },
      read(offset, length) {
        const bytes = Buffer.alloc(Math.max(0, Math.min(length, file.sizeBytes - offset)));
        bytes.set(file.bytes.subarray(offset, offset + bytes.length));
        return bytes;
      },
      write: (offset, bytes) => {
        change({ type: 'write', name: name(), offset, bytes });
      },
      zeroFrom: (offset) => {
        change({ type: 'zero', name: name(), offset });
      },
      sync: () => wrapSync(() => disk.sync()),
      syncNow: relyOnOrder,
      close: () => undefined,
    };
  };
  return {
    path: (name) => name,
    list: () => [...copy.wal.keys()].sort(),
    create(name, sizeBytes) {
      change({ type: 'create', name, sizeBytes });
      return open(name);
    },
    open,
    rename: (name, to) => {
      change({ type: 'rename', name, to });
    },
    remove: (name) => {
      change({ type: 'remove', name });
    },
    syncDir: relyOnOrder,
    randomUint32: () => randomBytes(4).readUInt32LE(),
  };
}

/**
 * A worker cannot block until the disk has a change, and does not have to: everything that it sends
 * later takes the same channel, so the change arrives first.
 */
const relyOnOrder = (): void => undefined;

function openBackendStorage(copy: DiskImage, disk: DiskWriter): BackendStorage {
  const load = async (database: 'current' | 'staged'): Promise<Backend> => {
    const backend = memoryBackend();
    await backend.commit([...copy[database].values()]);
    copy[database].clear();
    return backend;
  };
  let staged: Backend | undefined;
  let { sealedIndex } = copy;
  const endStaging = (type: 'adopt' | 'discard'): void => {
    staged = undefined;
    sealedIndex = undefined;
    disk.write({ type });
  };
  return {
    open: async () => writeThrough(await load('current'), 'current', disk, copy.fileBytes),
    stage() {
      endStaging('discard');
      staged = memoryBackend();
      return Promise.resolve(writeThrough(staged, 'staged', disk));
    },
    seal(index) {
      sealedIndex = index;
      disk.write({ type: 'seal', index });
      return disk.sync();
    },
    sealedIndex: () => sealedIndex,
    async adopt() {
      const backend = staged ?? (await load('staged'));
      endStaging('adopt');
      await disk.sync();
      return writeThrough(backend, 'current', disk);
    },
    discard() {
      endStaging('discard');
      return disk.sync();
    },
  };
}

/** As in etcd, the file reuses the space of deleted rows, and only a defragmentation shrinks it. */
function writeThrough(
  backend: Backend,
  database: 'current' | 'staged',
  disk: DiskWriter,
  savedFileBytes = 0,
): Backend {
  let fileBytes = 0;
  const resize = (bytes: number): void => {
    fileBytes = bytes;
    if (database === 'current') disk.write({ type: 'resize', fileBytes });
  };
  resize(Math.max(savedFileBytes, backend.bytesInUse()));
  return {
    volatile: false,
    get: (bucket, key) => backend.get(bucket, key),
    scan: (bucket, start) => backend.scan(bucket, start),
    view: () => backend.view(),
    fileBytes: () => fileBytes,
    bytesInUse: () => backend.bytesInUse(),
    defragment() {
      resize(backend.bytesInUse());
      return disk.sync();
    },
    close: () => backend.close(),
    async commit(writes) {
      disk.write({ type: 'commit', database, writes });
      await disk.sync();
      await backend.commit(writes);
      if (backend.bytesInUse() > fileBytes) resize(backend.bytesInUse());
    },
  };
}
