// Stores a member's backend on disk. An incoming snapshot is staged in the directory `incoming`,
// then renamed to `db.snapshot-<hex index>` when it is complete. One more rename makes it the
// database.
import fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseFiles } from '../backend/database-files.ts';
import { openLmdbBackend, type LmdbOptions, type LmdbBackend } from '../backend/lmdb-backend.ts';
import { syncPath } from '../../runtime/files/sync-path.ts';
import { BackendMissingError } from '../recovery-advice.ts';
import type { BackendStorage } from './backend-storage.ts';

const fileName = 'db';
const stagingName = 'incoming';
const sealedPattern = /^db\.snapshot-([0-9a-f]{16})$/;

export function lmdbBackendStorage(dir: string, initial: LmdbOptions = {}): BackendStorage {
  let options = initial;
  let current: LmdbBackend | undefined;
  let staged: LmdbBackend | undefined;
  let hasSealed = false;
  const staging = join(dir, stagingName);
  const findSealed = (): string | undefined =>
    listDir(dir).find((name) => sealedPattern.test(name));
  const discard = async (): Promise<void> => {
    await staged?.close();
    staged = undefined;
    fs.rmSync(staging, { recursive: true, force: true });
    for (const name of listDir(dir))
      if (sealedPattern.test(name)) fs.rmSync(join(dir, name), { force: true });
  };
  return {
    setFormat(format) {
      options = { ...initial, format };
    },
    async open() {
      current = await openLmdbBackend(dir, options);
      return current;
    },
    requireCurrent() {
      const path = new DatabaseFiles(dir).current();
      const sizeBytes = fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
      if (sizeBytes === 0) throw new BackendMissingError(path);
    },
    moveAside: () => Promise.resolve(moveAside(dir)),
    async stage() {
      await discard();
      staged = await openLmdbBackend(staging, options);
      return staged;
    },
    async seal(index) {
      // Every commit was flushed, so only the directory entry needs an fsync.
      await staged?.close();
      staged = undefined;
      const name = `db.snapshot-${index.toString(16).padStart(16, '0')}`;
      fs.renameSync(join(staging, fileName), join(dir, name));
      syncPath(dir);
      hasSealed = true;
      fs.rmSync(staging, { recursive: true, force: true });
    },
    sealedIndex() {
      const hex = sealedPattern.exec(findSealed() ?? '')?.[1];
      return hex === undefined ? undefined : parseInt(hex, 16);
    },
    async adopt() {
      const name = findSealed();
      if (name === undefined) throw new Error('there is no sealed snapshot to adopt');
      await current?.retire();
      const files = new DatabaseFiles(dir, options.files);
      files.finishReplace(files.replace(join(dir, name)));
      // A running member adopts the file that it has just written.
      current = await openLmdbBackend(dir, { ...options, skipsCheck: hasSealed });
      return current;
    },
    discard,
  };
}

function moveAside(dir: string): string | undefined {
  const path = new DatabaseFiles(dir).current();
  if (!fs.existsSync(path)) return undefined;
  for (let number = 1; ; number++) {
    const keptPath = join(dir, `db.damaged-${number}`);
    if (fs.existsSync(keptPath)) continue;
    fs.renameSync(path, keptPath);
    syncPath(dir);
    return keptPath;
  }
}

const listDir = (dir: string): string[] => (fs.existsSync(dir) ? fs.readdirSync(dir) : []);
