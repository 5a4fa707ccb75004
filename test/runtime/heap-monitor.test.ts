import { describe, expect, it } from '@jest/globals';
import type { Usage } from '../../runtime/heap-level.js';
import { HeapMonitor } from '../../runtime/heap-monitor.js';
import type { HeapState } from '../../runtime/heap.js';
import type { ProcessMemory } from '../../runtime/process-memory.js';
import { Reclaimable } from '../../runtime/reclaimable.js';
import { WatchBudget } from '../../runtime/watch-budget.js';
import { SteppedClock } from '../support/clocks/stepped-clock.js';

/** A model of V8's heap. Its data and garbage are percentages of the limit. */
class ModelMemory implements ProcessMemory {
  setting: Usage['setting'] = '--max-old-space-size';
  limitBytes = 100 * 2 ** 20;
  live = 0;
  garbage = 0;
  readonly collections: string[] = [];
  endCollection: (outcome: 'collected' | 'resized') => void = () => undefined;

  measure(): Usage {
    const { setting, limitBytes } = this;
    const usedBytes = ((this.live + this.garbage) * limitBytes) / 100;
    return { setting, usedBytes, limitBytes, rangeBytes: limitBytes };
  }

  async collectNow() {
    this.collections.push('eager');
    this.garbage = 0;
  }

  async collectIncrementally() {
    this.collections.push('incremental');
    const outcome = await new Promise<'collected' | 'resized'>((resolve) => {
      this.endCollection = resolve;
    });
    if (outcome === 'collected') this.garbage = 0;
    return outcome;
  }
}

/** Resolves after the first poll. Each watch holds 1% of the limit, which `live` includes. */
async function startMonitor(initial: Partial<ModelMemory>, watchCount = 0) {
  const memory = Object.assign(new ModelMemory(), initial);
  const clock = new SteppedClock();
  const heap: HeapState = { isFull: false, usedBytes: 0, limitBytes: memory.limitBytes };
  const watchBudget = new WatchBudget();
  const shed = () => {
    memory.live--;
    memory.garbage++;
  };
  for (let index = 0; index < watchCount; index++)
    watchBudget.add({ sizeBytes: memory.limitBytes / 100, shed });
  const messages: string[] = [];
  const log = (message: string) => void messages.push(message);
  void new HeapMonitor({ clock, log, memory, heap, watchBudget }).run();
  await clock.settle(0);
  const endCollection = (outcome: 'collected' | 'resized') => {
    memory.endCollection(outcome);
    return clock.settle(0);
  };
  return { memory, clock, heap, watchBudget, messages, endCollection };
}

const largeLimitBytes = 1000 * 2 ** 20;

