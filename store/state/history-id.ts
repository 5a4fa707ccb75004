// A history ID tells apart clusters that were created with the same flags. These have the same
// cluster ID and member IDs, and reuse log indexes and terms, so Raft cannot tell them apart.
//
// The format is `REVISION.RANDOM`. A bootstrap or a restore stores only `REVISION.`, the revision
// at which the log starts. The members then agree on the rest: see consensus/assign-history-id.ts.
import { Buffer } from 'node:buffer';
import type { BackendWrite } from '../backend/backend.js';

/** The key in the `cluster` bucket. Backups omit it, because a restore starts a new history. */
export const historyIdKey = Buffer.from('historyId');

export const partialHistoryId = (startRevision: number): string => `${startRevision}.`;

export const isCompleteHistoryId = (id: string | undefined): boolean => id?.endsWith('.') === false;

export function completeHistoryId(partialId: string, random: () => number): string {
  const digits = Array.from({ length: 16 }, () => Math.floor(random() * 16).toString(16));
  return partialId + digits.join('');
}

/** Only two known IDs can conflict. A member that 0.4.0 or earlier has run may have none. */
export const historiesConflict = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && !a.startsWith(b) && !b.startsWith(a);

export const historyIdWrite = (id: string): BackendWrite => ({
  bucket: 'cluster',
  key: historyIdKey,
  value: Buffer.from(id),
});
