import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cachePathFor, runScript } from '../../../runtime/process/v8-code-cache.ts';

let folder: string;
let script: string;
let cachePath: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  script = join(folder, 'all.js');
  cachePath = join(folder, 'compiled', 'all');
  await writeFile(script, 'module.exports = { sum: (a, b) => a + b, folder: __dirname };');
});

afterEach(() => rm(folder, { recursive: true, force: true }));

/** Runs the script and returns its result and whether it was recompiled. */
const runSum = (): readonly [number, boolean] => {
  const { exports, saveCache } = runScript(script, cachePath);
  // Safe because the script exports `sum`.
  return [
    (exports as { sum: (a: number, b: number) => number }).sum(2, 3),
    saveCache !== undefined,
  ];
};

it('runs a script as a CommonJS module', () => {
  expect(runScript(script, undefined)).toMatchObject({ exports: { folder } });
});

it('reads a script that is not ASCII as UTF-8', async () => {
  await writeFile(script, "module.exports = /^[0-9]+µs$/.test('5\\u00b5s');");
  expect(runScript(script, cachePath).exports).toBe(true);
});

it('uses the cache on the second run', () => {
  runScript(script, cachePath).saveCache?.();
  expect(runSum()).toEqual([5, false]);
});

it('keeps the cache of an earlier run if a V8 flag has changed since the start', () => {
  const module = new URL('../../../runtime/process/v8-code-cache.ts', import.meta.url).href;
  const runWith = (statement: string): string => {
    const run = `const { runScript } = await import(process.argv[1]);
      const { saveCache, extendCache } = runScript(...process.argv.slice(2));
      ${statement};
      extendCache(1000 * ${++runCount} ** 2);
      console.log(saveCache ? 'compiled' : 'cached');`;
    const args = ['--input-type=module', '-e', run, module, script, cachePath];
    return execFileSync(process.execPath, args, { encoding: 'utf8' }).trim();
  };
  let runCount = 0;
  const changeFlag = "(await import('node:v8')).setFlagsFromString('--no-turbo-inlining')";
  expect(['', changeFlag, ''].map(runWith)).toEqual(['compiled', 'cached', 'cached']);
});

it('adds the code of a later run only if that run did twice as much work', async () => {
  const names = ['a', 'b', 'c'];
  await writeFile(
    script,
    names.map((name) => `exports.${name} = () => '${name}' + Date.now();`).join(''),
  );
  const cacheBytesAfter = async (name: string, workMs: number): Promise<number> => {
    // Use a child process, because V8 shares the compiled functions of a script within a process.
    const module = new URL('../../../runtime/process/v8-code-cache.ts', import.meta.url).href;
    const run = `const { runScript } = await import(process.argv[1]);
      const { exports, extendCache } = runScript(...process.argv.slice(2));
      exports.${name}();
      extendCache(${workMs});`;
    execFileSync(process.execPath, ['--input-type=module', '-e', run, module, script, cachePath]);
    return (await readFile(cachePath)).length;
  };
  const first = await cacheBytesAfter('a', 300);
  expect(await cacheBytesAfter('b', 599)).toBe(first);
  expect(await cacheBytesAfter('c', 600)).toBeGreaterThan(first);
});

