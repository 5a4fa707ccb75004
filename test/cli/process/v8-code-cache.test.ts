import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runScript } from '../../../cli/process/v8-code-cache.js';

let folder: string;
let script: string;
let kept: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  script = join(folder, 'all.js');
  kept = join(folder, 'compiled', 'all');
  await writeFile(script, 'module.exports = { sum: (a, b) => a + b, folder: __dirname };');
});

afterEach(() => rm(folder, { recursive: true, force: true }));

/** @returns what it answers, and whether it was compiled anew */
const runs = (): readonly [number, boolean] => {
  const { exports, keep } = runScript(script, kept);
  // as: what `script` exports
  return [(exports as { sum: (a: number, b: number) => number }).sum(2, 3), keep !== undefined];
};

it('runs a script as a CommonJS module', () => {
  expect(runScript(script, undefined)).toMatchObject({ exports: { folder } });
});

it('reads it as UTF-8: what esbuild leaves in regular expressions is not ASCII', async () => {
  await writeFile(script, "module.exports = /^[0-9]+µs$/.test('5\\u00b5s');");
  expect(runScript(script, kept).exports).toBe(true);
});

it('compiles it once', () => {
  runScript(script, kept).keep?.();
  expect(runs()).toEqual([5, false]);
});

it('compiles a script anew that has changed and is as long as before', async () => {
  runScript(script, kept).keep?.();
  await writeFile(script, (await readFile(script, 'utf8')).replace('a + b', 'a * b'));
  expect(runs()).toEqual([6, true]);
});

it.each([
  ['cut off', (bytes: Buffer) => bytes.subarray(0, bytes.length >> 1)],
  ['empty', () => Buffer.alloc(0)],
  ['damaged', (bytes: Buffer) => Buffer.from(bytes).fill(0, bytes.length - 40)],
])('does without what was kept and is %s', async (_, damage) => {
  runScript(script, kept).keep?.();
  await writeFile(kept, damage(await readFile(kept)));
  expect(runs()).toEqual([5, true]);
});

it('runs nothing that others may have written', async () => {
  runScript(script, kept).keep?.();
  await chmod(kept, 0o666);
  expect(runs()).toEqual([5, true]);
});

it('does not wait for a pipe in the place of what was kept', async () => {
  await mkdir(join(folder, 'compiled'));
  execFileSync('mkfifo', [kept]);
  const module = new URL('../../../cli/process/v8-code-cache.js', import.meta.url).href;
  const run = `const { runScript } = await import(process.argv[1]); runScript(...process.argv.slice(2));`;
  // In a process of its own: waiting would stop this one.
  execFileSync(process.execPath, ['--input-type=module', '-e', run, module, script, kept], {
    timeout: 10_000,
  });
});

it('runs where what was kept cannot be read', async () => {
  await mkdir(kept, { recursive: true });
  expect(runs()).toEqual([5, true]);
});

it('runs where nothing can be kept', async () => {
  await writeFile(join(folder, 'compiled'), '');
  await chmod(folder, 0o500);
  const { keep } = runScript(script, kept);
  expect(keep).toThrow();
  expect(runs()).toEqual([5, true]);
});
