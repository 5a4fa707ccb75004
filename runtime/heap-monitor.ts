// Notices that the heap or the container's memory is nearly full, before V8 or the kernel ends the
// process. Objects are cached in buffers, so they can fill a container while the heap is small.
// The monitor first sheds watches, and then raises the level of heap-level.ts. It polls, so it adds
// almost nothing to a request.
import type * as V8 from 'node:v8';
import { measureMemory } from 'node:vm';
import { sleep, type Clock } from './clock.js';
import { readMemoryLimitBytes } from './container-memory.js';
import { ContainerMonitor, isMonitoredLimit } from './container-monitor.js';
import {
  collectAbove,
  fractionOf,
  nextHeapLevel,
  type HeapLevel,
  type Usage,
} from './heap-level.js';
import { heap } from './heap.js';
import { watchBudget } from './watch-budget.js';

// These are fractions of the limit, below those at which the heap counts as full.
const admitWatchesBelow = 0.65;
const shedWatchesTo = 0.6;

/** Watches may always use this share of the heap, because controllers cannot work without them. */
const minWatchShare = 0.05;
/** The time in which shed watches close, so that a collection can free them. */
const watchCloseMs = 250;

/** Below this share of a container, the room that a full one keeps free covers any fragmentation. */
const avoidFragmentationAbove = 0.25;

const pollIntervalMs = 100;
const relaxedPollIntervalMs = 1_000;
const relaxedBelow = 0.25;

/**
 * A heap up to this size can fill in seconds, so it is collected at once, which blocks briefly. For
 * a larger one, or one that is already full, V8 finishes an incremental collection within about 30 seconds.
 */
const maxEagerLimitBytes = 512 * 2 ** 20;

type HeapLog = (
  message: 'heap is nearly full' | 'heap has space again' | 'watches were ended to free memory',
  fields: Readonly<Record<string, string>>,
) => void;

/** Updates `heap` and limits `watchBudget` until the process exits. */
export async function monitorHeap(clock: Clock, log: HeapLog): Promise<never> {
  // Loading node:v8 would delay the start of a small store, but a container may be full at once.
  if (!isMonitoredLimit(readMemoryLimitBytes())) await sleep(clock, relaxedPollIntervalMs);
  const v8 = await import('node:v8');
  const nodeFlags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  heap.limitBytes = oldSpaceLimitBytes(nodeFlags, v8.getHeapStatistics().heap_size_limit);
  const container = new ContainerMonitor(v8, readMemoryLimitBytes);
  heap.onCopy = (bytes) => {
    container.onCopy(bytes);
  };
  void container.run(clock);
  return new HeapMonitor(v8, container, log).run(clock);
}

class HeapMonitor {
  readonly #v8: typeof V8;
  readonly #container: ContainerMonitor;
  readonly #log: HeapLog;
  #level: HeapLevel = 'normal';

  constructor(v8: typeof V8, container: ContainerMonitor, log: HeapLog) {
    this.#v8 = v8;
    this.#container = container;
    this.#log = log;
  }

