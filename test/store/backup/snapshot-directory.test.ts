import fs from 'node:fs';
import { SnapshotDirectory } from '../../../store/backup/snapshot-directory.ts';
import { useFiles } from '../../support/use-files.ts';

/** Saves one complete and one partial file for the member in `data`. */
function save(path) {
  useFiles({ 'data/member/wal/0.wal': '', 'other/member/wal/0.wal': '', 'shared/notes': '' });
  if (path === 'link') fs.symlinkSync('../shared', 'data/snapshots');
  else fs.mkdirSync(path, { recursive: true });
  const directory = new SnapshotDirectory(path === 'link' ? 'data/snapshots' : path, 'data');
  fs.writeFileSync(directory.pathFor(0, 2), '');
  fs.writeFileSync(`${directory.pathFor(1, 3)}.0123abcd.part`, '');
}

/** Tries to delete everything, and returns the number of files that are left. */
function deleteAll(path, dataDir) {
  const directory = new SnapshotDirectory(path, dataDir);
  directory.pathFor(2, 4);
  for (const file of directory.list()) directory.remove(file);
  return directory.list().length;
}

const copy = () => fs.cpSync('data', 'copy', { recursive: true, preserveTimestamps: true });

it.each(['shared', 'data/snapshots'])('only the writer deletes its files in %s', (path) => {
  save(path);
  copy();
  for (const dataDir of ['other', 'copy', undefined]) expect(deleteAll(path, dataDir)).toBe(2);
  expect(deleteAll(path, 'data')).toBe(0);
});

it('a copy of a data directory owns the snapshots that were copied with it', () => {
  save('data/snapshots');
  copy();
  expect(deleteAll('copy/snapshots', 'copy')).toBe(0);
});

it('a copy of a data directory does not own the snapshots behind a link', () => {
  save('link');
  copy();
  expect(deleteAll('copy/snapshots', 'copy')).toBe(2);
});

it('a data directory that was renamed still owns its snapshots', () => {
  save('shared');
  fs.renameSync('data', 'moved');
  expect(deleteAll('shared', 'moved')).toBe(0);
});

it('the snapshots from before a recovery are kept', () => {
  save('data/snapshots');
  fs.renameSync('data/member', 'data/member.old');
  fs.mkdirSync('data/member');
  expect(deleteAll('data/snapshots', 'data')).toBe(2);
});

it("the files of 0.12.0 are listed, and the operator's copies are not", () => {
  const name = 'shared/snapshot-20261122T101500.250Z-r42.db';
  useFiles({ [name]: '', [`${name}.gz`]: '' });
  expect(new SnapshotDirectory('shared', undefined).list()).toEqual([
    { path: name, timeMs: Date.parse('2026-11-22T10:15:00.250Z'), revision: 42, isPartial: false },
  ]);
});
