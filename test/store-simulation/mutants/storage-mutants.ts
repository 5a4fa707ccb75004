// Mutants of persistence: the WAL, the backend and snapshot installation.
import type { WalDisk, WalFile } from '../../../store/consensus/wal/disk.ts';
import { Wal } from '../../../store/consensus/wal/wal.ts';
import { SimulatedDisk } from '../disk.ts';
import { SimulatedBackendStorage } from '../backend-storage.ts';
import { SimulatedBackend } from '../backend.ts';
import { patch, type Mutant } from './patch.ts';

function patchFile(change: (file: WalFile) => Partial<WalFile>): () => void {
  const changed = (file: WalFile): WalFile => ({
    get sizeBytes() {
      return file.sizeBytes;
    },
    read: (offset, length) => file.read(offset, length),
    write: (offset, bytes) => {
      file.write(offset, bytes);
    },
    zeroFrom: (offset) => {
      file.zeroFrom(offset);
    },
    sync: () => file.sync(),
    syncNow: () => {
      file.syncNow();
    },
    close: () => {
      file.close();
    },
    ...change(file),
  });
  return patch(
    SimulatedDisk.prototype,
    'mount',
    (mount) =>
      function (this: SimulatedDisk, process): WalDisk {
        const disk = mount.call(this, process);
        return {
          ...disk,
          create: (name, sizeBytes) => changed(disk.create(name, sizeBytes)),
          open: (name) => changed(disk.open(name)),
        };
      },
  );
}

export const storageMutants: readonly Mutant[] = [
  {
    name: 'no fsync of the log',
    how: 'the log says "saved" as soon as it is written to the page cache',
    install: () => patchFile(() => ({ sync: () => Promise.resolve() })),
  },
  {
    name: 'the fsync is not awaited',
    how: 'a save counts as done while its sync is under way (etcd-io/etcd#14370)',
    install: () =>
      patch(
        Wal.prototype,
        'save',
        (save) =>
          function (this: Wal, batch) {
            save.call(this, batch).catch(() => undefined);
            return Promise.resolve();
          },
      ),
  },
  {
    name: 'fsync errors are ignored',
    how: 'a failed fsync is treated as successful',
    focus: { kinds: ['sync error', 'blackout'], everyMs: 200 },
    install: () => patchFile((file) => ({ sync: () => file.sync().catch(() => undefined) })),
  },
  {
    name: 'the applied index is stored apart from the data',
    how: 'the index is committed first, the keys after it',
    install: () =>
      patch(
        SimulatedBackend.prototype,
        'mount',
        (mount) =>
          function (this: SimulatedBackend, process) {
            const backend = mount.call(this, process);
            return {
              ...backend,
              commit: async (writes) => {
                await backend.commit(writes.filter(({ bucket }) => bucket === 'meta'));
                await backend.commit(writes.filter(({ bucket }) => bucket !== 'meta'));
              },
            };
          },
      ),
  },
  {
    name: 'the applied index is not stored',
    how: 'after a restart entries that are in the backend are applied again',
    install: () =>
      patch(
        SimulatedBackend.prototype,
        'mount',
        (mount) =>
          function (this: SimulatedBackend, process) {
            const backend = mount.call(this, process);
            const isIndex = (key: Uint8Array): boolean =>
              Buffer.from(key).toString() === 'consistent_index';
            return {
              ...backend,
              commit: (writes) =>
                backend.commit(
                  writes.filter(({ bucket, key }) => bucket !== 'meta' || !isIndex(key)),
                ),
            };
          },
      ),
  },
  {
    name: 'revisions are used again after a restart',
    how: 'tombstones are not stored, so the revision of a delete is forgotten',
    install: () =>
      patch(
        SimulatedBackend.prototype,
        'mount',
        (mount) =>
          function (this: SimulatedBackend, process) {
            const backend = mount.call(this, process);
            return {
              ...backend,
              commit: (writes) =>
                backend.commit(
                  writes.filter(({ bucket, key }) => bucket !== 'key' || key.length < 18),
                ),
            };
          },
      ),
  },
  {
    name: 'a snapshot is installed before the WAL records it',
    how: 'the received backend replaces the old one before the snapshot record is durable',
    focus: { kinds: ['add learner', 'power at a disk operation', 'blackout'], everyMs: 150 },
    install: () =>
      patch(
        SimulatedBackendStorage.prototype,
        'mount',
        (mount) =>
          function (this: SimulatedBackendStorage, process) {
            const storage = mount.call(this, process);
            return {
              ...storage,
              seal: async (index) => {
                await storage.seal(index);
                await storage.adopt();
              },
              adopt: () => storage.open(),
            };
          },
      ),
  },
  {
    name: 'the torn tail of the WAL is not cleared',
    how: 'the remains of a torn write are not zeroed before appending',
    focus: { kinds: ['power at a disk operation', 'power', 'blackout'], everyMs: 150 },
    install: () => patchFile(() => ({ zeroFrom: () => undefined })),
  },
];
