// Notices that the heap or the container's memory is nearly full, before V8 or the kernel ends the
// process. Objects are cached in buffers, so they can fill a container while the heap is small.
// The monitor first drops reclaimable data, then sheds watches, and then raises the level of
// heap-level.ts. It polls, so it adds almost nothing to a request.
import { sleep, type Clock } from './clock.js';
import { readMemoryLimitBytes } from './container-memory.js';
import { isMonitoredLimit } from './container-monitor.js';
import {
  collectAbove,
  fractionOf,
  nextHeapLevel,
  type HeapLevel,
  type Usage,
} from './heap-level.js';
import { heap, type HeapState } from './heap.js';
import { observeProcessMemory, type ProcessMemory } from './process-memory.js';
import { reclaimMemory } from './reclaimable.js';
import { watchBudget, type WatchBudget } from './watch-budget.js';

/**
 * What the monitor is doing. Each poll passes through the states in this order, and goes to `idle`
 * as soon as it needs no further one.
 *
 * - `measuring`: It reads the usage, which includes garbage. This can only lower the level.
 * - `collecting`: It waits for a major collection, because only that tells data from garbage. Then it
 *   sheds watches or sets the level.
 * - `shedding`: It waits for the shed watches to close, so that the next collection can free them.
 * - `idle`: It waits for the next poll.
 */
type MonitorState = 'measuring' | 'collecting' | 'shedding' | 'idle';

// These are fractions of the limit, below those at which the heap counts as full.
const shortAbove = 0.65;
const admitWatchesBelow = 0.65;
const shedWatchesTo = 0.6;

/** Watches may always use this share of the heap, because controllers cannot work without them. */
const minWatchShare = 0.05;
const watchCloseMs = 250;

// Usage includes garbage, so it must stay above this fraction for a while to deserve a warning.
const warnAbove = 0.6;
const warnAfterMs = 60_000;
const warningIntervalMs = 3_600_000;

const pollIntervalMs = 100;
const relaxedPollIntervalMs = 1_000;
const relaxedBelow = 0.25;

/**
 * A heap up to this size can fill in seconds, so it is collected at once, which blocks briefly. For
 * a larger one, or one that is already full, V8 finishes an incremental collection within about 30 seconds.
 */
const maxEagerLimitBytes = 512 * 2 ** 20;

type HeapLog = (
  message:
    | 'memory limit is near'
    | 'heap is nearly full'
    | 'heap has space again'
    | 'watches were ended to free memory',
  fields: Readonly<Record<string, string>>,
) => void;

interface HeapMonitorDeps {
  readonly clock: Clock;
  readonly log: HeapLog;
  readonly memory: ProcessMemory;
  readonly heap: HeapState;
  readonly watchBudget: WatchBudget;
}

/** Updates `heap` and limits `watchBudget` until the process exits. */
export async function monitorHeap(clock: Clock, log: HeapLog): Promise<never> {
  // Loading node:v8 would delay the start of a small store, but a container may be full at once.
  if (!isMonitoredLimit(readMemoryLimitBytes())) await sleep(clock, relaxedPollIntervalMs);
  const memory = await observeProcessMemory(clock);
  return new HeapMonitor({ clock, log, memory, heap, watchBudget }).run();
}

export class HeapMonitor {
  readonly #deps: HeapMonitorDeps;
  #level: HeapLevel = 'normal';
  /** The measurement with which the current poll began. */
  #polled: Usage;
  /** The last time at which the usage was too low for a warning. */
  #lowAtMs: number;
  #warnedAtMs = -Infinity;

  constructor(deps: HeapMonitorDeps) {
    this.#deps = deps;
    this.#polled = deps.memory.measure();
    this.#lowAtMs = deps.clock.monotonic();
    // The polls raise this limit while there is room. Without one, a burst of watches could fill a
    // container so far that ending them would take the rest.
    const minBytes = minWatchShare * this.#polled.rangeBytes;
    deps.watchBudget.lowerLimit(deps.watchBudget.usedBytes + minBytes);
  }

  async run(): Promise<never> {
    let state: MonitorState = 'measuring';
    for (;;) state = await this.#step(state);
  }

