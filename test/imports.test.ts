// Checks that there are no import cycles, including type-only and dynamic ones, because no file in
// a cycle can be understood alone.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from '@jest/globals';

const root = fileURLToPath(new URL('../..', import.meta.url));
const { layers } = await import(join(root, 'scripts/project.mjs'));

type Imports = ReadonlyMap<string, readonly string[]>;

function readImports(): Imports {
  const files = layers.flatMap((dir) =>
    readdirSync(join(root, dir), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && !name.startsWith('node_modules'))
      .map((name) => join(dir, name)),
  );
  return new Map(
    files.map((file) => {
      const text = readFileSync(join(root, file), 'utf8');
      const named = text.matchAll(/(?:^(?:import|export)\b[^;'"]*|\bimport\()'(\.[^']*)\.js'/gm);
      return [file, [...named].map(([, path = '']) => join(dirname(file), `${path}.ts`))];
    }),
  );
}

/** Returns the transitive imports of `file`. */
function transitiveImports(file: string, imports: Imports): ReadonlySet<string> {
  const reached = new Set<string>();
  const next = [file];
  for (let at = next.pop(); at !== undefined; at = next.pop())
    for (const target of imports.get(at) ?? [])
      if (!reached.has(target)) {
        reached.add(target);
        next.push(target);
      }
  return reached;
}

it('the source files have no import cycles', () => {
  const imports = readImports();
  const reached = new Map(
    [...imports.keys()].map((file) => [file, transitiveImports(file, imports)]),
  );
  const filesInCycles = [...reached]
    .filter(([file, others]) => others.has(file))
    .map(([file]) => file);
  const findCycle = (file: string): readonly string[] =>
    filesInCycles.filter(
      (other) => reached.get(file)?.has(other) === true && reached.get(other)?.has(file) === true,
    );
  expect(filesInCycles.map(findCycle)).toEqual([]);
});
