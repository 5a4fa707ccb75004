import { execFileSync } from 'node:child_process';

const urlOf = (name: string) => new URL(`../../../runtime/${name}.ts`, import.meta.url).href;

// The program has its own process, because it changes V8's flags.
function run(statements: string): string {
  const program = `
    import v8 from 'node:v8';
    import { Memory } from '${urlOf('memory/memory')}';
    import { ProcessMemory } from '${urlOf('memory/process-memory')}';
    let limitBytes = Infinity;
    const memory = new ProcessMemory(new Memory(), () => limitBytes);
    ${statements}`;
  const flags = ['--no-warnings', '--input-type=module', '--eval', program];
  return execFileSync(process.execPath, flags, { encoding: 'utf8' }).trim();
}

it('a resize of the container ends the wait for an incremental collection', () => {
  const output = run(`
    const collection = memory.collectIncrementally();
    limitBytes = 2 ** 30;
    const after = (_, task) => {
      const immediate = setImmediate(task);
      return () => clearImmediate(immediate);
    };
    void memory.followContainer({ monotonic: () => 0, after });
    console.log(await collection);
    process.exit();`);
  expect(output).toBe('resized');
});

it('V8 is tuned above 192 MiB of heap, until it is back at 144 MiB', () => {
  const output = run(`
    const defaults = v8.cachedDataVersionTag();
    for (const mib of [192, 193, 145, 144]) {
      v8.getHeapSpaceStatistics = () => [{ space_name: 'old', space_used_size: mib * 2 ** 20 }];
      memory.measureHeap();
      console.log(v8.cachedDataVersionTag() !== defaults);
    }`);
  expect(output.split('\n')).toEqual(['false', 'true', 'true', 'false']);
});

it.each([
  { limitMib: Infinity, objectKib: 100, isTuned: true },
  { limitMib: 2048, objectKib: 100, isTuned: true },
  { limitMib: 1024, objectKib: 100, isTuned: false },
  { limitMib: 128, objectKib: 100, isTuned: false },
  { limitMib: Infinity, objectKib: 64, isTuned: false },
])(
  'a burst of objects of $objectKib KiB, with a limit of $limitMib MiB, tunes V8 while it lasts: $isTuned',
  ({ limitMib, objectKib, isTuned }) => {
    const output = run(`
      const state = new Memory();
      const limited = new ProcessMemory(state, () => ${limitMib} * 2 ** 20);
      const defaults = v8.cachedDataVersionTag();
      for (let count = 0; count < 50; count++) state.onCopy(${objectKib} * 1024);
      for (let poll = 0; poll < 3; poll++) {
        console.log(v8.cachedDataVersionTag() !== defaults);
        limited.measureHeap();
      }`);
    expect(output.split('\n')).toEqual([isTuned, isTuned, false].map(String));
  },
);

(process.platform === 'linux' ? it : it.skip)(
  'the memory of freed buffers returns to the kernel once the container is nearly full',
  () => {
    const output = run(`
      const { readAnonymousBytes } = await import('${urlOf('memory/container-memory')}');
      const { exposeCollector } = await import('${urlOf('memory/v8-flags')}');
      const { systemClock } = await import('${urlOf('time/clock')}');
      const state = new Memory();
      state.level = 'tight';
      const limited = new ProcessMemory(state, () => 512 * 2 ** 20);
      let buffers = Array.from({ length: 4000 }, () => Buffer.alloc(100_000, 1));
      // The remaining buffers keep malloc from shrinking its heap.
      buffers = buffers.filter((_, index) => index % 50 === 49);
      exposeCollector()();
      void limited.followContainer(systemClock);
      while (readAnonymousBytes() > 200 * 2 ** 20 && performance.now() < 20_000)
        await new Promise((resolve) => setTimeout(resolve, 20));
      console.log(readAnonymousBytes() >> 20, buffers.length);
      process.exit();`);
    const [usedMib] = output.split(' ').map(Number);
    expect(usedMib).toBeLessThanOrEqual(200);
  },
);
