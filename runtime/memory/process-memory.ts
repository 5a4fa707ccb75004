// Measures this process against its two limits, V8's old generation and the container, and runs
// garbage collections. V8 schedules its own without regard to the container, so the garbage of lists
// and deletions could pass that limit.
import { measureMemory } from 'node:vm';
import { largeObjectBytes } from '../scheduler/yield.ts';
import { sleep, type Clock } from '../time/clock.ts';
import { estimateUsedBytes, isMonitoredLimit, readAnonymousBytes } from './container-memory.ts';
import { readHeapLimitBytes } from './heap-limit.ts';
import type { Memory } from './memory.ts';
import { containerRangeBytes, thresholds } from './thresholds.ts';
import { trimMalloc } from './trim-malloc.ts';
import { exposeCollector, loadV8, tuneV8, type Purpose } from './v8-flags.ts';
import { lowerV8ThreadPriority } from './v8-thread-priority.ts';

const copiedBytesPerCheck = 2 * 2 ** 20;
const garbagePollIntervalMs = 100;
const limitPollIntervalMs = 2_000;

/** A measurement against one of the two limits. It includes garbage. */
export interface Usage {
  readonly setting: '--max-old-space-size' | "the container's memory limit";
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** The size of the range below the limit to which the thresholds apply. */
  readonly rangeBytes: number;
}

export const fractionOf = ({ usedBytes, limitBytes, rangeBytes }: Usage): number =>
  1 - (limitBytes - usedBytes) / rangeBytes;

export class ProcessMemory {
  readonly #memory: Memory;
  readonly #readContainerLimitBytes: () => number;
  #containerLimitBytes: number;
  /** The allocated bytes after the last collection. */
  #liveBytes = 0;
  /** The bytes that V8 did not account for after malloc last returned its free pages. */
  #nativeBytes = 0;
  #copiedBytes = 0;
  /** The bytes of large objects that were copied since the heap was last measured. */
  #largeCopiedBytes = 0;
  #onResize: (() => void) | undefined;
  #collector: (() => void) | undefined;
  /** The tunings that are in effect, each with the function that undoes it. */
  readonly #tunings = new Map<Purpose, () => void>();

