// A member's disk as plain data. The supervisor holds it, so that it outlives the member's worker.
import type { BackendWrite } from '../../store/backend/backend.ts';
import { keyToString } from '../../store/backend/sorted-map.ts';

export interface WalFileImage {
  sizeBytes: number;
  /** The file is sparse: it has only zeros after these bytes. */
  bytes: Uint8Array;
}

/** The rows of a backend, by bucket and key. */
export type DatabaseImage = Map<string, BackendWrite>;

export interface DiskImage {
  readonly wal: Map<string, WalFileImage>;
  current: DatabaseImage;
  /** The size of that database's file, including the space that deleted rows have left. */
  fileBytes: number;
  /** A snapshot from the leader. It is complete if `sealedIndex` is set. */
  staged: DatabaseImage;
  sealedIndex: number | undefined;
}

export type DiskChange =
  | { type: 'create'; name: string; sizeBytes: number }
  | { type: 'write'; name: string; offset: number; bytes: Uint8Array }
  | { type: 'zero'; name: string; offset: number }
  | { type: 'rename'; name: string; to: string }
  | { type: 'remove'; name: string }
  | { type: 'commit'; database: 'current' | 'staged'; writes: readonly BackendWrite[] }
  | { type: 'resize'; fileBytes: number }
  | { type: 'seal'; index: number }
  | { type: 'adopt' | 'discard' };

export const emptyDisk = (): DiskImage => ({
  wal: new Map(),
  current: new Map(),
  fileBytes: 0,
  staged: new Map(),
  sealedIndex: undefined,
});

export function walFile({ wal }: DiskImage, name: string): WalFileImage {
  const file = wal.get(name);
  if (file === undefined) throw new Error(`the WAL has no file ${name}`);
  return file;
}

export function applyChange(disk: DiskImage, change: DiskChange): void {
  switch (change.type) {
    case 'create':
      disk.wal.set(change.name, { sizeBytes: change.sizeBytes, bytes: new Uint8Array(0) });
      return;
    case 'write':
      writeAt(walFile(disk, change.name), change.offset, change.bytes);
      return;
    case 'zero':
      walFile(disk, change.name).bytes.fill(0, change.offset);
      return;
    case 'rename':
      disk.wal.set(change.to, walFile(disk, change.name));
      disk.wal.delete(change.name);
      return;
    case 'remove':
      disk.wal.delete(change.name);
      return;
    case 'commit':
      for (const write of change.writes) {
        const id = `${write.bucket}/${keyToString(write.key)}`;
        if (write.value === undefined) disk[change.database].delete(id);
        else disk[change.database].set(id, write);
      }
      return;
    case 'resize':
      disk.fileBytes = change.fileBytes;
      return;
    case 'seal':
      disk.sealedIndex = change.index;
      return;
    case 'adopt':
    case 'discard':
      if (change.type === 'adopt') disk.current = disk.staged;
      disk.staged = new Map();
      disk.sealedIndex = undefined;
  }
}

function writeAt(file: WalFileImage, offset: number, bytes: Uint8Array): void {
  const end = offset + bytes.length;
  file.sizeBytes = Math.max(file.sizeBytes, end);
  if (end > file.bytes.length) {
    const grown = new Uint8Array(Math.min(2 * end, file.sizeBytes));
    grown.set(file.bytes);
    file.bytes = grown;
  }
  file.bytes.set(bytes, offset);
}
