// Stores a member's backend on disk. An incoming snapshot is staged in the directory `incoming`,
// then renamed to `db.snapshot-<hex index>` when it is complete. One more rename makes it the
// database.
import fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseFiles } from '../backend/database-files.js';
import { openLmdbTables, type LmdbOptions, type LmdbTables } from '../backend/lmdb-backend.js';
import { syncPath } from '../../runtime/sync-path.js';
import type { TablesHome } from './backend-storage.js';

const fileName = 'db';
const stagingName = 'incoming';
const sealedPattern = /^db\.snapshot-([0-9a-f]{16})$/;

export function lmdbTablesHome(folder: string, options: LmdbOptions = {}): TablesHome {
  let current: LmdbTables | undefined;
  let staged: LmdbTables | undefined;
  const staging = join(folder, stagingName);
  const sealed = (): string | undefined => namesIn(folder).find((name) => sealedPattern.test(name));
  const discard = async (): Promise<void> => {
    await staged?.close();
    staged = undefined;
    fs.rmSync(staging, { recursive: true, force: true });
    for (const name of namesIn(folder))
      if (sealedPattern.test(name)) fs.rmSync(join(folder, name), { force: true });
  };
  return {
    async open() {
      current = await openLmdbTables(folder, options);
      return current;
    },
    async stage() {
      await discard();
      staged = await openLmdbTables(staging, options);
      return staged;
    },
    async seal(index) {
      // Every commit was flushed, so only the directory entry needs an fsync.
      await staged?.close();
      staged = undefined;
      const name = `db.snapshot-${index.toString(16).padStart(16, '0')}`;
      fs.renameSync(join(staging, fileName), join(folder, name));
      syncPath(folder);
      fs.rmSync(staging, { recursive: true, force: true });
    },
    sealedIndex() {
      const hex = sealedPattern.exec(sealed() ?? '')?.[1];
      return hex === undefined ? undefined : parseInt(hex, 16);
    },
    async adopt() {
      const name = sealed();
      if (name === undefined) throw new Error('there is no sealed snapshot to adopt');
      await current?.retire();
      const files = new DatabaseFiles(folder, options.files);
      files.finishReplace(files.replace(join(folder, name)));
      current = await openLmdbTables(folder, options);
      return current;
    },
    discard,
  };
}

const namesIn = (folder: string): string[] => (fs.existsSync(folder) ? fs.readdirSync(folder) : []);