  constructor(memory: Memory, readContainerLimitBytes: () => number) {
    this.#memory = memory;
    this.#readContainerLimitBytes = readContainerLimitBytes;
    this.#containerLimitBytes = readContainerLimitBytes();
    memory.heapLimitBytes = readHeapLimitBytes();
    memory.onCopy = (bytes) => {
      this.#copiedBytes += bytes;
      if (bytes > largeObjectBytes) this.#largeCopiedBytes += bytes;
      if (this.#isInBurst) this.#setTuning('many buffers', true);
      if (this.#copiedBytes >= copiedBytesPerCheck) this.#collectIfContainerIsFull();
    };
  }

  measureHeap(): Usage {
    const usedBytes = loadV8()
      .getHeapSpaceStatistics()
      .filter((space) => !space.space_name.startsWith('new_'))
      .reduce((sum, space) => sum + space.space_used_size, 0);
    this.#memory.heapUsedBytes = usedBytes;
    this.#tuneCollector();
    const limitBytes = this.#memory.heapLimitBytes;
    return { setting: '--max-old-space-size', usedBytes, limitBytes, rangeBytes: limitBytes };
  }

  /** Returns undefined while the process has no limit that is monitored. */
  measureContainer(): Usage | undefined {
    const limitBytes = this.#containerLimitBytes;
    if (!isMonitoredLimit(limitBytes)) return undefined;
    const connectionBytes = this.#memory.connectionCount * thresholds.connectionBytes;
    return {
      setting: "the container's memory limit",
      usedBytes: estimateUsedBytes(readAnonymousBytes(), measureAllocatedBytes() + connectionBytes),
      limitBytes,
      rangeBytes: containerRangeBytes(limitBytes),
    };
  }

  /** Runs a major collection, which blocks the event loop. */
  collectNow(): Promise<unknown> {
    return this.#collect('eager');
  }

  /** Waits for an incremental collection. That can take half a minute, so a resize ends the wait. */
  collectIncrementally(): Promise<'collected' | 'resized'> {
    const resized = new Promise<void>((resolve) => (this.#onResize = resolve));
    return Promise.race([
      this.#collect('default').then(() => 'collected' as const),
      resized.then(() => 'resized' as const),
    ]);
  }

  /** Follows the container's limit, which an in-place resize can change, until the process exits. */
  async followContainer(clock: Clock): Promise<never> {
    let readAtMs = clock.monotonic();
    for (;;) {
      const limitBytes = this.#containerLimitBytes;
      const isMonitored = isMonitoredLimit(limitBytes);
      await sleep(clock, isMonitored ? garbagePollIntervalMs : limitPollIntervalMs);
      if (!isMonitored || clock.monotonic() - readAtMs >= limitPollIntervalMs) {
        readAtMs = clock.monotonic();
        this.#containerLimitBytes = this.#readContainerLimitBytes();
        if (this.#containerLimitBytes !== limitBytes) this.#onResize?.();
      }
      if (!this.#memory.isAtLeast('tight')) continue;
      this.#collectIfContainerIsFull();
      this.#trimIfContainerIsFull();
    }
  }

  #collect(execution: 'eager' | 'default'): Promise<unknown> {
    this.#setTuning('heap near its limit', true);
    return measureMemory({ execution });
  }

  #collectIfContainerIsFull(): void {
    this.#copiedBytes = 0;
    if (!isMonitoredLimit(this.#containerLimitBytes)) return;
    const allocatedBytes = measureAllocatedBytes();
    this.#liveBytes = Math.min(this.#liveBytes, allocatedBytes);
    const maxGarbageBytes = thresholds.maxGarbageShare * this.#containerLimitBytes;
    if (allocatedBytes - this.#liveBytes < maxGarbageBytes) return;
    const usage = this.measureContainer();
    if (usage === undefined) return;
    // Garbage on V8's heap cannot reuse what malloc has freed, so the kernel's count matters too.
    const isNearKill =
      fractionOf({ ...usage, usedBytes: readAnonymousBytes() }) > thresholds.exhaustedAbove;
    if (fractionOf(usage) <= thresholds.collectAbove && !isNearKill) return;
    this.#collector ??= exposeCollector();
    this.#collector();
    this.#liveBytes = measureAllocatedBytes();
  }

  /** New pages cost time, so malloc keeps its free ones while the container has room for them. */
  #trimIfContainerIsFull(): void {
    const usage = this.measureContainer();
    if (usage === undefined) return;
    const usedBytes = readAnonymousBytes();
    const nativeBytes = usedBytes - measureAllocatedBytes();
    this.#nativeBytes = Math.min(this.#nativeBytes, nativeBytes);
    if (fractionOf({ ...usage, usedBytes }) <= thresholds.shortAbove) return;
    if (nativeBytes - this.#nativeBytes < thresholds.maxGarbageShare * usage.limitBytes) return;
    trimMalloc();
    this.#nativeBytes = readAnonymousBytes() - measureAllocatedBytes();
  }

  /** By default, each full collection of a large heap takes longer than an election timeout. */
  #tuneCollector(): void {
    const wasLarge = this.#tunings.has('large heap');
    const isLarge =
      this.#memory.heapUsedBytes >
      (wasLarge ? thresholds.smallHeapBelowBytes : thresholds.largeHeapAboveBytes);
    this.#setTuning('large heap', isLarge);
    if (isLarge && !wasLarge) lowerV8ThreadPriority();
    this.#setTuning('many buffers', isLarge || this.#isInBurst);
    this.#largeCopiedBytes = 0;
  }

  get #isInBurst(): boolean {
    return (
      this.#largeCopiedBytes > thresholds.burstAboveBytes &&
      this.#containerLimitBytes >= thresholds.minBurstContainerBytes
    );
  }

  #setTuning(purpose: Purpose, isWanted: boolean): void {
    if (isWanted) this.#tunings.getOrInsertComputed(purpose, tuneV8);
    else {
      this.#tunings.get(purpose)?.();
      this.#tunings.delete(purpose);
    }
  }
}

function measureAllocatedBytes(): number {
  const statistics = loadV8().getHeapStatistics();
  return statistics.total_physical_size + statistics.external_memory;
}

/** Node.js warns once that each of these is experimental, which an operator cannot act on. */
export const isMemoryMonitorWarning = ({ name, message }: Error): boolean =>
  name === 'ExperimentalWarning' && /^(?:vm\.measureMemory|FFI) /.test(message);