describe('HeapMonitor', () => {
  it.each([
    [24, 1000],
    [26, 100],
  ])('polls a heap with %d percent in use after %d ms', async (live, intervalMs) => {
    const { memory, clock, heap } = await startMonitor({ live });
    memory.live = 82;
    await clock.settle(intervalMs - 1);
    expect(heap.isFull).toBe(false);
    await clock.settle(1);
    expect(heap.isFull).toBe(true);
  });

  it.each<[string, Partial<ModelMemory>, number, string[]]>([
    ['a heap below 80%', { live: 79 }, 0, []],
    ['a small heap', {}, 0, ['eager']],
    ['a large heap', { limitBytes: largeLimitBytes }, 0, ['incremental']],
    ['a large heap with many watches', { limitBytes: largeLimitBytes }, 10, ['eager']],
    [
      'a container',
      { limitBytes: largeLimitBytes, setting: "the container's memory limit" },
      0,
      ['eager', 'eager'],
    ],
  ])('chooses the collections for %s', async (_, initial, watchCount, collections) => {
    const { memory } = await startMonitor({ live: 81, ...initial }, watchCount);
    expect(memory.collections).toEqual(collections);
  });

  it.each([
    [64, false, 'index'],
    [66, true, 'index'],
    [81, true, undefined],
  ])(
    'limits reclaimable data at %d percent, before the heap is full',
    async (live, isShort, kept) => {
      const data = new Reclaimable(() => 'index');
      data.getOrCreate();
      const { heap } = await startMonitor({ live, limitBytes: largeLimitBytes });
      expect([heap.isFull, heap.isShort, data.peek()]).toEqual([false, isShort, kept]);
    },
  );

  it('warns once before the heap is full, but not because of garbage that is collected', async () => {
    const { memory, clock, messages } = await startMonitor({ live: 50, garbage: 20 });
    await clock.settle(59_000);
    memory.garbage = 0;
    await clock.settle(100);
    memory.live = 61;
    await clock.settle(59_000);
    expect(messages).toEqual([]);
    await clock.settle(120_000);
    expect(messages).toEqual(['memory limit is near']);
  });

  it('warns of a burst of watches, and refuses further ones before any must be ended', async () => {
    const { memory, clock, watchBudget, messages } = await startMonitor({ live: 30 });
    const add = (percent) => {
      watchBudget.add({ sizeBytes: (percent * memory.limitBytes) / 100, shed: () => undefined });
      memory.live += percent;
      return clock.settle(100);
    };
    await add(27);
    expect(messages).toEqual([]);
    await add(2);
    expect([messages, watchBudget.isExhausted]).toEqual([['memory limit is near'], false]);
    await add(7);
    expect([messages, watchBudget.isExhausted]).toEqual([['memory limit is near'], true]);
  });

  it('neither sheds watches nor rejects writes because of garbage', async () => {
    const { heap, messages } = await startMonitor({ live: 70, garbage: 25 }, 20);
    expect([heap.isFull, messages]).toEqual([false, []]);
  });

  it('follows the live data from full to exhausted and back to normal', async () => {
    const { memory, clock, heap, messages, endCollection } = await startMonitor({ live: 82 });
    expect(heap).toMatchObject({ isFull: true, isExhausted: false });
    for (const [live, isFull, isExhausted] of [
      [86, true, true],
      [71, true, false],
      [69, false, false],
    ] as const) {
      Object.assign(memory, { live, garbage: 5 });
      await clock.settle(100);
      await endCollection('collected');
      expect(heap).toMatchObject({ isFull, isExhausted });
    }
    expect(memory.collections).toEqual(['eager', 'incremental', 'incremental', 'incremental']);
    expect(messages).toEqual(['heap is nearly full', 'heap has space again']);
  });

  it('admits writes throughout if shedding watches frees enough', async () => {
    const { memory, clock, messages } = await startMonitor({ live: 82.5 }, 40);
    await clock.settle(250);
    await clock.settle(100);
    expect(memory).toMatchObject({ live: 59.5, garbage: 0 });
    expect(messages).toEqual(['watches were ended to free memory']);
  });

  it('keeps 5% for watches, and rejects writes once the others have had time to close', async () => {
    const { clock, heap, watchBudget } = await startMonitor({ live: 88 }, 10);
    expect(watchBudget.usedBytes).toBe(5 * 2 ** 20);
    await clock.settle(250);
    await clock.settle(99);
    expect(heap.isFull).toBe(false);
    await clock.settle(1);
    expect(heap.isFull).toBe(true);
  });

  it('admits new watches again only below 65%', async () => {
    const { memory, clock, heap, watchBudget } = await startMonitor({ live: 82 }, 5);
    memory.live = 66;
    await clock.settle(100);
    expect([heap.isFull, watchBudget.isExhausted]).toEqual([false, true]);
    memory.live = 64;
    await clock.settle(100);
    expect(watchBudget.isExhausted).toBe(false);
  });

  it('does not take garbage for data when a resize ends the wait for a collection', async () => {
    const initial = { limitBytes: largeLimitBytes, live: 50, garbage: 40 };
    const { memory, clock, heap, endCollection } = await startMonitor(initial);
    await endCollection('resized');
    await clock.settle(100);
    expect([heap.isFull, memory.collections]).toEqual([false, ['incremental', 'incremental']]);
  });
});
