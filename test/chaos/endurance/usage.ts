// Samples what a member holds, and decides whether that levels off.
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../support/until.ts';
import type { Members } from '../members.ts';

/** The last third of a run may exceed the second by this factor. The first fills the caches. */
const maxGrowth = 1.1;
/** Growth by less than this many megabytes, descriptors or files is noise. */
const minGrowth = 3;

export type Usage = Record<string, number>;

const megabytes = (bytes: number): number => Math.round(bytes / 1e5) / 10;

export async function sampleUsage(members: Members, member: number): Promise<Usage> {
  const pid = members.pidOf(member)!;
  const report = members.heapReportOf(member);
  rmSync(report, { force: true });
  process.kill(pid, 'SIGUSR2');
  await until(() => existsSync(report));
  const { heapUsed, external } = JSON.parse(readFileSync(report, 'utf8'));
  const anonymousKiB = /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1];
  const dir = members.dataDirOf(member);
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).flatMap((path) => {
    const stats = statSync(join(dir, path), { throwIfNoEntry: false });
    return stats?.isFile() ? [{ path, size: stats.size }] : [];
  });
  const sizeOf = (pattern: RegExp): number =>
    megabytes(files.reduce((sum, { path, size }) => sum + (pattern.test(path) ? size : 0), 0));
  return {
    'heap MB': megabytes(heapUsed),
    'buffers MB': megabytes(external),
    'anonymous RSS MB': megabytes(Number(anonymousKiB) * 1024),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    files: files.length,
    'database MB': sizeOf(/snap\/db$/),
    'all files MB': sizeOf(/./),
  };
}

/** Returns the median and the maximum of each figure for each third of the samples. */
export function summarizeThirds(samples: readonly Usage[]) {
  return Object.keys(samples[0] ?? {}).map((name) => {
    const thirds = [0, 1, 2].map((third) => {
      const sorted = samples
        .filter((_, index) => Math.floor((3 * index) / samples.length) === third)
        .map((sample) => sample[name])
        .sort((a, b) => a - b);
      return { median: sorted[sorted.length >> 1], max: sorted.at(-1) };
    });
    // The WAL grows and shrinks in cycles, so a higher median alone is no growth.
    const isGrowing = ['median', 'max'].every((figure) => {
      const [, second, last] = thirds.map((third) => third[figure]);
      return last > second * maxGrowth && last >= second + minGrowth;
    });
    return { name, thirds, isGrowing };
  });
}
