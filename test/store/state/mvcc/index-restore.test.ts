import { estimateStoredBytes } from '../../../../store/state/mvcc/index-restore.ts';

// LMDB stores a node of up to 2,038 bytes inline, and a larger value in pages with a 16-byte header.
it.each([
  [0, 41],
  [1997, 2038],
  [1998, 41 + 4096],
  [4080, 41 + 4096],
  [4081, 41 + 8192],
])('estimateStoredBytes counts a value of %i bytes as %i', (length, expected) => {
  expect(estimateStoredBytes(17, length)).toBe(expected);
});
