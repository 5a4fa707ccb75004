// Finds the size at which V8 aborts the process: the limit of the old generation. V8 reports only
// the sum of both generations, so this follows the precedence of flags in its `Heap::ConfigureHeap`.
import { totalmem } from 'node:os';
import { loadV8, readNodeFlags } from './v8-flags.ts';

const mib = 2 ** 20;
const maxSemiSpaceMib = 32;

export function readHeapLimitBytes(): number {
  const totalBytes = loadV8().getHeapStatistics().heap_size_limit;
  const percent = readFlag('max-old-space-size-percentage');
  if (percent > 0) {
    const machineBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
    return Math.min(totalBytes, Math.floor((machineBytes * percent) / 100));
  }
  const oldMib = readFlag('max-old-space-size');
  if (oldMib > 0) return Math.min(totalBytes, oldMib * mib);
  const semiMib = readFlag('max-semi-space-size');
  if (semiMib > 0) return totalBytes - youngGenerationBytes(semiMib);
  // With --max-heap-size, a semi-space gets 1/32 of the sum (`Heap::GenerationSizesFromHeapSize`).
  if (readFlag('max-heap-size') > 0)
    return totalBytes - youngGenerationBytes(Math.min(totalBytes / mib / 32, maxSemiSpaceMib));
  // By default, the young generation has about 5% of the sum at most.
  return Math.floor(0.95 * totalBytes);
}

/** The young generation has the size of three semi-spaces, each rounded up to a power of two. */
const youngGenerationBytes = (semiSpaceMib: number): number =>
  3 * 2 ** Math.ceil(Math.log2(semiSpaceMib)) * mib;

/** Returns the last value of a flag, or 0, which V8 also takes for "not set". */
function readFlag(name: string): number {
  const matches = readNodeFlags().matchAll(new RegExp(String.raw`-${name}[= ]+"?([\d.]+)`, 'g'));
  return Number([...matches].at(-1)?.[1] ?? 0);
}
