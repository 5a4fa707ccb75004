// Transpiles the TypeScript files in the given directories to the same paths under dist/, where
// Jest and the benchmarks load them. Types are not checked here; `npm run lint` does that.
//
//   node scripts/transpile.mjs SINCE_MS DIRECTORY ...
//
// A file is skipped if its output exists and it has not been modified since SINCE_MS.
import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { fromRoot, root } from './project.mjs';

const [sinceMs, ...directories] = process.argv.slice(2);

/** @param {string} source */
const isOutdated = (source) =>
  statSync(fromRoot(source)).mtimeMs >= Number(sinceMs) ||
  !existsSync(fromRoot('dist', source.replace(/\.ts$/, '.js')));

/**
 * Only Jest's module loader can import `@jest/globals`, and the tests are loaded by Node.js. The
 * replacement has the same number of lines, so the source map stays valid.
 *
 * @param {string} code
 */
const useJestGlobals = (code) =>
  code.replace(/^import (\{[^}]*\}) from "@jest\/globals";/gm, 'const $1 = globalThis;');

const sources = directories.flatMap((directory) =>
  readdirSync(fromRoot(directory), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(directory, name)),
);

/** @param {string[]} entryPoints */
async function transpile(entryPoints) {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints,
    outbase: '.',
    outdir: 'dist',
    format: 'esm',
    platform: 'node',
    target: 'node26',
    tsconfig: 'tsconfig.json',
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'warning',
    write: false,
  });
  for (const { path, text } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, useJestGlobals(text));
  }
}

// The time of one build grows with the square of its entry points.
const batchSize = 100;
const outdated = sources.filter(isOutdated);
const builds = [];
for (let start = 0; start < outdated.length; start += batchSize)
  builds.push(transpile(outdated.slice(start, start + batchSize)));
await Promise.all(builds);
