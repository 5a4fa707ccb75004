import { MemoryMonitor } from '../../../runtime/memory/memory-monitor.ts';
import { Memory, Reclaimable } from '../../../runtime/memory/memory.ts';
import type { Usage } from '../../../runtime/memory/process-memory.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

/** A model of V8's heap. Its data and garbage are percentages of the limit. */
class ModelProcess {
  setting: Usage['setting'] = '--max-old-space-size';
  limitBytes = 100 * 2 ** 20;
  live = 0;
  garbage = 0;
  readonly collections: string[] = [];
  endCollection: (outcome: 'collected' | 'resized') => void = () => undefined;

  measureContainer(): Usage | undefined {
    return this.setting === '--max-old-space-size' ? undefined : this.measureHeap();
  }

  measureHeap(): Usage {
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
async function startMonitor(initial: Partial<ModelProcess>, watchCount = 0) {
  const model = Object.assign(new ModelProcess(), initial);
  const clock = new SteppedClock();
  const memory = new Memory({ clock });
  const watchBudget = memory.watches;
  const shed = () => {
    model.live--;
    model.garbage++;
  };
  for (let index = 0; index < watchCount; index++)
    watchBudget.add({ sizeBytes: model.limitBytes / 100, shed });
  const messages: string[] = [];
  const log = (message: string) => void messages.push(message);
  void new MemoryMonitor({ clock, log, memory, process: model }).run();
  await clock.settle(0);
  const endCollection = (outcome: 'collected' | 'resized') => {
    model.endCollection(outcome);
    return clock.settle(0);
  };
  return { model, clock, memory, watchBudget, messages, endCollection };
}

const largeLimitBytes = 1000 * 2 ** 20;

describe('MemoryMonitor', () => {
  it.each([
    [24, 1000],
    [26, 100],
  ])('polls a heap with %d percent in use after %d ms', async (live, intervalMs) => {
    const { model, clock, memory } = await startMonitor({ live });
    model.live = 82;
    await clock.settle(intervalMs - 1);
    expect(memory.isAtLeast('full')).toBe(false);
    await clock.settle(1);
    expect(memory.level).toBe('full');
  });

  it.each<[string, Partial<ModelProcess>, number, string[]]>([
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
    const { model } = await startMonitor({ live: 81, ...initial }, watchCount);
    expect(model.collections).toEqual(collections);
  });

  it.each([
    [64, 'normal', 'index'],
    [66, 'short', 'index'],
    [81, 'short', undefined],
  ])(
    'limits reclaimable data at %d percent, before the heap is full',
    async (live, level, kept) => {
      const { model, clock, memory } = await startMonitor({
        live: 50,
        limitBytes: largeLimitBytes,
      });
      const data = new Reclaimable(() => 'index');
      data.getOrCreate(memory);
      model.live = live;
      await clock.settle(100);
      expect([memory.level, data.peek(memory)]).toEqual([level, kept]);
    },
  );

  it.each<[Partial<ModelProcess>, string]>([
    [{ live: 24, setting: "the container's memory limit" }, 'normal'],
    [{ live: 26, setting: "the container's memory limit" }, 'tight'],
    [{ live: 74, garbage: 10 }, 'short'],
    [{ live: 76, garbage: 10 }, 'full'],
    [{ live: 86 }, 'exhausted'],
  ])('gives %j the level %s', async (initial, level) => {
    expect((await startMonitor(initial)).memory.level).toBe(level);
  });

  it('warns once before the heap is full, but not because of garbage that is collected', async () => {
    const { model, clock, messages } = await startMonitor({ live: 50, garbage: 20 });
    await clock.settle(59_000);
    model.garbage = 0;
    await clock.settle(100);
    model.live = 61;
    await clock.settle(59_000);
    expect(messages).toEqual([]);
    await clock.settle(120_000);
    expect(messages).toEqual(['memory limit is near']);
  });

  it('warns of a burst of watches, and refuses further ones before any must be ended', async () => {
    const { model, clock, watchBudget, messages } = await startMonitor({ live: 30 });
    const add = (percent) => {
      watchBudget.add({ sizeBytes: (percent * model.limitBytes) / 100, shed: () => undefined });
      model.live += percent;
      return clock.settle(100);
    };
    await add(29);
    expect(messages).toEqual([]);
    await add(2);
    expect([messages, watchBudget.isExhausted]).toEqual([['memory limit is near'], false]);
    await add(6.5);
    expect([messages, watchBudget.isExhausted]).toEqual([['memory limit is near'], true]);
  });

  it.each([40, 66, 72])(
    'refuses watches before it ends any, if data has grown to %d percent',
    async (live) => {
      const { model, clock, watchBudget, messages } = await startMonitor({ live: 5 });
      model.live = live;
      await clock.settle(1000);
      while (!watchBudget.isExhausted && model.live < 80) {
        watchBudget.add({ sizeBytes: model.limitBytes / 100, shed: () => undefined });
        model.live++;
        await clock.settle(100);
      }
      expect([watchBudget.isExhausted, messages]).toEqual([true, ['memory limit is near']]);
      expect(model.collections).toEqual(['eager']);
    },
  );

  it('neither refuses watches nor warns because of garbage, and collects it for a burst', async () => {
    const { model, clock, watchBudget, messages } = await startMonitor({ live: 30 }, 20);
    model.garbage = 45;
    await clock.settle(100);
    expect([watchBudget.isExhausted, messages, model.collections]).toEqual([false, [], []]);
    watchBudget.add({ sizeBytes: 0.03 * model.limitBytes, shed: () => undefined });
    model.live += 3;
    await clock.settle(100);
    await clock.settle(100);
    expect([watchBudget.isExhausted, model.collections]).toEqual([false, ['eager']]);
  });

  it('neither sheds watches nor rejects writes because of garbage', async () => {
    const { memory, messages } = await startMonitor({ live: 70, garbage: 25 }, 20);
    expect([memory.isAtLeast('full'), messages]).toEqual([false, []]);
  });

  it('follows the live data from full to exhausted and back to normal', async () => {
    const { model, clock, memory, messages, endCollection } = await startMonitor({ live: 82 });
    expect(memory.level).toBe('full');
    for (const [live, level] of [
      [86, 'exhausted'],
      [71, 'full'],
      [69, 'short'],
    ] as const) {
      Object.assign(model, { live, garbage: 5 });
      await clock.settle(100);
      await endCollection('collected');
      expect(memory.level).toBe(level);
    }
    expect(model.collections).toEqual(['eager', 'incremental', 'incremental', 'incremental']);
    expect(messages).toEqual(['heap is nearly full', 'heap has space again']);
  });

  it('admits writes throughout if shedding watches frees enough', async () => {
    const { model, clock, messages } = await startMonitor({ live: 82.5 }, 40);
    await clock.settle(250);
    await clock.settle(100);
    expect(model).toMatchObject({ live: 59.5, garbage: 0 });
    expect(messages).toEqual(['watches were ended to free memory']);
  });

  it('disconnects stalled clients before it rejects writes, longest stall first', async () => {
    const { model, clock, memory, messages } = await startMonitor({ live: 30 });
    const evicted = [];
    for (const [name, thenMs] of [
      ['stalled', 10_000],
      ['slow', 2_000],
    ]) {
      const evict = () => {
        evicted.push(name);
        model.live -= 30;
      };
      memory.responses.open({ evict }).beginWait(0);
      await clock.settle(thenMs);
    }
    model.live = 90;
    await clock.settle(1000);
    expect(evicted).toEqual(['stalled']);
    expect(messages).toEqual(['stalled clients were disconnected to free memory']);
  });

  it.each([
    [10, 86, 'full'],
    [20, 86, 'short'],
    [30, 96, 'exhausted'],
  ])('with responses of %d in %d percent, sets the level %s', async (percent, live, level) => {
    const setting = "the container's memory limit";
    const { model, clock, memory } = await startMonitor({ live: 30, setting });
    await memory.responses.open({}).reserve((percent * model.limitBytes) / 100);
    model.live = live;
    await clock.settle(100);
    expect(memory.level).toBe(level);
  });

  it('keeps 5% for watches, and rejects writes once the others have had time to close', async () => {
    const { clock, memory, watchBudget } = await startMonitor({ live: 88 }, 10);
    expect(watchBudget.usedBytes).toBe(5 * 2 ** 20);
    await clock.settle(250);
    await clock.settle(99);
    expect(memory.isAtLeast('full')).toBe(false);
    await clock.settle(1);
    expect(memory.level).toBe('full');
  });

  it('admits new watches again only below 65%', async () => {
    const { model, clock, memory, watchBudget } = await startMonitor({ live: 82 }, 5);
    model.live = 66;
    await clock.settle(100);
    expect([memory.isAtLeast('full'), watchBudget.isExhausted]).toEqual([false, true]);
    model.live = 64;
    await clock.settle(100);
    expect(watchBudget.isExhausted).toBe(false);
  });

  it('does not take garbage for data when a resize ends the wait for a collection', async () => {
    const initial = { limitBytes: largeLimitBytes, live: 50, garbage: 40 };
    const { model, clock, memory, endCollection } = await startMonitor(initial);
    await endCollection('resized');
    await clock.settle(100);
    expect([memory.isAtLeast('full'), model.collections]).toEqual([
      false,
      ['incremental', 'incremental'],
    ]);
  });
});

describe('MemoryMonitor with a heap of 100 MiB in a container of another size', () => {
  const mebibyte = 2 ** 20;
  const containerOf = (usedMiB: number, limitMiB: number) => () => ({
    setting: "the container's memory limit",
    usedBytes: usedMiB * mebibyte,
    limitBytes: limitMiB * mebibyte,
    rangeBytes: limitMiB * mebibyte,
  });

  it.each([
    ['no container', () => undefined, 20],
    ['a smaller container', containerOf(0, 50), 10],
    ['a larger container', containerOf(0, 500), 100],
    ['a very large container', containerOf(0, 5000), 256],
  ])('sizes the response budget for %s', async (_title, measureContainer, budgetMiB) => {
    const { memory } = await startMonitor({ measureContainer });
    const { limitBytes, snapshots } = memory.responses;
    expect(limitBytes - snapshots.limitBytes).toBe(budgetMiB * mebibyte);
  });

  it.each([
    [10, 50, 'normal'],
    [85, 100, 'full'],
    [10, 425, 'full'],
    [10, 150, 'tight'],
  ])(
    'with %d MiB of heap and %d of 500 MiB in use, sets the level %s',
    async (live, usedMiB, level) => {
      const { memory } = await startMonitor({ live, measureContainer: containerOf(usedMiB, 500) });
      expect(memory.level).toBe(level);
    },
  );
});