  async run(clock: Clock): Promise<never> {
    for (;;) {
      const usage = this.#measure();
      const used = fractionOf(usage);
      // If everything fits, garbage included, no collection is needed.
      if (nextHeapLevel(this.#level, used) === 'normal') this.#enter('normal', usage);
      if (this.#level === 'normal' && used <= collectAbove) {
        watchBudget.raiseLimit((admitWatchesBelow - used) * usage.rangeBytes);
      } else if ((await this.#collect(usage)) === 'collected') {
        if (this.#updateLevel(this.#measure()) === 'postponed') await sleep(clock, watchCloseMs);
      }
      await sleep(clock, used < relaxedBelow ? relaxedPollIntervalMs : pollIntervalMs);
    }
  }

  /** Returns the usage of the limit that is closer. */
  #measure(): Usage {
    const oldSpace = measureOldSpace(this.#v8);
    const container = this.#container.measure();
    heap.usedBytes = oldSpace.usedBytes;
    heap.avoidsFragmentation =
      container !== undefined &&
      container.usedBytes > avoidFragmentationAbove * container.limitBytes;
    return container && fractionOf(container) > fractionOf(oldSpace) ? container : oldSpace;
  }

  /** Waits for a major collection, because only that tells data from garbage. */
  async #collect(usage: Usage): Promise<'collected' | 'resized'> {
    // Above 80%, V8 would abort as soon as four collections in a row take most of the time.
    this.#v8.setFlagsFromString('--no-detect-ineffective-gcs-near-heap-limit');
    const isContainer = usage.setting === "the container's memory limit";
    const isUrgent =
      this.#level === 'normal' &&
      (isContainer || heap.limitBytes <= maxEagerLimitBytes || hasWatchesToShed(usage));
    if (isUrgent) {
      await measureMemory({ execution: 'eager' });
      // V8 frees buffers in the background, and may count them until the next collection.
      if (isContainer) await measureMemory({ execution: 'eager' });
      return 'collected';
    }
    // This can take half a minute, and a new limit must take effect sooner.
    const resized = new Promise<'resized'>((resolve) => {
      this.#container.onResize = () => {
        resolve('resized');
      };
    });
    const collected = measureMemory({ execution: 'default' }).then(() => 'collected' as const);
    return Promise.race([collected, resized]);
  }

  /**
   * Writes are not rejected before the next collection if shed watches may free enough.
   * @param usage what a collection has just left in use.
   */
  #updateLevel(usage: Usage): 'updated' | 'postponed' {
    const level = nextHeapLevel(this.#level, fractionOf(usage));
    const mayFreeEnough = level !== 'normal' && hasWatchesToShed(usage);
    if (level !== 'normal') this.#shedWatches(usage);
    if (!mayFreeEnough || this.#level !== 'normal') this.#enter(level, usage);
    return mayFreeEnough ? 'postponed' : 'updated';
  }

  #shedWatches(usage: Usage): void {
    const excessBytes = (fractionOf(usage) - shedWatchesTo) * usage.rangeBytes;
    const count = watchBudget.lowerLimit(
      Math.max(minWatchShare * usage.rangeBytes, watchBudget.usedBytes - excessBytes),
    );
    if (count > 0)
      this.#log('watches were ended to free memory', { count: String(count), ...logFields(usage) });
  }

  #enter(level: HeapLevel, usage: Usage): void {
    const wasFull = this.#level !== 'normal';
    this.#level = level;
    heap.isFull = level !== 'normal';
    heap.isExhausted = level === 'exhausted';
    if (heap.isFull !== wasFull)
      this.#log(heap.isFull ? 'heap is nearly full' : 'heap has space again', logFields(usage));
  }
}

function measureOldSpace(v8: typeof V8): Usage {
  const spaces = v8
    .getHeapSpaceStatistics()
    .filter((space) => !space.space_name.startsWith('new_'));
  return {
    setting: '--max-old-space-size',
    usedBytes: spaces.reduce((sum, space) => sum + space.space_used_size, 0),
    limitBytes: heap.limitBytes,
    rangeBytes: heap.limitBytes,
  };
}

/** A burst of new watches can pass the limit slightly, which must not postpone the alarm forever. */
const hasWatchesToShed = ({ rangeBytes }: Usage): boolean =>
  watchBudget.usedBytes > 1.2 * minWatchShare * rangeBytes;

/** V8 reports only the sum of both generations. By default, the young one has less than 5% of it. */
export function oldSpaceLimitBytes(nodeFlags: string, heapLimitBytes: number): number {
  const flag = [...nodeFlags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1);
  const flagBytes = Number(flag?.[1] ?? 0) * 2 ** 20;
  return flagBytes > 0 ? Math.min(flagBytes, heapLimitBytes) : Math.floor(heapLimitBytes * 0.95);
}

const logFields = ({ usedBytes, limitBytes, setting }: Usage): Record<string, string> => ({
  usedMiB: (usedBytes / 2 ** 20).toFixed(),
  limitMiB: (limitBytes / 2 ** 20).toFixed(),
  setting,
});

/** Node.js warns once that `measureMemory` is experimental, which an operator cannot act on. */
export const isHeapMonitorWarning = ({ name, message }: Error): boolean =>
  name === 'ExperimentalWarning' && message.startsWith('vm.measureMemory');
