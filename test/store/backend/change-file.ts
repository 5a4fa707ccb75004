// Changes a database file without the store.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { open } from 'lmdb';
import { readMetaPages } from '../../../store/backend/meta-pages.ts';

/** Overwrites each occurrence in place, so that a running member sees the change. */
export function changeText(path, from, to) {
  const bytes = fs.readFileSync(path);
  assert(bytes.includes(from), `${path} does not contain ${from}`);
  const fd = fs.openSync(path, 'r+');
  for (let at = bytes.indexOf(from); at >= 0; at = bytes.indexOf(from, at + 1))
    fs.writeSync(fd, to, at);
  fs.closeSync(fd);
}

/** Commits to the `key` bucket as releases before 0.9.0 do. */
export async function writeWithoutChecksums(path, write) {
  const root = open({ path, noSubdir: true, overlappingSync: false });
  await write(root.openDB({ name: 'key', encoding: 'binary', keyEncoding: 'binary' }));
  await root.close();
}

/** Adds a page to a closed file that is neither in use nor free, as 0.9.0 could leave one. */
export function leakPage(path) {
  const fd = fs.openSync(path, 'r+');
  const [{ bytes, lastPage, pageBytes, transaction }] = readMetaPages(fd);
  const lastPageOffset = 144;
  bytes.writeBigUInt64LE(BigInt(lastPage + 1), lastPageOffset);
  fs.writeSync(fd, bytes, 0, bytes.length, (transaction % 2) * pageBytes);
  fs.ftruncateSync(fd, (lastPage + 2) * pageBytes);
  fs.closeSync(fd);
}
