// Checks that there are no import cycles, including type-only and dynamic ones, because no file in
// a cycle can be understood alone.
import { readdirSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ImportGraph } from '../scripts/import-graph.mjs';
import { layers } from '../scripts/project.mjs';

const rootUrl = new URL('../', import.meta.url);
const root = fileURLToPath(rootUrl);

it('the source files have no import cycles', () => {
  const files: string[] = layers.flatMap((dir) =>
    readdirSync(join(root, dir), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.tsx?$/.test(name) && !name.startsWith('node_modules'))
      .map((name) => posix.join(dir, ...name.split(sep))),
  );
  const graph = new ImportGraph(root, ['static', 'dynamic', 'type']);
  const reached = new Map<string, Set<string>>(files.map((file) => [file, graph.modulesOf(file)]));
  const findCycle = (file: string): string[] =>
    [...reached.get(file)].filter((other) => reached.get(other)?.has(file) === true);
  expect(reached.get('cluster/index.ts')).toContain('store/kv.ts');
  expect(reached.get('console/ui/main.tsx')).toContain('console/ui/lab/lab-dialog.tsx');
  expect(files.map(findCycle).filter((cycle) => cycle.length > 1)).toEqual([]);
});
