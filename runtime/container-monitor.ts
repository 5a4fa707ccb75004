// Follows the memory limit of the container, which an in-place resize can change, and measures the
// usage against it. It also collects garbage near the limit: V8 schedules its collections without
// regard to the container, so the garbage of lists and deletions could pass it.
import type * as V8 from 'node:v8';
import { runInNewContext } from 'node:vm';
import { sleep, type Clock } from './clock.js';
import { baseMemoryBytes, estimateUsedBytes, readAnonymousBytes } from './container-memory.js';
import { collectAbove, fractionOf, type Usage } from './heap-level.js';
import { clientConnections, heap } from './heap.js';

/** The share of a full container that garbage may take before it is collected. */
const maxGarbageShare = 0.03;
const copiedBytesPerCheck = 2 * 2 ** 20;
const garbagePollIntervalMs = 100;
const limitPollIntervalMs = 2_000;

/** In a smaller container, the caches alone could keep an empty store from accepting writes. */
export const isMonitoredLimit = (limitBytes: number): boolean =>
  limitBytes > baseMemoryBytes && limitBytes < Infinity;

export class ContainerMonitor {
  /** Called when the limit has changed. */
  onResize: () => void = () => undefined;
  readonly #v8: typeof V8;
  readonly #readLimitBytes: () => number;
  #limitBytes: number;
  /** The allocated bytes after the last collection. */
  #liveBytes = 0;
  #copiedBytes = 0;
  #collect: (() => void) | undefined;

  constructor(v8: typeof V8, readLimitBytes: () => number) {
    this.#v8 = v8;
    this.#readLimitBytes = readLimitBytes;
    this.#limitBytes = readLimitBytes();
  }

  /** Returns undefined while the process has no limit that is monitored. */
  measure(): Usage | undefined {
    const limitBytes = this.#limitBytes;
    if (!isMonitoredLimit(limitBytes)) return undefined;
    const connectionBytes = clientConnections.count * clientConnections.bytesEach;
    const allocatedBytes = this.#measureAllocatedBytes() + connectionBytes;
    return {
      setting: "the container's memory limit",
      usedBytes: estimateUsedBytes(readAnonymousBytes(), allocatedBytes),
      limitBytes,
      // Requests need little more room in a large container. This keeps 96 MiB of 512 free, and 576 MiB of 8 GiB.
      rangeBytes: Math.min(0.75 * limitBytes, 256 * 2 ** 20 + limitBytes / 4),
    };
  }

  /** Runs until the process exits. */
  async run(clock: Clock): Promise<never> {
    let readAtMs = clock.monotonic();
    for (;;) {
      const isMonitored = isMonitoredLimit(this.#limitBytes);
      await sleep(clock, isMonitored ? garbagePollIntervalMs : limitPollIntervalMs);
      if (!isMonitored || clock.monotonic() - readAtMs >= limitPollIntervalMs) {
        readAtMs = clock.monotonic();
        this.#updateLimit();
      }
      if (heap.isFull) this.#collectIfDue();
    }
  }

  /** See `HeapState.onCopy`. */
  onCopy(bytes: number): void {
    this.#copiedBytes += bytes;
    if (this.#copiedBytes < copiedBytesPerCheck) return;
    this.#copiedBytes = 0;
    this.#collectIfDue();
  }

  #updateLimit(): void {
    const limitBytes = this.#readLimitBytes();
    if (limitBytes === this.#limitBytes) return;
    this.#limitBytes = limitBytes;
    this.onResize();
  }

  #collectIfDue(): void {
    if (!isMonitoredLimit(this.#limitBytes)) return;
    const allocatedBytes = this.#measureAllocatedBytes();
    this.#liveBytes = Math.min(this.#liveBytes, allocatedBytes);
    if (allocatedBytes - this.#liveBytes < maxGarbageShare * this.#limitBytes) return;
    const usage = this.measure();
    if (!usage || fractionOf(usage) <= collectAbove) return;
    this.#collect ??= exposeCollector(this.#v8);
    this.#collect();
    this.#liveBytes = this.#measureAllocatedBytes();
  }

  #measureAllocatedBytes(): number {
    const statistics = this.#v8.getHeapStatistics();
    return statistics.total_physical_size + statistics.external_memory;
  }
}

/** Returns a function that frees all garbage before it returns. */
export function exposeCollector(v8: typeof V8): () => void {
  v8.setFlagsFromString('--expose-gc');
  // Safe because the flag gives each new context this function.
  const gc = runInNewContext('gc') as (options?: { type: 'minor' }) => void;
  return () => {
    gc();
    // V8 frees buffers in the background. The next collection waits for that, and this one is brief.
    gc({ type: 'minor' });
  };
}
