// Notices that the heap or the container is nearly full, before V8 or the kernel ends the process.
// It first drops reclaimable data, then disconnects stalled clients, then sheds watches, and then
// raises the level to `full`. It polls, so it adds almost nothing to a request.
import { sleep, type Clock } from '../time/clock.ts';
import { isMonitoredLimit, readMemoryLimitBytes } from './container-memory.ts';
import { Memory, type MemoryLevel } from './memory.ts';
import { fractionOf, ProcessMemory, type Usage } from './process-memory.ts';
import { maxResponseBudgetBytes } from './response-budget.ts';
import { stallSeconds } from './response-share.ts';
import { thresholds } from './thresholds.ts';

const pollIntervalMs = 100;
const rarePollIntervalMs = 1_000;
const watchCloseMs = 250;
/** How long a client may stall while memory is full. Each round of disconnects uses up a step. */
const evictionStepsSeconds = [stallSeconds, 3, 1];
/** Usage includes garbage, so it must stay high for a while to deserve a warning. */
const warnAfterMs = 60_000;
const warningIntervalMs = 3_600_000;

type MemoryLog = (
  message:
    | 'memory limit is near'
    | 'heap is nearly full'
    | 'heap has space again'
    | 'stalled clients were disconnected to free memory'
    | 'watches were ended to free memory',
  fields: Readonly<Record<string, string>>,
) => void;

interface MemoryMonitorDeps {
  readonly clock: Clock;
  readonly log: MemoryLog;
  readonly memory: Memory;
  readonly process: Omit<ProcessMemory, 'followContainer'>;
}

/** The usage of the closer limit, and the level that it means if all of it is live. */
interface Measurement extends Usage {
  readonly level: MemoryLevel;
}

/** Returns the memory of this process, which stays current until the process exits. */
export function monitorMemory(clock: Clock, log: MemoryLog): Memory {
  const memory = new Memory({ isMonitored: true, clock });
  // Loading node:v8 would delay the start of a small store, but a container may be full at once.
  clock.after(isMonitoredLimit(readMemoryLimitBytes()) ? 0 : rarePollIntervalMs, () => {
    const process = new ProcessMemory(memory, readMemoryLimitBytes);
    void process.followContainer(clock);
    void new MemoryMonitor({ clock, log, memory, process }).run();
  });
  return memory;
}

export class MemoryMonitor {
  readonly #deps: MemoryMonitorDeps;
  /** The last time at which the usage was too low for a warning. */
  #lowAtMs: number;
  #warnedAtMs = -Infinity;
  /** True if a collection was requested for the watch budget since memory became short. */
  #hasCollectedForWatches = false;
  /** The steps that are left, so that new stalled clients cannot postpone the level `full` forever. */
  #evictionSteps = [...evictionStepsSeconds];

  constructor(deps: MemoryMonitorDeps) {
    this.#deps = deps;
    this.#lowAtMs = deps.clock.monotonic();
  }

  async run(): Promise<never> {
    const { clock, memory } = this.#deps;
    for (;;) {
      const usage = this.#measure();
      const used = fractionOf(usage);
      // Only a collection tells data from garbage, so a poll alone can only end the level `full`.
      if (!isFull(usage.level)) this.#setLevel(usage.level, usage);
      else if (!isFull(memory.level)) this.#setLevel('short', usage);
      this.#fitWatchBudget(usage);
      if (isFull(memory.level) || used > thresholds.collectAbove) {
        await this.#freeMemory(usage);
      } else {
        this.#evictionSteps = [...evictionStepsSeconds];
        this.#collectIfWatchesAreRefused(usage);
        this.#warnIfNearLimit(usage);
      }
      await sleep(clock, used < thresholds.pollRarelyBelow ? rarePollIntervalMs : pollIntervalMs);
    }
  }

