// Benchmarks of the embedded store: in-process durable puts, and restart cost with a million keys.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMember, type Member } from '../../../store/index.ts';

const value = Buffer.alloc(1024, 'v');
const line = (name: string, result: string): string => `${name.padEnd(60)} ${result}`;

const open = (dataDir: string): Promise<Member> =>
  openMember({
    dataDir,
    quotaBytes: -1,
    onFatal: (error) => {
      throw error;
    },
  });

async function withTempDir<T>(run: (dir: string) => Promise<T>): Promise<T> {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-bench-'));
  try {
    return await run(dir);
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

async function fill(
  member: Member,
  from: number,
  count: number,
  concurrency: number,
  bytes: Uint8Array,
): Promise<void> {
  let next = from;
  const put = async (): Promise<void> => {
    while (next < from + count) {
      const key = Buffer.from(`/registry/bench/default/key-${String(next++).padStart(8, '0')}`);
      const success = [{ type: 'put', key, value: bytes }] as const;
      await member.store.txn({ compare: [], success, failure: [] });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, put));
}

export function durablePuts(): Promise<string[]> {
  return withTempDir(async (dataDir) => {
    const member = await open(dataDir);
    const lines: string[] = [];
    let from = 0;
    for (const [concurrency, count] of [
      [1, 3000],
      [64, 40_000],
      [256, 100_000],
    ] as const) {
      const started = performance.now();
      await fill(member, from, count, concurrency, value);
      from += count;
      const perSecond = (count * 1000) / (performance.now() - started);
      lines.push(
        line(
          `durable puts of 1 KB in the process, ${concurrency} at a time`,
          `${Math.round(perSecond)}/s`,
        ),
      );
    }
    await member.close();
    return lines;
  });
}

/**
 * Measures memory use and reopen time. The first 100,000 values are 1 KB; the rest are 100 bytes.
 */
export function growth(): Promise<string[]> {
  return withTempDir(async (dataDir) => {
    const lines: string[] = [];
    const rss = (): number => {
      (globalThis as { gc?: () => void }).gc?.(); // Safe because node --expose-gc defines gc.
      return process.memoryUsage().rss;
    };
    const before = rss();
    let member = await open(dataDir);
    await fill(member, 0, 100_000, 256, value);
    await member.close();
    member = await open(dataDir);
    lines.push(
      line(
        'memory (RSS) that 100,000 keys of 1 KB add, opened again',
        `${Math.round((rss() - before) / 1e6)} MB`,
      ),
    );
    await fill(member, 100_000, 900_000, 256, value.subarray(0, 100));
    await member.close();
    const started = performance.now();
    member = await open(dataDir);
    lines.push(
      line(
        'opening a store of 1,000,000 keys',
        `${((performance.now() - started) / 1000).toFixed(1)} s`,
      ),
      line('memory (RSS) with it', `${Math.round(rss() / 1e6)} MB`),
    );
    await member.close();
    return lines;
  });
}
