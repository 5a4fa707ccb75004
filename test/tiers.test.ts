import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ImportGraph } from '../scripts/import-graph.mjs';

const root = new URL('../', import.meta.url);
const files = readdirSync(new URL('test', root), { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${name.replaceAll('\\', '/')}`)
  .filter((file) => file.endsWith('.test.ts'));
const quickFiles = files.filter((file) => !/\.(gate|full)\.test\.ts$/.test(file));

it('no test file has a suffix that is not a tier', () => {
  expect(quickFiles.filter((file) => /\.\w+\.test\.ts$/.test(file))).toEqual([]);
});

it('the gate has every test of the store and of access control', () => {
  const leftOut = /^test\/(store|store-simulation|apiserver\/auth)\/.*\.full\.test\.ts$/;
  expect(files.filter((file) => leftOut.test(file))).toEqual([]);
});

it('in the quick tier, only the smoke test starts a program', () => {
  const graph = new ImportGraph(fileURLToPath(root));
  const startsProgram = (file) =>
    graph.modulesOf(file, (module) => module.startsWith('test/')).has('node:child_process');
  expect(quickFiles.filter(startsProgram)).toEqual(['test/e2e/smoke.test.ts']);
});
