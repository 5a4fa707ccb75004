// Accounts for the pages of an LMDB file, without the code that checks the file at startup.
import fs from 'node:fs';
import { readMetaPages } from '../../../store/backend/meta-pages.ts';

const pageHeaderBytes = 24;
const nodeHeaderBytes = 8;
const noPage = -1;

/** Returns the pages that are neither in use nor free, and those that are listed twice. */
export function findUnaccountedPages(path) {
  const fd = fs.openSync(path, 'r');
  try {
    const counts = countReferences(fd);
    const pagesWhere = (test) => [...counts.keys()].filter((page) => test(counts[page]));
    return {
      leaked: pagesWhere((count) => count === 0),
      repeated: pagesWhere((count) => count > 1),
    };
  } finally {
    fs.closeSync(fd);
  }
}

function countReferences(fd) {
  const [{ pageBytes, lastPage, mainTree, freeList }] = readMetaPages(fd);
  const counts = new Uint8Array(lastPage + 1).fill(1, 0, 2);
  const numberAt = (bytes, offset) => Number(bytes.readBigInt64LE(offset));

  function countRun(first, length) {
    for (let page = first; page < first + length; page++) counts[page]++;
  }

  function readRun(page, length) {
    const bytes = Buffer.allocUnsafe(length * pageBytes);
    fs.readSync(fd, bytes, 0, bytes.length, page * pageBytes);
    return { header: bytes, body: bytes.subarray(pageHeaderBytes) };
  }

  function countTree(record, onValue?) {
    const root = numberAt(record, 40);
    if (root !== noPage) countPage(root, onValue);
  }

  function countPage(page, onValue) {
    countRun(page, 1);
    const { header, body } = readRun(page, 1);
    const isBranch = (header.readUInt16LE(18) & 1) !== 0;
    for (let slot = 0; slot < header.readUInt16LE(20); slot += 2) {
      const node = body.subarray(body.readUInt16LE(slot));
      if (isBranch) countPage(node.readUIntLE(0, 6), onValue);
      else countLeafNode(node, onValue);
    }
  }

  function countLeafNode(node, onValue) {
    const value = node.subarray(nodeHeaderBytes + node.readUInt16LE(6));
    const type = ['inline', 'overflow', 'subtree'][node.readUInt16LE(4)];
    if (type === 'subtree') countTree(value);
    else if (type === 'inline') onValue?.(value);
    else {
      const [first, length] = [numberAt(value, 0), numberAt(value, 16)];
      countRun(first, length);
      onValue?.(readRun(first, length).body);
    }
  }

  /** A negative item is the length of the run that starts at the next item. */
  function countFreePages(list) {
    let length = 1;
    for (let i = 1; i <= numberAt(list, 0); i++) {
      const item = numberAt(list, 8 * i);
      if (item > 0) countRun(item, length);
      length = item < 0 ? -item : 1;
    }
  }

  countTree(mainTree);
  countTree(freeList, countFreePages);
  return counts;
}