  /** Objects are cached in buffers, so they can fill a container while the heap is small. */
  #measure(): Measurement {
    const { memory, process } = this.#deps;
    const heap = process.measureHeap();
    const container = process.measureContainer();
    const usage = container && fractionOf(container) > fractionOf(heap) ? container : heap;
    const responseBytes = thresholds.responseShare * (container ?? heap).rangeBytes;
    memory.responses.setLimit(Math.min(Math.floor(responseBytes), maxResponseBudgetBytes));
    const level = chooseLevel(memory.level, fractionOf(usage), container);
    if (!isFull(level) || !isContainer(usage) || fractionOf(usage) > thresholds.countResponsesAbove)
      return { ...usage, level };
    // The buffers of responses are bounded and soon freed, so they are no reason to reject writes.
    const usedBytes = usage.usedBytes - memory.responses.usedBytes;
    const levelOfData = chooseLevel(memory.level, fractionOf({ ...usage, usedBytes }), container);
    return { ...usage, level: isFull(levelOfData) ? levelOfData : 'short' };
  }

  /** Without a limit, a burst of watches could fill a container so far that ending them takes the rest. */
  #fitWatchBudget(usage: Usage): void {
    const { watches } = this.#deps.memory;
    const freeBytes = (thresholds.shortAbove - fractionOf(usage)) * usage.rangeBytes;
    const spareBytes = thresholds.spareWatchShare * usage.rangeBytes;
    const maxBytes = watches.usedBytes + Math.max(0, freeBytes) + spareBytes;
    watches.fitLimit(watches.usedBytes + freeBytes, Math.max(maxBytes, minWatchBytes(usage)));
  }

  /** If garbage is what keeps the budget from growing, the poll after the collection raises it. */
  #collectIfWatchesAreRefused(usage: Usage): void {
    const { memory } = this.#deps;
    if (!memory.isAtLeast('short')) this.#hasCollectedForWatches = false;
    if (!memory.watches.isExhausted || this.#hasCollectedForWatches) return;
    this.#hasCollectedForWatches = true;
    void this.#collect(usage, canFillQuickly(usage));
  }

  #warnIfNearLimit(usage: Usage): void {
    const nowMs = this.#deps.clock.monotonic();
    if (fractionOf(usage) <= thresholds.warnAbove) this.#lowAtMs = nowMs;
    const isNear = nowMs - this.#lowAtMs >= warnAfterMs || this.#deps.memory.watches.isNearLimit;
    if (!isNear || nowMs - this.#warnedAtMs < warningIntervalMs) return;
    this.#warnedAtMs = nowMs;
    this.#deps.log('memory limit is near', logFields(usage));
  }

  async #freeMemory(usage: Usage): Promise<void> {
    const { clock, memory } = this.#deps;
    memory.reclaim();
    const wasFull = isFull(memory.level);
    const isUrgent = !wasFull && (canFillQuickly(usage) || this.#hasWatchesToShed(usage));
    if ((await this.#collect(usage, isUrgent)) === 'resized') return;
    const live = this.#measure();
    if (!wasFull && isFull(live.level) && this.#evictStalledClients(live)) return;
    const mayFreeEnough = isFull(live.level) && this.#hasWatchesToShed(live);
    if (isFull(live.level)) this.#shedWatches(live);
    // Writes are not rejected before the next collection if the shed watches may free enough.
    if (wasFull || !mayFreeEnough) this.#setLevel(live.level, live);
    if (mayFreeEnough) await sleep(clock, watchCloseMs);
  }

  async #collect(usage: Usage, isUrgent: boolean): Promise<'collected' | 'resized'> {
    const { process } = this.#deps;
    if (!isUrgent) return process.collectIncrementally();
    await process.collectNow();
    // V8 frees buffers in the background, and may count them until the next collection.
    if (isContainer(usage)) await process.collectNow();
    return 'collected';
  }

  /**
   * A stalled response also keeps objects alive that the watch cache has replaced since, which no
   * budget counts. Returns true if it has disconnected a client.
   */
  #evictStalledClients(usage: Usage): boolean {
    const { memory, log } = this.#deps;
    for (const [index, seconds] of this.#evictionSteps.entries()) {
      const count = memory.responses.evictStalled(seconds);
      if (count === 0) continue;
      this.#evictionSteps.splice(0, index + 1);
      const fields = { count: String(count), ...logFields(usage) };
      log('stalled clients were disconnected to free memory', fields);
      return true;
    }
    return false;
  }

  #hasWatchesToShed(usage: Usage): boolean {
    const { usedBytes } = this.#deps.memory.watches;
    return usedBytes > thresholds.shedAboveMinWatchFactor * minWatchBytes(usage);
  }

  #shedWatches(usage: Usage): void {
    const { memory, log } = this.#deps;
    const excessBytes = (fractionOf(usage) - thresholds.shedWatchesTo) * usage.rangeBytes;
    const count = memory.watches.shedTo(
      Math.max(minWatchBytes(usage), memory.watches.usedBytes - excessBytes),
    );
    if (count > 0)
      log('watches were ended to free memory', { count: String(count), ...logFields(usage) });
  }

  #setLevel(level: MemoryLevel, usage: Usage): void {
    const { memory, log } = this.#deps;
    if (isFull(level) !== isFull(memory.level))
      log(isFull(level) ? 'heap is nearly full' : 'heap has space again', logFields(usage));
    memory.level = level;
  }
}

function chooseLevel(level: MemoryLevel, used: number, container: Usage | undefined): MemoryLevel {
  if (used > thresholds.exhaustedAbove) return 'exhausted';
  if (used > (isFull(level) ? thresholds.fullUntilBelow : thresholds.fullAbove)) return 'full';
  if (used > thresholds.shortAbove) return 'short';
  const isTight = container && container.usedBytes > thresholds.tightAbove * container.limitBytes;
  return isTight ? 'tight' : 'normal';
}

const isFull = (level: MemoryLevel): boolean => level === 'full' || level === 'exhausted';

const isContainer = ({ setting }: Usage): boolean => setting === "the container's memory limit";

const canFillQuickly = (usage: Usage): boolean =>
  isContainer(usage) || usage.limitBytes <= thresholds.maxEagerLimitBytes;

const minWatchBytes = ({ rangeBytes }: Usage): number => thresholds.minWatchShare * rangeBytes;

const logFields = ({ usedBytes, limitBytes, setting }: Usage): Record<string, string> => ({
  usedMiB: (usedBytes / 2 ** 20).toFixed(),
  limitMiB: (limitBytes / 2 ** 20).toFixed(),
  setting,
});
