// The crash test loop: a child process writes and is killed with SIGKILL after a number of
// acknowledgements, then its data directory is compared with what was acknowledged. Used by
// crash.gate.test.ts (a few rounds) and `node test/store/crash-stress.ts`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { openMember, prefixEnd } from '../../store/index.ts';

export interface Acknowledged {
  /** The last acknowledged value of each key. */
  readonly values: Map<string, number>;
  revision: number;
  kills: number;
}

const writer = fileURLToPath(new URL('crash-writer.ts', import.meta.url));
const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (value: Uint8Array): string => Buffer.from(value).toString().trimEnd();

/**
 * Starts the writer and kills it after `killAfter` acknowledgements. Resolves once it has exited
 * and all its output has been read.
 */
export async function killWriter(
  dataDir: string,
  seen: Acknowledged,
  killAfter: number,
): Promise<void> {
  const from = Math.max(0, ...seen.values.values()) + 1000;
  const child = spawn(process.execPath, [writer, dataDir, String(from)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let lines = 0;
  const reader = createInterface({ input: child.stdout });
  reader.on('line', (line) => {
    if (line === 'ready') return;
    const [key = '', value = '', revision = ''] = line.split(' ');
    seen.values.set(key, Math.max(seen.values.get(key) ?? 0, Number(value)));
    seen.revision = Math.max(seen.revision, Number(revision));
    if (++lines === killAfter) child.kill('SIGKILL');
  });
  const [[, signal]] = await Promise.all([
    // Safe because Node.js documents these arguments of the exit event.
    once(child, 'exit') as Promise<[number | null, string | null]>,
    once(reader, 'close'),
  ]);
  if (signal !== 'SIGKILL') throw new Error(`the writer exited unexpectedly (${String(signal)})`);
  seen.kills++;
}

/** Describes each lost write and torn transaction in the data directory. */
export async function findLosses(dataDir: string, seen: Acknowledged): Promise<string[]> {
  const losses: string[] = [];
  const store = await openMember({ dataDir, onFatal: (error) => losses.push(String(error)) });
  const read = async (prefix: string): Promise<Map<string, number>> => {
    const { kvs, revision } = await store.store.range({
      key: bytes(prefix),
      end: prefixEnd(bytes(prefix)),
    });
    if (revision < seen.revision) losses.push(`revision went back: ${revision} < ${seen.revision}`);
    return new Map(kvs.map((kv) => [text(kv.key).slice(prefix.length), Number(text(kv.value))]));
  };
  const left = await read('left/');
  const right = await read('right/');
  for (const [key, value] of seen.values) {
    const found = right.get(key);
    if (found === undefined || found < value)
      losses.push(`${key}: ${value} lost, found ${String(found)}`);
  }
  for (const [key, value] of left) {
    if (right.get(key) !== value)
      losses.push(`${key}: half a transaction, ${value} and ${String(right.get(key))}`);
  }
  if (left.size !== right.size) losses.push(`${left.size} left keys, ${right.size} right keys`);
  await store.close();
  return losses;
}
