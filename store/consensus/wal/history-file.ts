// Keeps a copy of the announced history (state/history-id.ts) beside the WAL, for a repair that
// cannot read it from the database.
import { Buffer } from 'node:buffer';
import type { WalDisk } from './disk.ts';

const fileName = 'history';
const temporaryName = 'history.tmp';

export function readHistoryFile(disk: WalDisk): string | undefined {
  if (!disk.list().includes(fileName)) return undefined;
  const file = disk.open(fileName);
  try {
    return Buffer.from(file.read(0, file.sizeBytes)).toString();
  } finally {
    file.close();
  }
}

/** Replaces the file atomically, unless it already has this content. */
export function writeHistoryFile(disk: WalDisk, history: string): void {
  if (readHistoryFile(disk) === history) return;
  const bytes = Buffer.from(history);
  const file = disk.create(temporaryName, bytes.length);
  try {
    file.write(0, bytes);
    file.syncNow();
  } finally {
    file.close();
  }
  disk.rename(temporaryName, fileName);
  disk.syncDir();
}
