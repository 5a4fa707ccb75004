// The child process of the crash test. It writes pairs of keys continuously until it is killed, and
// prints one line per acknowledged write with a single synchronous write(2).
import fs from 'node:fs';
import { openMember } from '../../store/index.ts';

const [, , dataDir = '', from = '0'] = process.argv;
const writers = 16;
const store = await openMember({ dataDir, onFatal: () => process.exit(3) });
const bytes = (text: string): Uint8Array => Buffer.from(text);

let counter = Number(from);
async function write(writer: number): Promise<void> {
  for (;;) {
    const value = String(++counter);
    // Every third writer overwrites one key. The others add keys, so that the store also grows.
    const key = writer % 3 === 0 ? `same/${writer}` : `trail/${writer}/${value}`;
    const { revision } = await store.store.txn({
      compare: [],
      success: [
        { type: 'put', key: bytes(`left/${key}`), value: bytes(value.padEnd(counter % 700, ' ')) },
        { type: 'put', key: bytes(`right/${key}`), value: bytes(value) },
      ],
      failure: [],
    });
    fs.writeSync(1, `${key} ${value} ${revision}\n`);
    // Defragmentation runs concurrently with the other writers, so some kills interrupt it.
    if (counter % 60 === 0) await store.maintenance.defragment();
    if (counter % 500 === 0) await store.store.compact(revision - 1).catch(() => undefined);
  }
}
fs.writeSync(1, 'ready\n');
await Promise.all(Array.from({ length: writers }, (_, writer) => write(writer)));
