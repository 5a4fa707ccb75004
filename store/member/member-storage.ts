// Where a member keeps its WAL and its backend: in a data directory, unless the caller supplies
// another place.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LmdbOptions } from '../backend/lmdb-backend.ts';
import { ensureDirectory } from '../data-dir.ts';
import type { BackendStorage } from '../consensus/backend-storage.ts';
import { lmdbBackendStorage } from '../consensus/lmdb-backend-storage.ts';
import { nodeDisk, type SyncWrapper, type WalDisk } from '../consensus/wal/disk.ts';

export interface MemberStorage {
  /** The file names in the WAL's directory, which may not exist yet. */
  listWalFiles(): readonly string[];
  /** If this is absent, only opening the backend shows whether it has data. */
  hasDatabase?(): boolean;
  /** The disk must run every `WalFile.sync` through `wrapSync`. */
  openWalDisk(wrapSync: SyncWrapper): WalDisk;
  readonly backendStorage: BackendStorage;
}

export function dataDirStorage(dataDir: string, options: LmdbOptions): MemberStorage {
  const walDir = join(dataDir, 'member', 'wal');
  const databaseDir = join(dataDir, 'member', 'snap');
  return {
    listWalFiles: () => (existsSync(walDir) ? readdirSync(walDir) : []),
    hasDatabase: () => existsSync(databaseDir),
    openWalDisk: (wrapSync) => {
      ensureDirectory(walDir);
      return nodeDisk(walDir, wrapSync);
    },
    backendStorage: lmdbBackendStorage(databaseDir, options),
  };
}