it('keeps the cache and records the work of a run whose code V8 has discarded', async () => {
  const runAndExtend = (body: string, workMs: number): string => {
    const module = new URL('../../../runtime/process/v8-code-cache.ts', import.meta.url).href;
    const run = `const { runScript } = await import(process.argv[1]);
      const { Script } = await import('node:vm');
      const { createCachedData } = Script.prototype;
      Script.prototype.createCachedData = function () {
        // Only a script that was given a cache counts, not the one that reads V8's flags.
        if (this.cachedDataRejected === false) console.log('created');
        return createCachedData.call(this);
      };
      const { exports, extendCache } = runScript(...process.argv.slice(2));
      ${body};
      extendCache(${workMs});`;
    const flags = ['--expose-gc', '--stress-flush-code', '--input-type=module'];
    return String(execFileSync(process.execPath, [...flags, '-e', run, module, script, cachePath]));
  };
  runAndExtend('exports.sum(1, 2)', 300);
  const { length } = await readFile(cachePath);
  expect(runAndExtend('gc()', 1000)).toBe('created\n');
  expect(await readFile(cachePath)).toHaveLength(length);
  expect(runAndExtend('gc()', 1000)).toBe('');
  // One long run must not keep all shorter ones from extending the cache.
  expect(runAndExtend('gc()', 60_000)).toBe('created\n');
  expect(runAndExtend('exports.sum(1, 2)', 5000)).toBe('created\n');
});

it('saves no first cache after V8 has discarded the code of the start', () => {
  const module = new URL('../../../runtime/process/v8-code-cache.ts', import.meta.url).href;
  const savesAfter = (collections: number): boolean => {
    const run = `const { runScript } = await import(process.argv[1]);
      const { saveCache } = runScript(...process.argv.slice(2));
      for (let count = 0; count < ${collections}; count++) gc();
      saveCache();`;
    const flags = ['--expose-gc', '--stress-flush-code', '--input-type=module'];
    execFileSync(process.execPath, [...flags, '-e', run, module, script, cachePath]);
    return existsSync(cachePath);
  };
  expect([1, 0].map(savesAfter)).toEqual([false, true]);
});

it('recompiles a changed script of the same length', async () => {
  runScript(script, cachePath).saveCache?.();
  await writeFile(script, (await readFile(script, 'utf8')).replace('a + b', 'a * b'));
  expect(runSum()).toEqual([6, true]);
});

it.each([
  ['truncated', (bytes: Buffer) => bytes.subarray(0, bytes.length >> 1)],
  ['empty', () => Buffer.alloc(0)],
  ['damaged', (bytes: Buffer) => Buffer.from(bytes).fill(0, bytes.length - 40)],
])('ignores a cache file that is %s', async (_, damage) => {
  runScript(script, cachePath).saveCache?.();
  await writeFile(cachePath, damage(await readFile(cachePath)));
  expect(runSum()).toEqual([5, true]);
});

it('ignores a cache file that other users can write', async () => {
  runScript(script, cachePath).saveCache?.();
  await chmod(cachePath, 0o666);
  expect(runSum()).toEqual([5, true]);
});

it('does not block if the cache file is a FIFO', async () => {
  await mkdir(join(folder, 'compiled'));
  execFileSync('mkfifo', [cachePath]);
  const module = new URL('../../../runtime/process/v8-code-cache.ts', import.meta.url).href;
  const run = `const { runScript } = await import(process.argv[1]);
    console.log('%d', runScript(...process.argv.slice(2)).exports.sum(2, 3));`;
  // Use a child process, because a blocking read would hang the test process.
  const args = ['--input-type=module', '-e', run, module, script, cachePath];
  expect(execFileSync(process.execPath, args, { timeout: 10_000, encoding: 'utf8' })).toBe('5\n');
});

it('runs if the cache cannot be read', async () => {
  await mkdir(cachePath, { recursive: true });
  expect(runSum()).toEqual([5, true]);
});

it('runs if the cache cannot be written', async () => {
  await writeFile(join(folder, 'compiled'), '');
  await chmod(folder, 0o500);
  const { saveCache } = runScript(script, cachePath);
  saveCache();
  expect(runSum()).toEqual([5, true]);
});

it("keeps the cache in the temporary directory if the bundle's own cannot be written", () => {
  delete process.env.NODE_COMPILE_CACHE;
  delete process.env.NODE_DISABLE_COMPILE_CACHE;
  const path = cachePathFor('/nonexistent/commonjs/all.js', 'library');
  expect(path).toContain(join(tmpdir(), 'frontdesk-library-'));
});
