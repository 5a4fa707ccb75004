import { fileURLToPath } from 'node:url';
import { expect, it } from '@jest/globals';

const root = new URL('../../', import.meta.url);
const { groupTestFiles, matcherOf, tierTable } = await import(new URL('test/tiers.mjs', root).href);
const { ImportGraph } = await import(new URL('scripts/import-graph.mjs', root).href);
const { quick, gate, full } = groupTestFiles();

it('each pattern in the table of tiers matches a test file', () => {
  const files = [...quick, ...gate, ...full];
  const patterns = tierTable.flatMap((row) => row.patterns);
  expect(patterns.filter((pattern) => !files.some(matcherOf(pattern)))).toEqual([]);
});

it('the gate leaves out only long tests, and none of the store or of access control', () => {
  const mustBeInGate = matcherOf(['{store,store-simulation,apiserver/auth}/**', '!**/*.long']);
  expect(full.filter(mustBeInGate)).toEqual([]);
});

it('in the quick tier, only the smoke test starts a program', () => {
  const graph = new ImportGraph(fileURLToPath(root));
  const startsProgram = (file) =>
    graph.modulesOf(file, (module) => module.startsWith('test/')).has('node:child_process');
  expect(quick.filter(startsProgram)).toEqual(['test/e2e/smoke.test.ts']);
});
