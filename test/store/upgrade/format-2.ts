// Makes and recognizes directories of format 2 without a build of an earlier release.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { nodeDisk } from '../../../store/consensus/wal/disk.ts';
import { isSegmentName } from '../../../store/consensus/wal/segments.ts';
import { openExistingWal, Wal } from '../../../store/consensus/wal/wal.ts';

const walDirOf = (dataDir) => join(dataDir, 'member', 'wal');

/** The member must be stopped. */
export function readFormat(dataDir) {
  const log = openExistingWal(nodeDisk(walDirOf(dataDir)));
  log.close();
  return log.formatVersion;
}

export const hasCompressedValues = (dataDir) =>
  fs.readFileSync(join(dataDir, 'member', 'snap', 'db')).includes('\xffzst', 0, 'latin1');

/** Rewrites the WAL of a stopped member that has stored no large value yet. */
export async function rewriteAsFormat2(dataDir) {
  assert(!hasCompressedValues(dataDir));
  const dir = walDirOf(dataDir);
  const old = openExistingWal(nodeDisk(dir));
  old.close();
  for (const name of fs.readdirSync(dir).filter(isSegmentName)) fs.rmSync(join(dir, name));
  const { identity, hardState } = old;
  const log = new Wal(nodeDisk(dir), { identity, start: old.snapshot(), formatVersion: 2 });
  await log.save({ hardState, entries: old.entries(old.firstIndex, old.lastIndex + 1, Infinity) });
  log.close();
}