  /** Does the work of a state, and returns the next one. */
  async #step(state: MonitorState): Promise<MonitorState> {
    const { clock, memory } = this.#deps;
    switch (state) {
      case 'measuring':
        this.#polled = memory.measure();
        return this.#onMeasured(this.#polled);
      case 'collecting': {
        const outcome = await this.#collect(this.#polled);
        return outcome === 'resized' ? 'idle' : this.#onCollected(memory.measure());
      }
      case 'shedding':
        await sleep(clock, watchCloseMs);
        return 'idle';
      case 'idle': {
        const isRelaxed = fractionOf(this.#polled) < relaxedBelow;
        await sleep(clock, isRelaxed ? relaxedPollIntervalMs : pollIntervalMs);
        return 'measuring';
      }
    }
  }

  #onMeasured(usage: Usage): MonitorState {
    const used = fractionOf(usage);
    // If everything fits, garbage included, no collection is needed.
    if (nextHeapLevel(this.#level, used) === 'normal') this.#setLevel('normal', usage);
    this.#deps.heap.isShort = used > shortAbove;
    if (this.#level !== 'normal' || used > collectAbove) {
      reclaimMemory();
      return 'collecting';
    }
    this.#deps.watchBudget.raiseLimit((admitWatchesBelow - used) * usage.rangeBytes);
    this.#warnIfNearLimit(usage);
    return 'idle';
  }

  #warnIfNearLimit(usage: Usage): void {
    const nowMs = this.#deps.clock.monotonic();
    if (fractionOf(usage) <= warnAbove) this.#lowAtMs = nowMs;
    const isNear = nowMs - this.#lowAtMs >= warnAfterMs || this.#deps.watchBudget.isNearLimit;
    if (!isNear || nowMs - this.#warnedAtMs < warningIntervalMs) return;
    this.#warnedAtMs = nowMs;
    this.#deps.log('memory limit is near', logFields(usage));
  }

  async #collect(usage: Usage): Promise<'collected' | 'resized'> {
    const { memory } = this.#deps;
    const isContainer = usage.setting === "the container's memory limit";
    const isUrgent =
      this.#level === 'normal' &&
      (isContainer || usage.limitBytes <= maxEagerLimitBytes || this.#hasWatchesToShed(usage));
    if (!isUrgent) return memory.collectIncrementally();
    await memory.collectNow();
    // V8 frees buffers in the background, and may count them until the next collection.
    if (isContainer) await memory.collectNow();
    return 'collected';
  }

  #onCollected(live: Usage): MonitorState {
    const level = nextHeapLevel(this.#level, fractionOf(live));
    if (level === 'normal') {
      this.#setLevel(level, live);
      return 'idle';
    }
    const mayFreeEnough = this.#hasWatchesToShed(live);
    this.#shedWatches(live);
    // Writes are not rejected before the next collection if the shed watches may free enough.
    const postponesAlarm = mayFreeEnough && this.#level === 'normal';
    if (!postponesAlarm) this.#setLevel(level, live);
    return mayFreeEnough ? 'shedding' : 'idle';
  }

  /** A burst of new watches can pass the limit slightly, which must not postpone the alarm forever. */
  #hasWatchesToShed({ rangeBytes }: Usage): boolean {
    return this.#deps.watchBudget.usedBytes > 1.2 * minWatchShare * rangeBytes;
  }

  #shedWatches(usage: Usage): void {
    const { watchBudget, log } = this.#deps;
    const excessBytes = (fractionOf(usage) - shedWatchesTo) * usage.rangeBytes;
    const count = watchBudget.lowerLimit(
      Math.max(minWatchShare * usage.rangeBytes, watchBudget.usedBytes - excessBytes),
    );
    if (count > 0)
      log('watches were ended to free memory', { count: String(count), ...logFields(usage) });
  }

  #setLevel(level: HeapLevel, usage: Usage): void {
    const { heap, log } = this.#deps;
    const wasFull = this.#level !== 'normal';
    this.#level = level;
    heap.isFull = level !== 'normal';
    heap.isExhausted = level === 'exhausted';
    if (heap.isFull !== wasFull)
      log(heap.isFull ? 'heap is nearly full' : 'heap has space again', logFields(usage));
  }
}

const logFields = ({ usedBytes, limitBytes, setting }: Usage): Record<string, string> => ({
  usedMiB: (usedBytes / 2 ** 20).toFixed(),
  limitMiB: (limitBytes / 2 ** 20).toFixed(),
  setting,
});
