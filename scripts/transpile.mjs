// Transpiles each TypeScript file in the given directories to the same path under dist/, where jest
// and the benchmarks load it. Types are not checked here; `npm run typecheck` does that.
import { buildSync } from 'esbuild';
import { root } from './project.mjs';

buildSync({
  absWorkingDir: root,
  entryPoints: process.argv.slice(2).map((directory) => `${directory}/**/*.ts`),
  outbase: '.',
  outdir: 'dist',
  format: 'esm',
  platform: 'node',
  target: 'node20',
  tsconfig: 'tsconfig.json',
  sourcemap: true,
  sourcesContent: false,
  logLevel: 'warning',
});
