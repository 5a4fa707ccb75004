// Prints the test files whose cases depend on PROPERTY_SEED, for `.ci/run explore`.
import { globSync } from 'node:fs';
import { ImportGraph } from '../../scripts/import-graph.mjs';
import { root } from '../../scripts/project.mjs';

const graph = new ImportGraph(root);
for (const file of globSync('test/**/*.test.ts', { cwd: root }).sort()) {
  const modules = graph.modulesOf(file, (module) => module.startsWith('test/'));
  if (modules.has('test/support/seeds.ts') || modules.has('fast-check')) console.log(file);
}
