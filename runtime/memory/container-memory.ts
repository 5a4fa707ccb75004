// The memory limit of this process's cgroup, and the memory that counts against it.
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { thresholds } from './thresholds.ts';

/** In a smaller container, the caches alone could keep an empty store from accepting writes. */
export const isMonitoredLimit = (limitBytes: number): boolean =>
  limitBytes > thresholds.baseBytes && limitBytes < Infinity;

/** Returns the usage at which the kernel kills this process, or Infinity if it has no limit. */
export function readMemoryLimitBytes(): number {
  if (process.platform !== 'linux') return Infinity;
  const bytes = readCgroupLimitBytes(readKernelFile);
  return bytes < totalmem() ? bytes : Infinity;
}

/**
 * Returns the hard limit plus the swap that the cgroup may use. `process.constrainedMemory()` would
 * return a soft limit, such as Docker's --memory-reservation, which a process may exceed.
 */
export function readCgroupLimitBytes(readFile: (path: string) => string): number {
  const groups = readFile('/proc/self/cgroup');
  const v1Group = /^\d+:memory:(.*)/m.exec(groups)?.[1];
  const mount = v1Group === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/memory';
  const segments = (v1Group ?? /^0::(.*)/m.exec(groups)?.[1] ?? '').split('/');
  // The limits of the ancestors apply too, and a container sees its own group at the mount point.
  const directories = segments.map((_, index) => mount + segments.slice(0, index + 1).join('/'));
  const readLimit = (name: string): number => {
    const limits = directories.map((directory) => parseInt(readFile(`${directory}/${name}`), 10));
    return Math.min(...limits.filter(Number.isFinite));
  };
  const swapBytes = parseSizeBytes(readFile('/proc/meminfo'), 'SwapTotal');
  if (v1Group === undefined)
    return readLimit('memory.max') + Math.min(swapBytes, readLimit('memory.swap.max'));
  return Math.min(
    readLimit('memory.limit_in_bytes') + swapBytes,
    readLimit('memory.memsw.limit_in_bytes'),
  );
}

/** Omits mapped files such as the database, whose pages the kernel reclaims before it kills. */
export function readAnonymousBytes(readFile = readKernelFile): number {
  const status = readFile('/proc/self/status');
  return parseSizeBytes(status, 'RssAnon') + parseSizeBytes(status, 'VmSwap');
}

/**
 * Estimates the memory that is not available for new data. malloc keeps much of the memory that
 * was freed, so by `anonymousBytes` alone, a deletion would never make room. Only half of the freed
 * memory counts as available, because it is fragmented, and V8's heap cannot grow into it.
 * @param allocatedBytes the size of the JavaScript heap, and of all buffers and connections.
 */
export function estimateUsedBytes(anonymousBytes: number, allocatedBytes: number): number {
  const freedBytes = Math.max(0, anonymousBytes - allocatedBytes - thresholds.nativeBytes);
  return anonymousBytes - freedBytes / 2;
}

const parseSizeBytes = (text: string, field: string): number =>
  1024 * Number(new RegExp(`^${field}:\\s*(\\d+) kB`, 'm').exec(text)?.[1] ?? 0);

/** Reads a missing file as empty, because the files depend on the kernel and its mounts. */
function readKernelFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
